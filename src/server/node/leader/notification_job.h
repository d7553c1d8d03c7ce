// The notification settings of a node, and the connection between src/server/notifications and the log of this node.
#pragma once

#include <functional>
#include <memory>
#include <string>

#include "base/async/event_notifier.h"
#include "base/clock.h"
#include "server/node/settings/settings.h"
#include "server/notifications/dispatcher.h"
#include "server/service/cluster/fan_out.h"
#include "server/service/instances/instance_registry.h"
#include "store/consensus/log.h"
#include "store/state/queries/queries.h"

namespace cc::node {

// requires: the settings are valid.
notifications::Options make_notification_options(const Settings& settings);

// `log`, `queries` and `instances` must outlive it. `get_cluster_id` returns "" until there is a cluster; it must be
// thread-safe.
std::unique_ptr<notifications::Dispatcher> make_notification_dispatcher(
    const Settings& settings, const Path& state_file, EventNotifier& commit_notifier, consensus::Log& log,
    const state::Queries& queries, std::function<std::string()> get_cluster_id,
    const service::FanOutDependencies& fan_out, service::InstanceRegistry& instances);

}  // namespace cc::node

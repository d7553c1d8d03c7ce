// Converts between log messages and service types. Internal to the service layer.
#pragma once

#include <optional>
#include <string>
#include <string_view>
#include <vector>

#include "model/types.h"
#include "server/service/checks/warning_collector.h"
#include "server/service/configs/configs.h"
#include "store/proto/command.pb.h"

namespace cc::service {

// Returns the changes of the outcome that are not published yet.
std::vector<contract::ChangeStatus> to_change_statuses(const log::Outcome& outcome);
// Returns the gray releases that edit a config, whose instances do not receive what `outcome` publishes.
std::vector<ChangeNumber> find_overlays(const ServiceContext& services, const log::Outcome& outcome,
                                        std::string_view address);
PublishResult to_publish_result(const ServiceContext& services, const RequestContext& ctx, log::Outcome outcome,
                                WarningsByAddress warnings = {});
void to_proto(const ConfigAddress& address, log::ConfigAddress& out);
ConfigAddress from_proto(const log::ConfigAddress& address);
void to_proto(const ExpectedRevision& expected, log::Precondition& out);
// Translates the revision that an instance expects into the one that the state compares. With an overlay, the
// instance may have received the published release under a later revision (see Overlay::select_release()). Fails
// with conflict if the instance gets a change in progress, since it has not seen the content that it would replace.
Result<> resolve_expected_revision(const ServiceContext& services, const RequestContext& ctx,
                                   const ConfigAddress& address, std::optional<ExpectedRevision>& expected);

// Copies the format, declared type and encrypted data key, for publishing the content of `release` again.
void copy_format_metadata(const ReleaseInfo& release, log::PublishConfigs::Item& out);

// Never returns null: a config that has never existed gets a tombstone with revision 0.
ReleasePtr find_release_or_tombstone(const ServiceContext& services, const ConfigAddress& address);
ReleasePtr make_tombstone(const ConfigAddress& address);

}  // namespace cc::service

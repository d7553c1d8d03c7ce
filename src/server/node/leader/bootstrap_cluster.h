// Creates a cluster at its first start: its id, its keyring, its initial environments, its administrator.
#pragma once

#include <functional>
#include <optional>
#include <stop_token>
#include <string>
#include <string_view>

#include "base/clock.h"
#include "base/system/file.h"
#include "model/name_mappings.h"
#include "server/node/settings/settings.h"
#include "store/consensus/log.h"

namespace cc::node {

struct BootstrapClusterOptions {
  consensus::Log& log;
  Path data_dir;
  const Clock& clock;
  InitialAdminPassword admin_password;
  std::function<std::string()> get_cluster_id;  // the cluster id in this node's state, or ""; thread-safe
  std::vector<std::string> encryption_keys;     // encrypt the keyring; at least one
  std::vector<NameMappingEntry> mappings;
  std::vector<std::string> token_public_keys{};
};
// For the leader: creates the cluster if there is none. Waits until that is committed or a stop is requested. Without
// a given password it generates one and stores it in data_dir/admin-password, mode 0600, to be shown once. Several
// leaders may try this one after the other: the first committed command decides, and the passwords of the others are
// deleted.
Result<> bootstrap_cluster(const BootstrapClusterOptions& options, const std::stop_token& stop);

// Deletes the stored password of another cluster, whose creation was not committed.
void remove_stale_admin_password(const Path& data_dir, std::string_view cluster_id);

// The generated password, until it has been shown.
std::optional<std::string> read_initial_admin_password(const Path& data_dir);
void mark_admin_password_shown(const Path& data_dir);

}  // namespace cc::node

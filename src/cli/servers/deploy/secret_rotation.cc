#include "cli/servers/deploy/secret_rotation.h"

#include <algorithm>
#include <tuple>

#include "base/text/text.h"
#include "cli/i18n.h"
#include "cli/table_output.h"
#include "operations/deploy/files/secret_rotation.h"
#include "operations/deploy/topology/sites.h"
#include "server/node/settings/settings.h"

namespace cc::cli {
namespace {

using RotationPhase = deploy::SecretRotation::Phase;

// The values that the topology gives to this setting, on any node.
std::vector<std::string> configured_values(const deploy::Topology& topology, const std::string& setting) {
  std::vector<std::string> values;
  for (const std::string& host : deploy::all_node_hosts(topology)) {
    const auto settings = deploy::configured_node_settings(deploy::effective_topology(topology, host).app, host);
    if (const auto found = settings.find(setting); found != settings.end()) values.push_back(found->second);
  }
  return values;
}

// How long the old jwt secret is still needed after its last use.
Result<std::chrono::milliseconds> token_lifetime(const deploy::Topology& topology,
                                                 const SecretRotationOptions& options) {
  std::chrono::milliseconds max_lifetime{0};
  if (options.revoke_user_sessions) return max_lifetime;
  const std::string setting = "security.jwt_expiration";
  std::vector<std::string> values = configured_values(topology, setting);
  if (values.size() < deploy::all_node_hosts(topology).size())
    values.emplace_back(
        std::ranges::find(node::all_settings(), setting, &node::SettingDescriptor::name)->default_value);
  for (const std::string& value : values) {
    TRY(const std::chrono::milliseconds lifetime, parse_duration(value));
    max_lifetime = std::max(max_lifetime, lifetime);
  }
  return max_lifetime;
}

Result<> require_generated_secret(const deploy::Topology& topology, const std::string& secret) {
  for (const std::string setting : {secret == "raft" ? "raft.secret" : "security.jwt_secret",
                                    secret == "raft" ? "raft.previous_secret" : "security.previous_jwt_secret"}) {
    if (configured_values(topology, setting).empty() && configured_values(topology, setting + "_file").empty())
      continue;
    return usage_error(
        tr("the topology sets {}: change it there, following the steps in docs/operators/security.md", setting));
  }
  return {};
}

std::vector<std::string> skipped_site_names(const deploy::Topology& topology) {
  std::vector<std::string> names;
  for (const deploy::Site& site : topology.sites)
    if (site.is_skipped_in_run) names.push_back(site.name);
  return names;
}

}  // namespace

Result<> start_secret_rotation(const Installation& installation, const SecretRotationOptions& options) {
  TRYV(installation.history.last_successful());
  if (const auto sites = skipped_site_names(installation.topology); !sites.empty()) {
    return fail(Code::unavailable,
                tr("no secret was changed, because these sites could not connect afterward: {}. Rerun the "
                   "command when they can be reached, or remove them from the topology",
                   format_list(sites)));
  }
  for (const std::string& secret : options.secret_names)
    TRYV(require_generated_secret(installation.topology, secret));
  const Path directory = installation.secrets_dir();
  if (const deploy::SecretRotation jwt(directory, "jwt");
      deploy::is_host_listed("jwt", options.secret_names) && jwt.phase() == RotationPhase::overlapping) {
    TRY(const auto lifetime, token_lifetime(installation.topology, options));
    TRY(const bool has_ended, jwt.advance(installation.clock.wall_time(), lifetime));
    if (!has_ended) {
      TRY(const Timestamp expires_at, jwt.read_overlap_deadline());
      return fail(Code::conflict,
                  tr("security.jwt_secret was already changed, and earlier logins are valid until {}. Wait "
                     "until then, or add --end-sessions; to finish an interrupted change, omit --rotate",
                     format_display_time(expires_at)));
    }
  }
  for (const std::string& secret : options.secret_names)
    TRYV(deploy::SecretRotation(directory, secret).start());
  return {};
}

Result<bool> advance_secret_rotation(Session& session, const Installation& installation,
                                     const SecretRotationOptions& options) {
  const Path directory = installation.secrets_dir();
  const deploy::SecretRotation raft(directory, "raft"), jwt(directory, "jwt");
  const auto is_in_progress = [](const deploy::SecretRotation& rotation) {
    return rotation.phase() == RotationPhase::staged || rotation.phase() == RotationPhase::switched;
  };
  if (const auto sites = skipped_site_names(installation.topology);
      !sites.empty() && (is_in_progress(raft) || is_in_progress(jwt))) {
    return fail(Code::unavailable,
                tr("the rest is deployed, but the secret rotation is waiting for these sites: {}. The old and "
                   "the new secrets are valid until config-center deploy apply reaches them",
                   format_list(sites)));
  }
  // Another command may have gone to a phase that these nodes do not have yet.
  TRY(const deploy::Secrets stored, deploy::load_or_create_secrets(directory));
  const auto node_secrets = [](const deploy::Secrets& secrets) {
    return std::tie(secrets.raft_secret, secrets.secondary_raft_secret, secrets.jwt_secret,
                    secrets.secondary_jwt_secret);
  };
  if (node_secrets(stored) != node_secrets(installation.secrets)) return true;

  TRY(const auto lifetime, token_lifetime(installation.topology, options));
  TRY(const bool raft_changed, raft.advance(installation.clock.wall_time(), {}));
  TRY(const bool jwt_changed, jwt.advance(installation.clock.wall_time(), lifetime));
  if (raft_changed || jwt_changed) return true;
  if (jwt.phase() == RotationPhase::overlapping) {
    TRY(const Timestamp expires_at, jwt.read_overlap_deadline());
    session.add_notice(
        tr("the previous security.jwt_secret is still accepted, so that nobody is logged out. To remove it, run "
           "config-center deploy apply after {}, or now with --end-sessions",
           format_display_time(expires_at)));
  }
  return false;
}

}  // namespace cc::cli

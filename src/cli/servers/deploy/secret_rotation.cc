#include "cli/servers/deploy/secret_rotation.h"

#include <algorithm>
#include <tuple>

#include "base/text/text.h"
#include "cli/table_output.h"
#include "cli/translated.h"
#include "operations/deploy/files/secret_rotation.h"
#include "operations/deploy/topology/sites.h"
#include "server/node/settings/settings.h"

namespace cc::cli {
namespace {

using RotationPhase = deploy::SecretRotation::Phase;

Path folder_of_secrets(const Installation& installation) {
  return installation.folder / installation.topology.security.secrets_dir;
}

// The values that the topology gives to this setting, on any node.
std::vector<std::string> given_values(const deploy::Topology& topology, const std::string& setting) {
  std::vector<std::string> values;
  for (const std::string& host : deploy::all_nodes(topology)) {
    const auto given = deploy::given_settings(deploy::topology_for(topology, host).app, host);
    if (const auto found = given.find(setting); found != given.end()) values.push_back(found->second);
  }
  return values;
}

// How long the old jwt secret is still needed after its last use.
Result<std::chrono::milliseconds> token_lifetime(const deploy::Topology& topology, const Rotation& rotation) {
  std::chrono::milliseconds longest{0};
  if (rotation.end_sessions) return longest;
  const std::string setting = "security.jwt_expiration";
  std::vector<std::string> values = given_values(topology, setting);
  if (values.size() < deploy::all_nodes(topology).size())
    values.emplace_back(std::ranges::find(node::all_settings(), setting, &node::Setting::name)->default_text);
  for (const std::string& value : values) {
    TRY(const std::chrono::milliseconds lifetime, parse_duration(value));
    longest = std::max(longest, lifetime);
  }
  return longest;
}

Result<> must_be_generated(const deploy::Topology& topology, const std::string& secret) {
  for (const std::string setting : {secret == "raft" ? "raft.secret" : "security.jwt_secret",
                                    secret == "raft" ? "raft.previous_secret" : "security.previous_jwt_secret"}) {
    if (given_values(topology, setting).empty() && given_values(topology, setting + "_file").empty()) continue;
    return wrong_usage(translated(
        "the topology sets {}: change it there, following the steps in docs/operators/security.md", setting));
  }
  return {};
}

std::vector<std::string> left_out_sites(const deploy::Topology& topology) {
  std::vector<std::string> names;
  for (const deploy::Site& site : topology.sites)
    if (site.left_out) names.push_back(site.name);
  return names;
}

}  // namespace

Result<> begin_rotation(const Installation& installation, const Rotation& rotation) {
  TRYV(installation.records.last_good());
  if (const auto sites = left_out_sites(installation.topology); !sites.empty()) {
    return fail(Code::unavailable,
                translated("no secret was changed, because these sites could not connect afterward: {}. Rerun the "
                           "command when they can be reached, or remove them from the topology",
                           list_text(sites)));
  }
  for (const std::string& secret : rotation.secrets)
    TRYV(must_be_generated(installation.topology, secret));
  const Path folder = folder_of_secrets(installation);
  if (const deploy::SecretRotation jwt(folder, "jwt");
      deploy::is_among("jwt", rotation.secrets) && jwt.phase() == RotationPhase::waiting) {
    TRY(const auto lifetime, token_lifetime(installation.topology, rotation));
    TRY(const bool has_ended, jwt.advance(installation.clock.wall(), lifetime));
    if (!has_ended) {
      TRY(const Wall until, jwt.waits_until());
      return fail(Code::conflict,
                  translated("security.jwt_secret was already changed, and earlier logins are valid until {}. Wait "
                             "until then, or add --end-sessions; to finish an interrupted change, omit --rotate",
                             time_text(until)));
    }
  }
  for (const std::string& secret : rotation.secrets)
    TRYV(deploy::SecretRotation(folder, secret).begin());
  return {};
}

Result<bool> advance_rotation(Session& session, const Installation& deployed, const Rotation& rotation) {
  const Path folder = folder_of_secrets(deployed);
  const deploy::SecretRotation raft(folder, "raft"), jwt(folder, "jwt");
  const auto is_under_way = [](const deploy::SecretRotation& each) {
    return each.phase() == RotationPhase::announced || each.phase() == RotationPhase::switched;
  };
  if (const auto sites = left_out_sites(deployed.topology);
      !sites.empty() && (is_under_way(raft) || is_under_way(jwt))) {
    return fail(Code::unavailable,
                translated("the rest is deployed, but the secret rotation is waiting for these sites: {}. The old and "
                           "the new secrets are valid until config-center deploy apply reaches them",
                           list_text(sites)));
  }
  // Another command may have gone to a phase that these nodes do not have yet.
  TRY(const deploy::Secrets kept, deploy::keep_secrets(folder));
  const auto of_nodes = [](const deploy::Secrets& of) { return std::tie(of.raft, of.raft_also, of.jwt, of.jwt_also); };
  if (of_nodes(kept) != of_nodes(deployed.secrets)) return true;

  TRY(const auto lifetime, token_lifetime(deployed.topology, rotation));
  TRY(const bool raft_changed, raft.advance(deployed.clock.wall(), {}));
  TRY(const bool jwt_changed, jwt.advance(deployed.clock.wall(), lifetime));
  if (raft_changed || jwt_changed) return true;
  if (jwt.phase() == RotationPhase::waiting) {
    TRY(const Wall until, jwt.waits_until());
    session.add_notice(translated(
        "the previous security.jwt_secret is still accepted, so that nobody is logged out. To remove it, run "
        "config-center deploy apply after {}, or now with --end-sessions",
        time_text(until)));
  }
  return false;
}

}  // namespace cc::cli

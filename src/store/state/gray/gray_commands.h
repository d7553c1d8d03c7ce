// What the commands for gray releases have in common.
#pragma once

#include <optional>
#include <string>
#include <vector>

#include "base/result.h"
#include "model/gray.h"
#include "store/proto/command.pb.h"
#include "store/state/apply/apply_context.h"
#include "store/state/apply/latest_release_cache.h"
#include "store/state/gray/gray_rows.h"

namespace cc::state {

// A published config with its gray releases.
struct ConfigWithGray {
  std::string address;
  LatestRelease current{};
  std::vector<GrayRelease> gray_releases{};
  std::optional<GrayRelease> selected{};  // the one with the given name
};
// Fails with not_found if the config is not published.
Result<ConfigWithGray> find_config_with_gray(ApplyContext& context, const std::string& address,
                                             const std::string& name);

std::unexpected<Error> gray_not_found_error(const std::string& address, const std::string& name);

// Fails with conflict unless the gray release is in the state that the client has seen.
Result<> check_gray_precondition(const log::Precondition& expected, const ConfigWithGray& gray_config,
                                 const std::string& name);

// Returns outdated if the group has members in configs other than `known`: the proposing node has not checked the
// permissions of the user for these.
Result<> check_known_members(ApplyContext& context, const google::protobuf::RepeatedPtrField<log::ConfigAddress>& known,
                             const GrayGroup& group);

// Sets ApplyContext::review to the change request whose contents the gray release has. It has no approvals if the
// request has other contents now or is closed.
void load_gray_review(ApplyContext& context, const GrayRelease& gray);

// The gate for every command that gives the content of a gray release to more instances: another percentage or rule, an
// automatic step, a promotion. Checks approvals and freeze times, that its change request still has this content, that
// the config was not published since, and that the content was checked with the current schemas. `schema_revision`: see
// log::EndGrayRelease. requires: load_gray_review()
Result<> check_can_expand(ApplyContext& context, const GrayRelease& gray, const LatestRelease& current,
                          Revision schema_revision);

// Returns GrayRelease::due_at for a step that starts now. The last step lasts as long as the others if a guard watches
// it.
Timestamp step_deadline(const ApplyContext& context, const GraySteps& steps);

// Writes everything except the content.
void update_gray_metadata(ApplyContext& context, const GrayRelease& gray);

}  // namespace cc::state

// What the commands for gray releases have in common.
#pragma once

#include <optional>
#include <string>
#include <vector>

#include "base/result.h"
#include "model/gray.h"
#include "store/proto/command.pb.h"
#include "store/state/apply/apply_context.h"
#include "store/state/apply/latest_releases.h"
#include "store/state/gray/gray_rows.h"

namespace cc::state {

// A published config with its gray releases.
struct ConfigWithGray {
  std::string key;
  LatestRelease current{};
  std::vector<GrayRelease> all{};
  std::optional<GrayRelease> named{};  // the one with the given name
};
// not_found if the config is not published.
Result<ConfigWithGray> find_config_with_gray(ApplyContext& context, const std::string& key, const std::string& name);

std::unexpected<Error> no_such_gray_release(const std::string& key, const std::string& name);

// conflict unless the gray release is in the state that the client has seen.
Result<> check_expected_gray(const log::Expected& expected, const ConfigWithGray& of, const std::string& name);

// Returns outdated if the group has members in configs other than `known`: the proposing node has not checked the
// permissions of the user for these.
Result<> check_known_members(ApplyContext& context, const google::protobuf::RepeatedPtrField<log::Key>& known,
                             const GrayGroup& group);

// Sets ApplyContext::reviewed to the change request whose contents the gray release has. It has no approvals if the
// request has other contents now or is closed.
void take_approvals(ApplyContext& context, const GrayRelease& gray);

// The gate for every command that gives the content of a gray release to more instances: another percentage or rule, an
// automatic step, a promotion. Checks approvals and freeze times, that its change request still has this content, that
// the config was not published since, and that the content was checked with the current schemas. `schemas`: see
// log::EndGrayRelease. requires: take_approvals()
Result<> check_may_reach_more(ApplyContext& context, const GrayRelease& gray, const LatestRelease& current,
                              Revision schemas);

// GrayRelease::due for a step that begins now. The last step lasts as long as the others if a guard watches it.
Wall end_of_step(const ApplyContext& context, const GraySteps& steps);

// Writes everything except the content.
void write_without_content(ApplyContext& context, const GrayRelease& gray);

}  // namespace cc::state

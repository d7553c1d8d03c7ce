// Converts between log messages and service types. Internal to the service layer.
#pragma once

#include <map>
#include <optional>
#include <string>
#include <string_view>
#include <vector>

#include "model/types.h"
#include "server/service/configs/configs.h"
#include "store/proto/command.pb.h"

namespace cc::service {

using WarningsByAddress = std::map<std::string, std::vector<lint::Problem>>;

// Checks the draft of `address` and adds it to a publish command. Errors refer to it as `display_name`. Adds its
// warnings to `warnings` if the caller may see it.
//
// Unchecked content cannot be published, because the commit fails with conflict if the draft changes in between. Unless
// `force` is set, it also fails if the config has changed since the draft was created.
Task<Result<>> add_draft_to_command(ServiceContext& services, const RequestContext& ctx, const ConfigAddress& address,
                                    std::string_view display_name, bool force, log::PublishConfigs::Item& out,
                                    WarningsByAddress& warnings);
std::optional<RolloutStatus> to_rollout_status(const log::Outcome& outcome);
// Returns the names of a config's gray releases, whose instances do not receive the published release. Omits a rollout,
// since any other change ends it.
std::vector<std::string> gray_release_names(const ServiceContext& services, std::string_view address);
PublishResult to_publish_result(const ServiceContext& services, const RequestContext& ctx, log::Outcome outcome,
                                WarningsByAddress warnings = {});
void to_proto(const ConfigAddress& address, log::ConfigAddress& out);
void to_proto(const ExpectedRevision& expected, log::Precondition& out);
// Translates the revision that an instance expects into the one that the state compares. With gray releases, the
// instance may have received the published release under a later revision (see GrayReleases::select_release()). Fails
// with conflict if the instance is on a gray release, since it has not seen the content that it would replace.
Result<> resolve_expected_revision(const ServiceContext& services, const RequestContext& ctx,
                                   const ConfigAddress& address, std::optional<ExpectedRevision>& expected);

// Copies the format, declared type and encrypted data key, for publishing the content of `release` again.
void copy_format_metadata(const ReleaseInfo& release, log::PublishConfigs::Item& out);

}  // namespace cc::service

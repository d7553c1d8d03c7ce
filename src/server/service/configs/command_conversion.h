// Conversion between the messages of the log and the types of the services; only for this directory.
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

// By key of the config.
using WarningsByAddress = std::map<std::string, std::vector<lint::Problem>>;

// Adds the draft of `address` to a publish command. Its content is checked; errors call it `name`. The commit fails
// with conflict if the draft has changed, or if the config has changed since the draft was created; `force` ignores the
// latter. Adds warnings about the content to `warnings`, if the caller may see the draft.
Task<Result<>> add_draft_to_command(ServiceContext& services, const RequestContext& ctx, const ConfigAddress& address,
                                    std::string_view name, bool force, log::PublishConfigs::Item& out,
                                    WarningsByAddress& warnings);
std::optional<RolloutStatus> to_rollout_status(const log::Outcome& outcome);
// The names of the gray releases of a config, without its rollout, which no other change leaves running. Their
// instances do not get its published release.
std::vector<std::string> gray_release_names(const ServiceContext& services, std::string_view address);
PublishResult to_publish_result(const ServiceContext& services, const RequestContext& ctx, log::Outcome outcome,
                                WarningsByAddress warnings = {});
void to_proto(const ConfigAddress& address, log::ConfigAddress& out);
void to_proto(const ExpectedRevision& expected, log::Precondition& out);
// Converts the revision that an instance expects. With gray releases, the instance may have received the published
// release with a later revision (see GrayReleases::given), while the log compares the revision of the release itself.
// Returns conflict if the instance has a gray release: it does not know the content that it would replace.
Result<> resolve_expected_revision(const ServiceContext& services, const RequestContext& ctx,
                                   const ConfigAddress& address, std::optional<ExpectedRevision>& expected);

// For a copy of the content of `release`: its format, declared type and data key.
void copy_format_metadata(const ReleaseInfo& release, log::PublishConfigs::Item& out);

}  // namespace cc::service

// Conversion between the messages of the log and the types of the services; only for this folder.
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
using Warnings = std::map<std::string, std::vector<lint::Problem>>;

// Adds the draft of `key` to a publish command. Its content is checked; errors call it `name`. The commit fails with
// conflict if the draft has changed, or if the config has changed since the draft was created; `force` ignores the
// latter. Adds warnings about the content to `warnings`, if the caller may see the draft.
Task<Result<>> put_draft(Context& context, const Call& call, const ConfigKey& key, std::string_view name, bool force,
                         log::PublishConfigs::One& into, Warnings& warnings);
std::optional<RolloutStatus> rollout_in(const log::Outcome& outcome);
// The names of the gray releases of a config, without its rollout, which no other change leaves running. Their
// instances do not get its published release.
std::vector<std::string> gray_release_names(const Context& context, std::string_view key);
Change change_of(const Context& context, const Call& call, log::Outcome outcome, Warnings warnings = {});
void put(const ConfigKey& key, log::Key& into);
void put(const Expected& expected, log::Expected& into);
// Converts the revision that an instance expects. With gray releases, the instance may have received the published
// release with a later revision (see GrayReleases::given), while the log compares the revision of the release itself.
// Returns conflict if the instance has a gray release: it does not know the content that it would replace.
Result<> take_as_published(const Context& context, const Call& call, const ConfigKey& key,
                           std::optional<Expected>& expected);

// For a copy of the content of `release`: its format, declared type and data key.
void put_type(const ReleaseInfo& release, log::PublishConfigs::One& into);

}  // namespace cc::service

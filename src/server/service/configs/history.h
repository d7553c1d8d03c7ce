// Releases: history, comparison and rollback.
#pragma once

#include <optional>
#include <string>
#include <string_view>
#include <vector>

#include "base/async/task.h"
#include "base/result.h"
#include "model/types.h"
#include "server/service/checks/lint_and_schema_policy.h"
#include "server/service/configs/configs.h"
#include "server/service/configs/expected_revision.h"
#include "server/service/context.h"
#include "store/state/queries/queries.h"

namespace cc::service {

Task<Result<Answer<Page<ReleaseInfo>>>> history(Context& context, const Call& call, const ConfigKey& key,
                                                PageRequest page);

// The contents that the gray releases of a config have had, newest first; at least those that are based on `releases`,
// a page of its history.
Task<Result<std::vector<GrayContentInfo>>> gray_history(Context& context, const Call& call, const ConfigKey& key,
                                                        const std::vector<ReleaseInfo>& releases);
// The content that a gray release got in this revision. Like a running one, it requires the permission to read drafts.
Task<Result<ReleasePtr>> read_gray_content(Context& context, const Call& call, const ConfigKey& key, Revision revision);

// One side of a comparison.
struct Side {
  enum class Kind { draft, published, version, gray } kind = Kind::published;
  Version version = 0;
  Revision revision = 0;  // in which a gray release got its content

  bool operator==(const Side&) const = default;
  static Result<Side> parse(std::string_view text);  // "draft", "published", "12", "@42"
  std::string to_string() const;
};

struct Sides {
  std::string before, after;
};

// The contents of both sides, as the caller may see them. `published` is empty when the config is not published, so
// that a first draft can be compared.
Task<Result<Sides>> contents(Context& context, const Call& call, const ConfigKey& key, Side before, Side after);

// Makes a new release with the content of an earlier one.
Task<Result<Change>> roll_back(Context& context, const Call& call, const ConfigKey& key, Version to,
                               std::string comment, std::optional<Expected> expected);

// Checks a release that will be published again. The error names the schemas, and the way out. Blocks.
Result<> check_schemas_of_rollback(const Call& call, ContentPolicy policy, const Release& release,
                                   const Deadline& until);

}  // namespace cc::service

// Releases: history, comparison and rollback.
#pragma once

#include <optional>
#include <string>
#include <string_view>
#include <vector>

#include "base/async/task.h"
#include "base/result.h"
#include "model/types.h"
#include "server/service/checks/content_policy.h"
#include "server/service/configs/configs.h"
#include "server/service/configs/expected_revision.h"
#include "server/service/context.h"
#include "store/state/queries/queries.h"

namespace cc::service {

Task<Result<QueryResult<Page<ReleaseInfo>>>> list_releases(ServiceContext& services, const RequestContext& ctx,
                                                           const ConfigAddress& address, PageRequest page);

// The contents that the gray releases of a config have had, latest first; at least those that are based on `releases`,
// a page of its history.
Task<Result<std::vector<GrayContentInfo>>> list_gray_contents(ServiceContext& services, const RequestContext& ctx,
                                                              const ConfigAddress& address,
                                                              const std::vector<ReleaseInfo>& releases);
// The content that a gray release got in this revision. Like a running one, it requires the permission to read drafts.
Task<Result<ReleasePtr>> read_gray_content(ServiceContext& services, const RequestContext& ctx,
                                           const ConfigAddress& address, Revision revision);

// One side of a comparison.
struct DiffSide {
  enum class Kind { draft, published, release, gray } kind = Kind::published;
  ReleaseNumber release_number = 0;
  Revision revision = 0;  // in which a gray release got its content

  bool operator==(const DiffSide&) const = default;
  static Result<DiffSide> parse(std::string_view text);  // "draft", "published", "12", "@42"
  std::string to_string() const;
};

struct DiffContents {
  std::string before, after;
};

// The contents of both sides, as the caller may see them. `published` is empty when the config is not published, so
// that a first draft can be compared.
Task<Result<DiffContents>> load_diff_contents(ServiceContext& services, const RequestContext& ctx,
                                              const ConfigAddress& address, DiffSide before, DiffSide after);

// Makes a new release with the content of an earlier one.
Task<Result<PublishResult>> roll_back_config(ServiceContext& services, const RequestContext& ctx,
                                             const ConfigAddress& address, ReleaseNumber target_release,
                                             std::string comment, std::optional<ExpectedRevision> expected);

// Checks a release that will be published again. The error names the schemas, and the way out. Blocks.
Result<> check_rollback_schemas(const RequestContext& ctx, ContentPolicy policy, const Release& release,
                                const Deadline& deadline);

}  // namespace cc::service

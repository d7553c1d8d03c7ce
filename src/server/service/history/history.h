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

// Lists a config's releases, latest first. Requires the permission to read it.
Task<Result<QueryResult<Page<ReleaseInfo>>>> list_releases(ServiceContext& services, const RequestContext& ctx,
                                                           const ConfigAddress& address, PageRequest page);

// Lists the contents that a config's gray releases have had, latest first. Includes at least those based on `releases`,
// a page from list_releases().
Task<Result<std::vector<GrayContentInfo>>> list_gray_contents(ServiceContext& services, const RequestContext& ctx,
                                                              const ConfigAddress& address,
                                                              const std::vector<ReleaseInfo>& releases);
// Returns the content that a gray release received in `revision`. Requires the permission to read drafts, even if it
// has ended.
Task<Result<ReleasePtr>> read_gray_content(ServiceContext& services, const RequestContext& ctx,
                                           const ConfigAddress& address, Revision revision, Recipient recipient);

// One side of a comparison.
struct DiffSide {
  enum class Kind { draft, published, release, gray } kind = Kind::published;
  ReleaseNumber release_number = 0;
  Revision revision = 0;  // for Kind::gray, the revision that set the content

  bool operator==(const DiffSide&) const = default;
  static Result<DiffSide> parse(std::string_view text);  // "draft", "published", "12", "@42"
  std::string to_string() const;
};

struct DiffContents {
  std::string before, after;
};

// Returns both sides as the caller may see them. The published side of an unpublished config is empty, so that a first
// draft can be compared.
Task<Result<DiffContents>> load_diff_contents(ServiceContext& services, const RequestContext& ctx,
                                              const ConfigAddress& address, DiffSide before, DiffSide after);

// Makes a new release with the content of an earlier one.
Task<Result<PublishResult>> roll_back_config(ServiceContext& services, const RequestContext& ctx,
                                             const ConfigAddress& address, ReleaseNumber target_release,
                                             std::string comment, std::optional<ExpectedRevision> expected_revision);

// Checks an old release against the current schemas before it is republished. The error names the schemas and how to
// proceed. Blocks.
Result<> check_rollback_schemas(const RequestContext& ctx, ContentPolicy policy, const Release& release,
                                const Deadline& deadline);

}  // namespace cc::service

// Releases: history and comparison.
#pragma once

#include <optional>
#include <string>
#include <string_view>
#include <vector>

#include "base/async/task.h"
#include "base/result.h"
#include "model/types.h"
#include "server/service/configs/configs.h"
#include "server/service/context.h"
#include "store/state/queries/queries.h"

namespace cc::service {

// Lists a config's releases, latest first. Requires the permission to read it.
Task<Result<QueryResult<Page<ReleaseInfo>>>> list_releases(ServiceContext& services, const RequestContext& ctx,
                                                           const ConfigAddress& address, PageRequest page);

// Lists the changes that have edited a config for some instances without being published, latest first. Includes at
// least those based on `releases`, a page from list_releases(). Each has only that edit.
Task<Result<std::vector<Change>>> list_unpublished_changes(ServiceContext& services, const RequestContext& ctx,
                                                           const ConfigAddress& address,
                                                           const std::vector<ReleaseInfo>& releases);
// Returns the unpublished edit of a change, which is a tombstone if it deletes the config. Requires the permission to
// read drafts, even if the change has ended.
Task<Result<ReleasePtr>> read_edit_content(ServiceContext& services, const RequestContext& ctx,
                                           const ConfigAddress& address, ChangeNumber change, Recipient recipient);

// One side of a comparison.
struct DiffSide {
  enum class Kind { draft, published, release, edit } kind = Kind::published;
  ReleaseNumber release_number = 0;
  ChangeNumber change = 0;  // for Kind::edit

  bool operator==(const DiffSide&) const = default;
  static Result<DiffSide> parse(std::string_view text);  // "draft", "published", "12", "#42"
  std::string to_string() const;
};

struct DiffContents {
  std::string before, after;
  bool has_secret = false;  // A side has a secret in clear text.
};

// Returns both sides as the caller may see them. The published side of an unpublished config is empty, so that a first
// draft can be compared.
Task<Result<DiffContents>> load_diff_contents(ServiceContext& services, const RequestContext& ctx,
                                              const ConfigAddress& address, DiffSide before, DiffSide after);

}  // namespace cc::service

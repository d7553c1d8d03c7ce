// Reads and writes rows of the tables config and release.
#pragma once

#include <memory>
#include <optional>
#include <string>
#include <string_view>

#include "model/types.h"
#include "store/state/apply/apply_context.h"
#include "store/state/apply/latest_releases.h"
#include "store/state/sqlite/database.h"

namespace cc::state {

// nullopt if the config has never existed.
std::optional<LatestRelease> find_latest_release(ApplyContext& context, const std::string& key);

// Columns of `release AS r`, as read_release() reads them from column `first` on.
#define CC_RELEASE_COLUMNS                                                                               \
  "r.version, r.revision, r.deleted, r.format, r.secret, r.md5, r.sha256, r.author, r.comment, r.time, " \
  "r.rolled_back_from, r.content"
constexpr int kReleaseColumns = 12;
std::shared_ptr<Release> read_release(const Rows& rows, int first, const std::string& key);
// The same, into an existing object, whose memory is reused.
void read_release(const Rows& rows, int first, std::string_view key, Release& release);

// A release with only its key.
Release release_of(const log::Key& key);

// Writes the release or tombstone that follows `before`, and adds it to the changes and the outcome. `release` must
// have key, key_text, deleted, format, secret, content, checksums, comment and rolled_back_from; the other fields are
// set here. Without `flags` the config keeps its flags.
struct ReleaseDetails {
  std::string draft_author{}, warnings{};  // see ReleaseInfo
  Revision promoted{};                     // for a promoted gray release: GrayRelease::content_id
};
void add_release(ApplyContext& context, const std::optional<LatestRelease>& before, Release release,
                 std::optional<std::uint64_t> flags = {}, const ReleaseDetails& details = {});

bool published(const std::optional<LatestRelease>& current);
// {"version":…,"revision":…,"format":…,"size":…,"md5":…,"sha256":…}; "" for a config that does not exist.
// A secret config has "secret":true instead of size and checksums, which would help to guess it.
std::string describe(const std::optional<LatestRelease>& current);
// The same for a new release, with "rolled_back_from" after a rollback.
std::string describe(const Release& release);

}  // namespace cc::state

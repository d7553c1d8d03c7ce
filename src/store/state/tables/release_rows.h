// Reads and writes rows of the tables config and release.
#pragma once

#include <functional>
#include <memory>
#include <optional>
#include <string>
#include <string_view>

#include "model/types.h"
#include "store/state/apply/apply_context.h"
#include "store/state/apply/latest_release_cache.h"
#include "store/state/sqlite/table_statements.h"
#include "store/state/tables/compressed_contents.h"
#include "store/state/tables/history_columns.h"

namespace cc::state {

// Returns the config's latest release or tombstone, or nullopt if it never existed or was purged.
std::optional<LatestRelease> find_latest_release(ApplyContext& context, const std::string& address);

// Selects the columns that read_release() needs. `Suffix` may start with more columns, whose indexes begin at
// kReleaseColumnCount.
template <SqlLiteral Suffix>
[[nodiscard]] RowCursor select_releases(Database& db, const auto&... bind_values) {
  return select_columns<kReleaseTable, ", release.content, release.id", Suffix>(db, bind_values...);
}
constexpr int kReleaseColumnCount = decltype(kReleaseTable)::kColumnCount + 2;
constexpr int kReleaseIdColumn = kReleaseColumnCount - 1;
// Reads the current row of select_releases(). Always read contents this way, because they may be compressed. Throws an
// SQLite::Exception with SQLITE_CORRUPT if the content does not match its checksum.
std::shared_ptr<Release> read_release(Database& db, const RowCursor& cursor, std::string_view address);
// Like read_release(), but sets Release::load_error instead of throwing. For work that goes on without that content.
std::shared_ptr<Release> read_release_or_mark(Database& db, const RowCursor& cursor, std::string_view address);
// Like the above, but reuses the memory of `release`.
void read_release_or_mark(CompressedContentReader& content_reader, const RowCursor& cursor, std::string_view address,
                          Release& release);
std::string describe_checksum_mismatch(const Release& release);
// Calls `visitor` for every release, config by config and latest first, until it returns false. Throws
// InvariantViolation at one that does not match its checksum.
void for_each_release(Database& db, const std::function<bool(const Release&)>& visitor);

// Returns true if the config has a later release in the same revision. Migrations create such releases, and clients
// never receive them.
bool is_history_only_release(Database& db, std::uint64_t release_id);
struct ReleaseRef {
  std::uint64_t id = 0;
  ReleaseNumber release_number = 0;
};
// Returns the config's first release in `revision`, given its last. They differ only for a migration.
ReleaseRef find_first_release_in_revision(Database& db, std::uint64_t config_id, ReleaseRef last_release,
                                          Revision revision);

// Deletes a release with its content, unless it is the latest of its config.
void delete_release_unless_latest(Database& db, std::uint64_t release_id);

// Returns a release with only its address set.
Release make_empty_release(ConfigAddress address);
// Returns a release with the address and the origin of the edit, but with nothing about its content.
std::shared_ptr<Release> make_edit_release(const Change& change, const Edit& edit);

// Returns the declared type that add_release() would store: the release's own, or the one it inherits.
std::string resolve_declared_type(const std::optional<LatestRelease>& previous_release, const Release& release);

struct Authorship {
  std::string_view author;
  Timestamp time;
};

// Writes the release or tombstone that follows `previous_release`, and adds it to the change set and the outcome. Fills
// in its number, revision, etag, size, author, time, change and emergency reason. `consul_flags` defaults to
// the config's current flags, and `authorship` to the command's.
void add_release(ApplyContext& context, const std::optional<LatestRelease>& previous_release, Release release,
                 std::optional<std::uint64_t> consul_flags = {}, const std::optional<Authorship>& authorship = {});
// Writes the release without notifying clients, and returns the zstd frame of its content, or "". The same command must
// then call add_release() for the config.
std::string write_release_rows(ApplyContext& context, const std::optional<LatestRelease>& previous_release,
                               Release& release, std::optional<std::uint64_t> consul_flags,
                               const Authorship& authorship);

bool is_published(const std::optional<LatestRelease>& latest_release);
// Returns {"version":…,"revision":…,"format":…,"size":…,"md5":…,"sha256":…}, or "" if the config is not published. A
// secret config has "secret":true instead of the size and checksums, which would help to guess its content.
std::string to_audit_json(const std::optional<LatestRelease>& latest_release);
// Like the above, for a new release. Adds "rolled_back_from" after a rollback.
std::string to_audit_json(const Release& release);

}  // namespace cc::state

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

// nullopt if the config has never existed.
std::optional<LatestRelease> find_latest_release(ApplyContext& context, const std::string& address);

// Selects the columns of the table `release` that read_release() reads. `Suffix` may begin with more columns, which
// have the numbers from kReleaseColumnCount on.
template <SqlLiteral Suffix>
[[nodiscard]] RowCursor select_releases(Database& db, const auto&... values) {
  return select_columns<kReleaseTable, ", release.content, release.id", Suffix>(db, values...);
}
constexpr int kReleaseColumnCount = decltype(kReleaseTable)::kColumnCount + 2;
constexpr int kReleaseIdColumn = kReleaseColumnCount - 1;
// The only way to the content of a release. Throws SQLITE_CORRUPT if it differs from its checksum.
std::shared_ptr<Release> read_release(Database& db, const RowCursor& rows, std::string_view address);
// The same, into an existing object, whose memory is reused.
void read_release(CompressedContentReader& content_reader, const RowCursor& rows, std::string_view address,
                  Release& release);
// Reads all releases of all configs, those of a config from the latest, until `visitor` returns false.
void for_each_release(Database& db, const std::function<bool(const Release&)>& visitor);

// A migration gives a config several releases in one revision. Clients get only the last one.
bool is_history_only_release(Database& db, std::uint64_t release_id);
struct ReleaseRef {
  std::uint64_t id = 0;
  ReleaseNumber release_number = 0;
};
ReleaseRef find_first_release_in_revision(Database& db, std::uint64_t config_id, ReleaseRef last_release,
                                          Revision revision);

// Deletes a release with its content, unless it is the latest of its config.
void delete_old_release(Database& db, std::uint64_t release_id);

// A release with only its key.
Release make_empty_release(const log::ConfigAddress& address);

// The declared type that add_release() stores: that of `release`, or the one that it inherits.
std::string resolve_declared_type(const std::optional<LatestRelease>& previous_release, const Release& release);

struct Authorship {
  std::string_view author;
  Timestamp time;
};

// Writes the release or tombstone that follows `previous_release`, and adds it to the changes and the outcome. Sets its
// version, revision, etag, size, author, time, change request and emergency. Without `flags` the config keeps its
// flags. `promoted_content_id`: the GrayRelease::content_id of a gray release that is promoted. `authorship`: absent
// for that of the command.
void add_release(ApplyContext& context, const std::optional<LatestRelease>& previous_release, Release release,
                 std::optional<std::uint64_t> flags = {}, Revision promoted_content_id = 0,
                 const std::optional<Authorship>& authorship = {});
// Only writes its rows, and returns its id. The command must then call add_release() for the config.
std::uint64_t write_release_rows(ApplyContext& context, const std::optional<LatestRelease>& previous_release,
                                 Release& release, std::optional<std::uint64_t> flags, const Authorship& authorship);

bool is_published(const std::optional<LatestRelease>& current);
// {"version":…,"revision":…,"format":…,"size":…,"md5":…,"sha256":…}; "" for a config that does not exist.
// A secret config has "secret":true instead of size and checksums, which would help to guess it.
std::string to_audit_json(const std::optional<LatestRelease>& current);
// The same for a new release, with "rolled_back_from" after a rollback.
std::string to_audit_json(const Release& release);

}  // namespace cc::state

#include "store/state/queries/recent_changes.h"

#include <algorithm>
#include <limits>
#include <map>

#include "store/state/gray/gray_periods.h"
#include "store/state/index/search_index_reader.h"
#include "store/state/queries/page.h"
#include "store/state/queries/queries_impl.h"
#include "store/state/tables/release_rows.h"

namespace cc::state {
namespace {

using AppScope = std::pair<std::string, std::string>;  // environment and application

constexpr char kChangeCursor = 'c';
constexpr std::int64_t kMaxNumber = std::numeric_limits<std::int64_t>::max();
// Bytes of contents that are read for summaries.
constexpr std::uint64_t kMaxSummaryBytes = 256u << 10, kMaxPageSummaryBytes = 4u << 20;

// The applications in the scopes. Each costs one seek.
std::set<AppScope> expand_scopes(Database& db, const std::set<AppScope>& scopes) {
  const auto first_text = [](RowCursor rows) { return rows.next() ? rows.get_string(0) : std::string(); };
  const auto environment_after = [&](const std::string& name) {
    return first_text(db.query("SELECT min(environment) FROM change_log WHERE environment > ?", name));
  };
  const auto application_after = [&](const std::string& environment, const std::string& name) {
    return first_text(db.query("SELECT min(application) FROM change_log WHERE environment = ? AND application > ?",
                               environment, name));
  };
  std::set<AppScope> app_scopes;
  const auto add = [&](const std::string& environment, const std::string& application) {
    if (!application.empty()) {
      app_scopes.emplace(environment, application);
      return;
    }
    for (std::string name = application_after(environment, ""); !name.empty();
         name = application_after(environment, name))
      app_scopes.emplace(environment, name);
  };
  for (const auto& [environment, application] : scopes) {
    if (!environment.empty()) {
      add(environment, application);
      continue;
    }
    for (std::string name = environment_after(""); !name.empty(); name = environment_after(name))
      add(name, application);
  }
  return app_scopes;
}

class ChangeLogReader {
 public:
  ChangeLogReader(Database& db, const RecentChangeFilter& filter) : db_(db), filter_(filter) {}

  // Returns the latest matching revision in [oldest, before), or 0. A null `scope` matches all applications.
  Revision previous(Revision before, const AppScope* scope, Revision oldest = 0) {
    const std::int64_t since = filter_.since ? to_unix_ms(*filter_.since) : -kMaxNumber;
    const std::int64_t until = filter_.until ? to_unix_ms(*filter_.until) : kMaxNumber;
    // A row that is too old ends the search.
    static constexpr SqlLiteral kSelected =
        " revision < ?1 AND revision >= ?5 AND (time < ?2 OR (time < ?3 AND (?4 = '' OR author = ?4))) "
        "ORDER BY revision DESC LIMIT 1";
    const std::string& author = filter_.author;
    RowCursor rows =
        scope != nullptr
            ? select<"INDEXED BY change_log_of_application WHERE environment = ?6 AND application = ?7 AND", kSelected>(
                  before, since, until, author, oldest, scope->first, scope->second)
        : filter_.emergency_only ? select<"INDEXED BY change_log_emergencies WHERE emergency <> '' AND", kSelected>(
                                       before, since, until, author, oldest)
                                 : select<"WHERE", kSelected>(before, since, until, author, oldest);
    return rows.next() && rows.get_int(1) >= since ? rows.get_uint(0) : 0;
  }

  // Adds the rows of `change.revision` for one application, or for all within the filter if `scope` is null.
  void read(const AppScope* scope, RevisionSummary& change) {
#define CC_CHANGE_COLUMNS                                                                                          \
  "SELECT environment, application, time, author, action, comment, emergency, change_request, first_id, configs, " \
  "gray_key, gray_name, gray_share, failed_key, failure, inconclusive FROM change_log "
    RowCursor rows = scope == nullptr
                         ? db_.query(CC_CHANGE_COLUMNS "WHERE revision = ? ORDER BY part", change.revision)
                         : db_.query(CC_CHANGE_COLUMNS
                                     "INDEXED BY change_log_of_application WHERE environment = ? AND application = ? "
                                     "AND revision = ? ORDER BY part",
                                     scope->first, scope->second, change.revision);
#undef CC_CHANGE_COLUMNS
    while (rows.next()) {
      const std::string environment = rows.get_string(0), application = rows.get_string(1);
      if (!is_in_scopes(filter_.scopes, environment, application)) continue;
      const bool is_release_row = rows.get_uint(8) != 0;
      const std::uint64_t config_count = !filter_.exclude_secrets ? rows.get_uint(9)
                                         : is_release_row ? count_public_releases(rows.get_uint(8), rows.get_uint(9))
                                         : is_secret_config(rows.get_string(10)) ? 0
                                                                                 : rows.get_uint(9);
      if (filter_.exclude_secrets && config_count == 0) continue;
      // Skip the rollout that these releases replaced.
      if (change.has_releases && rows.get_string_view(4) == AuditAction::gray_abandon) continue;
      if (change.scopes.empty()) {
        change.has_releases = is_release_row;
        change.time = rows.get_timestamp(2);
        change.author = rows.get_string(3);
        change.comment = rows.get_string(5);
        change.emergency_reason = rows.get_string(6);
        change.change_request_number = rows.get_uint(7);
        change.gray_name = rows.get_string(11);
        change.gray_basis_points = static_cast<std::uint32_t>(rows.get_uint(12));
      }
      if (change.scopes.empty() || change.action == AuditAction::config_delete) change.action = rows.get_string(4);
      change.scopes.insert(fmt::format("{}/{}", environment, application));
      change.config_count += config_count;
      const bool is_better = !change.failure || (change.failure->is_inconclusive && !rows.get_bool(15));
      if (is_better && !rows.get_string_view(13).empty() &&
          !(filter_.exclude_secrets && is_secret_config(rows.get_string(13)))) {
        change.failure = ChangeFailure{.address = rows.get_string(13),
                                       .reason = rows.get_string(14),
                                       .is_inconclusive = rows.get_bool(15),
                                       .superseded = has_changed_since(rows.get_string(13), change)};
      }
      if (change.configs.size() == RevisionSummary::kMaxListedConfigs) continue;
      if (is_release_row) {
        add_releases(rows.get_uint(8), rows.get_uint(9), change);
      } else {
        change.configs.push_back(gray_config(rows.get_string(10), change));
        change.gray_active = change.gray_active || db_.query(
                                                          "SELECT 1 FROM gray_release WHERE key = ? AND name = ? "
                                                          "AND number <= ?",
                                                          rows.get_string(10), change.gray_name, change.revision)
                                                       .next();
      }
    }
    // The leader's reason for stopping a group of gray releases names the config that failed.
    if (filter_.exclude_secrets && change.failure && !change.has_releases && has_secret_gray_release(change.revision))
      change.comment = change.failure->reason = "";
  }

 private:
  template <SqlLiteral... Rest>
  RowCursor select(const auto&... values) {
    static constexpr detail::SqlBuffer kSql = [] {
      detail::SqlBuffer sql;
      sql.append("SELECT revision, time FROM change_log ", Rest.text...);
      return sql;
    }();
    return db_.query(kSql.text, values...);
  }

  bool is_secret_config(const std::string& address) {
    return db_.query("SELECT 1 FROM config c JOIN release r ON r.id = c.release WHERE c.key = ? AND r.secret", address)
        .next();
  }

  bool has_secret_gray_release(Revision revision) {
    return db_
        .query(
            "SELECT 1 FROM change_log l CROSS JOIN config c ON c.key = l.gray_key CROSS JOIN release r "
            "ON r.id = c.release WHERE l.revision = ? AND r.secret",
            revision)
        .next();
  }

  // Counts those of `count` consecutive releases that are not secret, and whose config is not secret now.
  std::uint64_t count_public_releases(std::uint64_t first, std::uint64_t count) {
    RowCursor rows = db_.query(
        "SELECT count(*) FROM release r CROSS JOIN config c ON c.number = r.config CROSS JOIN release newest "
        "ON newest.id = c.release WHERE r.id >= ? AND r.id < ? AND NOT (r.secret OR newest.secret)",
        first, first + count);
    return rows.next() ? rows.get_uint(0) : 0;
  }

  bool has_changed_since(const std::string& address, const RevisionSummary& change) {
    if (change.action == AuditAction::gray_abandon) return false;
    if (!change.has_releases) {
      return !db_.query("SELECT 1 FROM gray_release WHERE key = ? AND name = ? AND revision = ?", address,
                        change.gray_name, change.revision)
                  .next();
    }
    return !db_.query("SELECT 1 FROM config c JOIN release r ON r.id = c.release WHERE c.key = ? AND r.revision = ?",
                      address, change.revision)
                .next();
  }

  bool consume_budget(std::uint64_t bytes) {
    if (bytes > std::min(kMaxSummaryBytes, budget_)) return false;
    budget_ -= bytes;
    return true;
  }

  ReleasePtr release_with_id(std::uint64_t id, const std::string& address) {
    RowCursor rows = select_releases<" FROM release WHERE release.id = ?">(db_, id);
    const ReleasePtr release = rows.next() ? read_release_or_mark(db_, rows, address) : nullptr;
    return release && !release->load_error ? release : nullptr;
  }

  void add_releases(std::uint64_t first, std::uint64_t count, RevisionSummary& change) {
    RowCursor rows = db_.query(
        "SELECT r.id, r.config, r.version, r.deleted, r.size, c.key, c.release <> r.id, r.secret OR newest.secret "
        "FROM release r CROSS JOIN config c ON c.number = r.config CROSS JOIN release newest ON newest.id = c.release "
        "WHERE r.id >= ? AND r.id < ? ORDER BY r.id",
        first, first + count);
    while (change.configs.size() < RevisionSummary::kMaxListedConfigs && rows.next()) {
      if (filter_.exclude_secrets && rows.get_bool(7)) continue;
      const std::uint64_t id = rows.get_uint(0), number = rows.get_uint(1);
      const ReleaseNumber release_number = rows.get_uint(2);
      const bool deleted = rows.get_bool(3);
      ChangedConfig& config =
          change.configs.emplace_back(ChangedConfig{.address = rows.get_string(5),
                                                    .new_release_number = deleted ? 0 : release_number,
                                                    .is_secret = rows.get_bool(7),
                                                    .superseded = rows.get_bool(6)});
      const ReleaseRef oldest = find_first_release_in_revision(db_, number, {id, release_number}, change.revision);
      if (oldest.id == number) continue;  // the number of a config is the id of its first release
      RowCursor previous = db_.query(
          "SELECT id, version, deleted, size, secret FROM release WHERE config = ? AND version <= ? AND id < ? "
          "ORDER BY version DESC, id DESC LIMIT 1",
          number, release_number, oldest.id);
      if (!previous.next()) {
        config.old_release_number = deleted ? release_number : oldest.release_number - 1;
      } else if (!previous.get_bool(2)) {
        config.old_release_number = previous.get_uint(1);
        config.is_secret = config.is_secret || previous.get_bool(4);
        // What a restore has replaced is not in this history.
        if (deleted || change.action == AuditAction::config_restore ||
            !consume_budget(rows.get_uint(4) + previous.get_uint(3)))
          continue;
        config.before = release_with_id(previous.get_uint(0), config.address);
        config.after = release_with_id(id, config.address);
      }
    }
  }

  // With contents only if the gray release got one in this revision.
  ChangedConfig gray_config(std::string address, const RevisionSummary& change) {
    ChangedConfig config{.address = std::move(address)};
    RowCursor rows = db_.query(
        "SELECT base.id, base.version, base.size + g.size, g.secret OR base.secret OR newest.secret "
        "FROM gray_content g CROSS JOIN config c ON c.key = g.key CROSS JOIN release newest "
        "ON newest.id = c.release CROSS JOIN release base ON base.config = c.number AND base.version = g.base_version "
        "AND base.deleted = 0 WHERE g.key = ? AND g.name = ? AND g.revision = ?",
        config.address, change.gray_name, change.revision);
    if (!rows.next() || !consume_budget(rows.get_uint(2))) return config;
    config.old_release_number = config.new_release_number = rows.get_uint(1);
    config.is_secret = rows.get_bool(3);
    config.before = release_with_id(rows.get_uint(0), config.address);
    config.after = find_gray_content(db_, config.address, change.revision);
    if (config.after && config.after->load_error) config.after = nullptr;
    return config;
  }

  Database& db_;
  const RecentChangeFilter& filter_;
  std::uint64_t budget_ = kMaxPageSummaryBytes;
};

}  // namespace

std::vector<RevisionSummary> read_recent_changes(Database& db, const SearchIndexReader& index,
                                                 const RecentChangeFilter& filter, Revision before_revision,
                                                 std::size_t limit) {
  ChangeLogReader reader(db, filter);
  std::vector<RevisionSummary> found;
  const auto read_range = [&](Revision first, Revision last) {
    for (Revision revision = last + 1; (revision = reader.previous(revision, nullptr, first)) != 0;) {
      RevisionSummary change{.revision = revision};
      reader.read(nullptr, change);
      if (!change.scopes.empty()) found.push_back(std::move(change));
      if (found.size() == limit) return false;
    }
    return true;
  };
  // Emergencies are rare and have their own SQL index.
  if (filter.emergency_only) {
    read_range(0, before_revision - 1);
    return found;
  }
  const bool has_environment = std::ranges::any_of(filter.scopes, [](const auto& item) { return item.second.empty(); });
  if (filter.scopes.contains({"", ""}) || (has_environment && index.last_indexed_id(IndexedTable::change_log) != 0)) {
    index.for_each_candidate_range({.table = IndexedTable::change_log,
                                    .fts_query = build_change_index_query(filter.scopes, filter.author),
                                    .since = filter.since,
                                    .until = filter.until,
                                    .before_id = before_revision},
                                   read_range);
    return found;
  }

  // The lists of the applications are merged.
  const std::set<AppScope> app_scopes = expand_scopes(db, filter.scopes);
  std::map<Revision, std::set<const AppScope*>> heads;
  const auto advance = [&](const AppScope* scope, Revision from) {
    if (const Revision revision = reader.previous(from, scope); revision != 0) heads[revision].insert(scope);
  };
  for (const AppScope& scope : app_scopes)
    advance(&scope, before_revision);
  while (found.size() < limit && !heads.empty()) {
    const auto latest = heads.extract(std::prev(heads.end()));
    std::vector<const AppScope*> changed(latest.mapped().begin(), latest.mapped().end());
    std::ranges::sort(changed, [](const AppScope* a, const AppScope* b) { return a != b && *a < *b; });
    RevisionSummary change{.revision = latest.key()};
    for (const AppScope* scope : changed) {
      reader.read(scope, change);
      advance(scope, change.revision);
    }
    if (!change.scopes.empty()) found.push_back(std::move(change));
  }
  return found;
}

Result<Page<RevisionSummary>> Queries::list_recent_changes(const RecentChangeFilter& filter,
                                                           const PageRequest& page) const {
  TRY(const Revision before, decode_numeric_cursor(page, kChangeCursor, kMaxNumber));
  return query_indexed([&](Database& db, const SearchIndexReader& index) -> Result<Page<RevisionSummary>> {
    Page<RevisionSummary> found;
    const auto name = [](const RevisionSummary& change) { return std::to_string(change.revision); };
    for (RevisionSummary& change : read_recent_changes(db, index, filter, before, page.limit + 1))
      try_add_to_page(found, page.limit, kChangeCursor, std::move(change), name);
    return found;
  });
}

Result<std::vector<PublishedConfigStatus>> Queries::get_published_statuses(
    const std::vector<std::string>& addresses) const {
  return query_committed([&](Database& db) -> Result<std::vector<PublishedConfigStatus>> {
    using FailureVerdict = PublishedConfigStatus::FailureVerdict;
    std::vector<PublishedConfigStatus> found;
    for (const std::string& address : addresses) {
      const ConfigAddress scope = ConfigAddress::from_parts(split_config_address(address));
      RowCursor rows = db.query(
          "SELECT r.revision, l.time, l.failed_key <> '', l.inconclusive, ifnull(h.history, '') FROM config c "
          "CROSS JOIN release r ON r.id = c.release CROSS JOIN change_log l INDEXED BY change_log_of_application "
          "ON l.environment = ?2 AND l.application = ?3 AND l.revision = r.revision "
          "LEFT JOIN gray_history h ON h.key = c.key WHERE c.key = ?1 AND c.deleted = 0 LIMIT 1",
          address, scope.environment, scope.application);
      if (!rows.next()) continue;
      PublishedConfigStatus entry{.address = address,
                                  .revision = rows.get_uint(0),
                                  .content_revision = rows.get_uint(0),
                                  .published_at = rows.get_timestamp(1)};
      if (rows.get_bool(2))
        entry.failure_verdict = rows.get_bool(3) ? FailureVerdict::inconclusive : FailureVerdict::conclusive;
      if (!rows.get_string_view(4).empty()) {
        TRY(const GrayHistory history, GrayHistory::parse(rows.get_string_view(4)));
        entry.content_revision = history.latest().main;
        entry.has_newer_gray_release = history.latest().revision > entry.revision;
      }
      found.push_back(std::move(entry));
    }
    return found;
  });
}

Result<std::uint64_t> Queries::count_releases_in_revision(Revision revision, const std::string& address_prefix) const {
  const ConfigAddress scope = ConfigAddress::from_parts(split_config_address(address_prefix));
  return query([&](Database& db) -> Result<std::uint64_t> {
    RowCursor rows = db.query(
        "SELECT sum(configs) FROM change_log WHERE revision = ?1 AND first_id <> 0 AND ?2 IN ('', environment) "
        "AND ?3 IN ('', application)",
        revision, scope.environment, scope.application);
    return rows.next() ? rows.get_uint(0) : 0;
  });
}

Result<bool> Queries::has_full_history(const ConfigAddress& address) const {
  return query([&](Database& db) -> Result<bool> {
    return db.query("SELECT 1 FROM config c JOIN release r ON r.id = c.number WHERE c.key = ?", address.to_string())
        .next();
  });
}

}  // namespace cc::state

#include "store/state/queries/recent_changes.h"

#include <algorithm>
#include <limits>
#include <map>

#include "store/state/apply/release_rows.h"
#include "store/state/gray/gray_periods.h"
#include "store/state/index/index_reader.h"
#include "store/state/queries/page.h"
#include "store/state/queries/queries_impl.h"

namespace cc::state {
namespace {

using LoggedPlace = std::pair<std::string, std::string>;  // environment and application

constexpr char kByChange = 'c';
constexpr std::int64_t kLargestNumber = std::numeric_limits<std::int64_t>::max();
// Bytes of contents that are read for summaries.
constexpr std::uint64_t kLargestSummarized = 256u << 10, kSummarizedInPage = 4u << 20;

// The applications in the scopes. Each costs one seek.
std::set<LoggedPlace> logged_places(Database& db, const std::set<LoggedPlace>& scopes) {
  const auto text_of = [](Rows rows) { return rows.next() ? rows.text(0) : std::string(); };
  const auto environment_after = [&](const std::string& name) {
    return text_of(db.query("SELECT min(environment) FROM change_log WHERE environment > ?", name));
  };
  const auto application_after = [&](const std::string& environment, const std::string& name) {
    return text_of(db.query("SELECT min(application) FROM change_log WHERE environment = ? AND application > ?",
                            environment, name));
  };
  std::set<LoggedPlace> places;
  const auto add = [&](const std::string& environment, const std::string& application) {
    if (!application.empty()) {
      places.emplace(environment, application);
      return;
    }
    for (std::string name = application_after(environment, ""); !name.empty();
         name = application_after(environment, name))
      places.emplace(environment, name);
  };
  for (const auto& [environment, application] : scopes) {
    if (!environment.empty()) {
      add(environment, application);
      continue;
    }
    for (std::string name = environment_after(""); !name.empty(); name = environment_after(name))
      add(name, application);
  }
  return places;
}

class ChangeLogReader {
 public:
  ChangeLogReader(Database& db, const ChangeFilter& filter) : db_(db), filter_(filter) {}

  // The newest selected revision before this one, in one application or (null) anywhere; 0: none from `oldest` on.
  Revision previous(Revision before, const LoggedPlace* place, Revision oldest = 0) {
    const std::int64_t since = filter_.since ? milliseconds(*filter_.since) : -kLargestNumber;
    const std::int64_t until = filter_.until ? milliseconds(*filter_.until) : kLargestNumber;
    // A row that is too old ends the search.
    static constexpr SqlPart kSelected =
        " revision < ?1 AND revision >= ?5 AND (time < ?2 OR (time < ?3 AND (?4 = '' OR author = ?4))) "
        "ORDER BY revision DESC LIMIT 1";
    const std::string& author = filter_.author;
    Rows rows =
        place != nullptr
            ? select<"INDEXED BY change_log_of_application WHERE environment = ?6 AND application = ?7 AND", kSelected>(
                  before, since, until, author, oldest, place->first, place->second)
        : filter_.emergency ? select<"INDEXED BY change_log_emergencies WHERE emergency <> '' AND", kSelected>(
                                  before, since, until, author, oldest)
                            : select<"WHERE", kSelected>(before, since, until, author, oldest);
    return rows.next() && rows.integer(1) >= since ? rows.number(0) : 0;
  }

  // Adds the rows of `change.revision`: those of one application, or (null) all within the scopes.
  void read(const LoggedPlace* place, ChangeOfRevision& change) {
#define CC_CHANGE_COLUMNS                                                                                          \
  "SELECT environment, application, time, author, action, comment, emergency, change_request, first_id, configs, " \
  "gray_key, gray_name, gray_share, failed_key, failure, inconclusive FROM change_log "
    Rows rows = place == nullptr
                    ? db_.query(CC_CHANGE_COLUMNS "WHERE revision = ? ORDER BY part", change.revision)
                    : db_.query(CC_CHANGE_COLUMNS
                                "INDEXED BY change_log_of_application WHERE environment = ? AND application = ? "
                                "AND revision = ? ORDER BY part",
                                place->first, place->second, change.revision);
#undef CC_CHANGE_COLUMNS
    while (rows.next()) {
      const std::string environment = rows.text(0), application = rows.text(1);
      if (!is_in_scopes(filter_.scopes, environment, application)) continue;
      const bool of_releases = rows.number(8) != 0;
      // The rollout that these releases have replaced.
      if (change.has_releases && rows.view(4) == AuditAction::gray_abandon) continue;
      if (change.places.empty()) {
        change.has_releases = of_releases;
        change.time = rows.time(2);
        change.author = rows.text(3);
        change.comment = rows.text(5);
        change.emergency = rows.text(6);
        change.change_request = rows.number(7);
        change.gray_name = rows.text(11);
        change.gray_share = static_cast<std::uint32_t>(rows.number(12));
      }
      if (change.places.empty() || change.action == AuditAction::config_delete) change.action = rows.text(4);
      change.places.insert(fmt::format("{}/{}", environment, application));
      change.config_count += rows.number(9);
      const bool is_better = !change.failure || (change.failure->inconclusive && !rows.flag(15));
      if (is_better && !rows.view(13).empty()) {
        change.failure = FailureOfChange{.key = rows.text(13),
                                         .reason = rows.text(14),
                                         .inconclusive = rows.flag(15),
                                         .changed_since = has_changed_since(rows.text(13), change)};
      }
      if (change.configs.size() == ChangeOfRevision::kListedConfigs) continue;
      if (of_releases) {
        add_releases(rows.number(8), rows.number(9), change);
      } else {
        change.configs.push_back(gray_config(rows.text(10), change));
        change.gray_runs = change.gray_runs || db_.query(
                                                      "SELECT 1 FROM gray_release WHERE key = ? AND name = ? "
                                                      "AND number <= ?",
                                                      rows.text(10), change.gray_name, change.revision)
                                                   .next();
      }
    }
  }

 private:
  template <SqlPart... Rest>
  Rows select(const auto&... values) {
    static constexpr detail::SqlText kSql = [] {
      detail::SqlText sql;
      sql.add("SELECT revision, time FROM change_log ", Rest.text...);
      return sql;
    }();
    return db_.query(kSql.text, values...);
  }

  bool has_changed_since(const std::string& key, const ChangeOfRevision& change) {
    if (change.action == AuditAction::gray_abandon) return false;
    if (!change.has_releases) {
      return !db_.query("SELECT 1 FROM gray_release WHERE key = ? AND name = ? AND revision = ?", key, change.gray_name,
                        change.revision)
                  .next();
    }
    return !db_.query("SELECT 1 FROM config c JOIN release r ON r.id = c.release WHERE c.key = ? AND r.revision = ?",
                      key, change.revision)
                .next();
  }

  bool take_room(std::uint64_t bytes) {
    if (bytes > std::min(kLargestSummarized, room_)) return false;
    room_ -= bytes;
    return true;
  }

  ReleasePtr release_with_id(std::uint64_t id, const std::string& key) {
    Rows rows = select_releases<" FROM release WHERE release.id = ?">(db_, id);
    return rows.next() ? read_release(db_, rows, key) : nullptr;
  }

  void add_releases(std::uint64_t first, std::uint64_t count, ChangeOfRevision& change) {
    Rows rows = db_.query(
        "SELECT r.id, r.config, r.version, r.deleted, r.size, c.key, c.release <> r.id, r.secret OR newest.secret "
        "FROM release r CROSS JOIN config c ON c.number = r.config CROSS JOIN release newest ON newest.id = c.release "
        "WHERE r.id >= ? AND r.id < ? ORDER BY r.id",
        first, first + count);
    while (change.configs.size() < ChangeOfRevision::kListedConfigs && rows.next()) {
      const std::uint64_t id = rows.number(0), number = rows.number(1);
      const Version version = rows.number(2);
      const bool deleted = rows.flag(3);
      ChangedConfig& config = change.configs.emplace_back(ChangedConfig{.key = rows.text(5),
                                                                        .version_after = deleted ? 0 : version,
                                                                        .secret = rows.flag(7),
                                                                        .changed_since = rows.flag(6)});
      const FirstInRevision oldest = first_release_in_revision(db_, number, {id, version}, change.revision);
      if (oldest.id == number) continue;  // the number of a config is the id of its first release
      Rows previous = db_.query(
          "SELECT id, version, deleted, size, secret FROM release WHERE config = ? AND version <= ? AND id < ? "
          "ORDER BY version DESC, id DESC LIMIT 1",
          number, version, oldest.id);
      if (!previous.next()) {
        config.version_before = deleted ? version : oldest.version - 1;
      } else if (!previous.flag(2)) {
        config.version_before = previous.number(1);
        config.secret = config.secret || previous.flag(4);
        // What a restore has replaced is not in this history.
        if (deleted || change.action == AuditAction::config_restore || !take_room(rows.number(4) + previous.number(3)))
          continue;
        config.before = release_with_id(previous.number(0), config.key);
        config.after = release_with_id(id, config.key);
      }
    }
  }

  // With contents only if the gray release got one in this revision.
  ChangedConfig gray_config(std::string key, const ChangeOfRevision& change) {
    ChangedConfig config{.key = std::move(key)};
    Rows rows = db_.query(
        "SELECT base.id, base.version, base.size + g.size, g.secret OR base.secret OR newest.secret "
        "FROM gray_content g CROSS JOIN config c ON c.key = g.key CROSS JOIN release newest "
        "ON newest.id = c.release CROSS JOIN release base ON base.config = c.number AND base.version = g.base_version "
        "AND base.deleted = 0 WHERE g.key = ? AND g.name = ? AND g.revision = ?",
        config.key, change.gray_name, change.revision);
    if (!rows.next() || !take_room(rows.number(2))) return config;
    config.version_before = config.version_after = rows.number(1);
    config.secret = rows.flag(3);
    config.before = release_with_id(rows.number(0), config.key);
    config.after = find_gray_content(db_, config.key, change.revision);
    return config;
  }

  Database& db_;
  const ChangeFilter& filter_;
  std::uint64_t room_ = kSummarizedInPage;
};

}  // namespace

std::vector<ChangeOfRevision> read_recent_changes(Database& db, const IndexReader& index, const ChangeFilter& filter,
                                                  Revision before, std::size_t limit) {
  ChangeLogReader reader(db, filter);
  std::vector<ChangeOfRevision> found;
  const auto read_range = [&](Revision first, Revision last) {
    for (Revision revision = last + 1; (revision = reader.previous(revision, nullptr, first)) != 0;) {
      ChangeOfRevision change{.revision = revision};
      reader.read(nullptr, change);
      if (!change.places.empty()) found.push_back(std::move(change));
      if (found.size() == limit) return false;
    }
    return true;
  };
  // Emergencies are few, and have a list of their own in the state.
  if (filter.emergency) {
    read_range(0, before - 1);
    return found;
  }
  const bool has_environment = std::ranges::any_of(filter.scopes, [](const auto& one) { return one.second.empty(); });
  if (filter.scopes.contains({"", ""}) || (has_environment && index.indexed_until(IndexedList::changes) != 0)) {
    index.find({.list = IndexedList::changes,
                .query = query_of_changes(filter.scopes, filter.author),
                .from = filter.since,
                .to = filter.until,
                .before = before},
               read_range);
    return found;
  }

  // The lists of the applications are merged.
  const std::set<LoggedPlace> places = logged_places(db, filter.scopes);
  std::map<Revision, std::set<const LoggedPlace*>> heads;
  const auto advance = [&](const LoggedPlace* place, Revision from) {
    if (const Revision revision = reader.previous(from, place); revision != 0) heads[revision].insert(place);
  };
  for (const LoggedPlace& place : places)
    advance(&place, before);
  while (found.size() < limit && !heads.empty()) {
    const auto newest = heads.extract(std::prev(heads.end()));
    std::vector<const LoggedPlace*> changed(newest.mapped().begin(), newest.mapped().end());
    std::ranges::sort(changed, [](const LoggedPlace* a, const LoggedPlace* b) { return a != b && *a < *b; });
    ChangeOfRevision change{.revision = newest.key()};
    for (const LoggedPlace* place : changed) {
      reader.read(place, change);
      advance(place, change.revision);
    }
    if (!change.places.empty()) found.push_back(std::move(change));
  }
  return found;
}

Result<Page<ChangeOfRevision>> Queries::recent_changes(const ChangeFilter& filter, const PageRequest& page) const {
  TRY(const Revision before, decode_numbered_cursor(page, kByChange, kLargestNumber));
  return query_indexed([&](Database& db, const IndexReader& index) -> Result<Page<ChangeOfRevision>> {
    Page<ChangeOfRevision> found;
    const auto name = [](const ChangeOfRevision& change) { return std::to_string(change.revision); };
    for (ChangeOfRevision& change : read_recent_changes(db, index, filter, before, page.limit + 1))
      add_to_page(found, page.limit, kByChange, std::move(change), name);
    return found;
  });
}

Result<std::vector<PublishedContent>> Queries::published_contents(const std::vector<std::string>& keys) const {
  return query_committed([&](Database& db) -> Result<std::vector<PublishedContent>> {
    using Mark = PublishedContent::Mark;
    std::vector<PublishedContent> found;
    for (const std::string& key : keys) {
      const ConfigKey place = ConfigKey::of(parts_of(key));
      Rows rows = db.query(
          "SELECT r.revision, l.time, l.failed_key <> '', l.inconclusive, ifnull(h.history, '') FROM config c "
          "CROSS JOIN release r ON r.id = c.release CROSS JOIN change_log l INDEXED BY change_log_of_application "
          "ON l.environment = ?2 AND l.application = ?3 AND l.revision = r.revision "
          "LEFT JOIN gray_history h ON h.key = c.key WHERE c.key = ?1 AND c.deleted = 0 LIMIT 1",
          key, place.environment, place.application);
      if (!rows.next()) continue;
      PublishedContent each{.key = key, .revision = rows.number(0), .content = rows.number(0), .time = rows.time(1)};
      if (rows.flag(2)) each.mark = rows.flag(3) ? Mark::inconclusive : Mark::conclusive;
      if (!rows.view(4).empty()) {
        TRY(const GrayHistory history, GrayHistory::parse(rows.view(4)));
        each.content = history.newest().main;
        each.has_newer_gray = history.newest().revision > each.revision;
      }
      found.push_back(std::move(each));
    }
    return found;
  });
}

Result<std::uint64_t> Queries::releases_made_in(Revision revision, const std::string& prefix) const {
  const ConfigKey place = ConfigKey::of(parts_of(prefix));
  return query([&](Database& db) -> Result<std::uint64_t> {
    Rows rows = db.query(
        "SELECT sum(configs) FROM change_log WHERE revision = ?1 AND first_id <> 0 AND ?2 IN ('', environment) "
        "AND ?3 IN ('', application)",
        revision, place.environment, place.application);
    return rows.next() ? rows.number(0) : 0;
  });
}

Result<bool> Queries::has_first_release(const ConfigKey& key) const {
  return query([&](Database& db) -> Result<bool> {
    return db.query("SELECT 1 FROM config c JOIN release r ON r.id = c.number WHERE c.key = ?", key.to_string()).next();
  });
}

}  // namespace cc::state

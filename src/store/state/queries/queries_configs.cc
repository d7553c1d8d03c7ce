// Queries for configs, their history and drafts.
#include <algorithm>
#include <limits>

#include "base/crypto/crypto.h"
#include "documents/formats/format.h"
#include "documents/keys/plain_secrets.h"
#include "model/errors.h"
#include "model/migration.h"
#include "model/sealed.h"
#include "store/state/apply/draft_rows.h"
#include "store/state/apply/encrypted_items.h"
#include "store/state/apply/release_rows.h"
#include "store/state/errors.h"
#include "store/state/queries/errors.h"
#include "store/state/queries/key_range.h"
#include "store/state/queries/page.h"
#include "store/state/queries/queries_impl.h"
#include "store/state/sqlite/errors.h"
#include "store/state/sqlite/startup_load.h"

namespace cc::state {
namespace {

constexpr char kByKey = 'k';

constexpr int kInfoColumns = decltype(kReleaseTable)::kColumns;

ReleaseInfo read_info(const Rows& rows, std::string key) {
  ReleaseInfo info = kReleaseTable.read(rows);
  info.key_text = std::move(key);
  return info;
}

bool is_visible(const Visible& visible, std::string_view key) {
  return !visible || visible(ConfigKey::of(parts_of(key)));
}

// Searches contents for one page of a list.
class ContentSearch {
 public:
  explicit ContentSearch(const ConfigFilter& filter)
      : filter_(filter), search_(filter.text, filter.in == ConfigFilter::In::content) {}

  // For a config whose content may not be searched.
  bool find_by_name(std::string_view key) const {
    return filter_.text.empty() || (filter_.in == ConfigFilter::In::all && search_.is_in(key));
  }

  // Returns whether the config matches, and the matching lines. `content` must pass check_format().
  bool find(std::string_view key, Format format, std::string_view content, std::vector<TextMatch>& matches) {
    using In = ConfigFilter::In;
    if (filter_.in == In::passwords) {
      searched_ += parsing_cost(format, content, kSearchedForPage) + kCostOfConfig;
      matches = plain_secrets_in(format, content);
      return !matches.empty();
    }
    if (filter_.text.empty()) return true;
    if (filter_.in != In::keys) matches = search_.lines(content);
    if (!matches.empty()) add_keys_of_lines(matches, format, content);
    if (filter_.in != In::content && (matches.empty() || search_.spans_lines()))
      add_matches(matches, search_.keys(format, content));
    if (filter_.in == In::all) add_matches(matches, search_.assignments(format, content));
    return !matches.empty() || (filter_.in == In::all && search_.is_in(key));
  }

  // The search for passwords reads about a megabyte in a second. So a page ends early, and the caller asks for the
  // next.
  bool must_end_page() const { return searched_ >= kSearchedForPage; }

 private:
  static constexpr std::size_t kSearchedForPage = 1u << 20, kCostOfConfig = 100;

  // Keeps the order of the lines, and one match for each.
  static void add_matches(std::vector<TextMatch>& matches, std::vector<TextMatch> more) {
    for (TextMatch& match : more) {
      const auto at = std::ranges::lower_bound(matches, match.line, {}, &TextMatch::line);
      if (at == matches.end() || at->line != match.line) matches.insert(at, std::move(match));
    }
    matches.resize(std::min(matches.size(), TextSearch::kMaxMatches));
  }

  // Optional information: only for contents that can be parsed quickly.
  void add_keys_of_lines(std::vector<TextMatch>& matches, Format format, std::string_view content) {
    const std::uint64_t cost = parsing_cost(format, content, may_read_);
    if (cost > may_read_) return;
    may_read_ -= cost;
    add_keys(matches, format, content);
  }

  const ConfigFilter& filter_;
  TextSearch search_;
  std::size_t may_read_ = 1u << 20, searched_ = 0;
};

Result<std::uint64_t> number_of_config(Database& db, const ConfigKey& key) {
  Rows rows = db.query("SELECT number FROM config WHERE key = ?", key.to_string());
  if (!rows.next()) return fail(errors::ConfigNeverExisted{.key = key.to_string()});
  return rows.number(0);
}

// The id of the first release of this revision or a later one. Revisions grow with the ids, which may have gaps.
std::uint64_t first_release_since(Database& db, Revision revision) {
  const auto newest = [&] {
    Rows rows = db.query("SELECT max(id) FROM release");
    return rows.next() ? rows.number(0) : 0;
  };
  std::uint64_t from = 1, until = newest() + 1;
  while (from < until) {
    const std::uint64_t middle = from + (until - from) / 2;
    Rows rows = db.query("SELECT id, revision FROM release WHERE id >= ? ORDER BY id LIMIT 1", middle);
    if (rows.next() && rows.number(1) < revision) {
      from = rows.number(0) + 1;
    } else {
      until = middle;
    }
  }
  return from;
}

// 0: no earlier version was published.
Version version_before(Database& db, std::uint64_t config, std::uint64_t release, const ReleaseInfo& info) {
  if (info.deleted) return info.version;
  const FirstInRevision first = first_release_in_revision(db, config, {release, info.version}, info.revision);
  if (first.id == config) return 0;  // the number of a config is the id of its first release
  Rows rows = db.query("SELECT deleted FROM release WHERE config = ? AND id < ? ORDER BY version DESC, id DESC LIMIT 1",
                       config, first.id);
  const bool was_deleted = rows.next() && rows.flag(0);
  return was_deleted ? 0 : first.version - 1;
}

}  // namespace

Result<Page<FoundConfig>> Queries::configs(const ConfigFilter& filter, const PageRequest& page,
                                           const Visible& visible) const {
  TRY(const std::string after, decode_cursor(page, kByKey));
  return query([&](Database& db) -> Result<Page<FoundConfig>> {
    Page<FoundConfig> found;
    ContentSearch search(filter);
    std::string last;  // the last key that the caller may read
    bool is_late = false;
    const auto keys_from = [&](const std::string& key) {
      return db.query("SELECT key, release FROM config WHERE key >= ? AND deleted = 0 ORDER BY key", key);
    };
    KeyRange(filter).walk(after, keys_from, [&](const Rows& keys) {
      const std::string_view key = keys.view(0);
      if (!is_visible(visible, key)) return true;
      // SQLite looks at the deadline only every few dozen rows, and parsing one can take long.
      is_late = filter.in != ConfigFilter::In::names && until_.passed();
      if (is_late) return false;
      if (search.must_end_page()) {
        found.next = make_cursor(kByKey, last);
        return false;
      }
      last = key;
      const bool reads_content = filter.in != ConfigFilter::In::names;
      Rows row = reads_content ? select_releases<" FROM release WHERE id = ?">(db, keys.number(1))
                               : select_rows<kReleaseTable, "WHERE id = ?">(db, keys.number(1));
      if (!row.next()) return true;
      FoundConfig config{read_info(row, std::string(key))};
      if (config.secret && (filter.without_secrets || filter.in == ConfigFilter::In::passwords)) return true;
      const ReleasePtr stored = reads_content ? read_release(db, row, key) : nullptr;
      if (stored && config.secret && filter.open) {
        const auto content = filter.open(key, config.version, stored->content.unguarded());
        if (content ? !search.find(key, config.format, *content, config.matches) : !search.find_by_name(key))
          return true;
      } else if (stored && !search.find(key, config.format, stored->content.unguarded(), config.matches)) {
        return true;
      }
      if (config.secret) {
        for (TextMatch& match : config.matches)
          match.text.clear();
      }
      return add_to_page(found, page.limit, kByKey, std::move(config),
                         [](const FoundConfig& each) { return each.key_text; });
    });
    if (is_late) return fail(errors::QueryTooSlow{});
    return found;
  });
}

Result<Page<ReleaseInfo>> Queries::history(const ConfigKey& key, const PageRequest& page,
                                           std::uint64_t newer_than) const {
  TRY(const std::uint64_t before, decode_numbered_cursor(page, kByRelease, std::numeric_limits<std::int64_t>::max()));
  return query([&](Database& db) -> Result<Page<ReleaseInfo>> {
    TRY(const std::uint64_t config, number_of_config(db, key));
    Page<ReleaseInfo> found;
    std::uint64_t last = 0;
    // Versions and ids grow together; with this order the index is used without sorting.
    Rows rows =
        select_columns<kReleaseTable,
                       ", id FROM release WHERE config = ? AND id < ? AND id > ? ORDER BY version DESC, id DESC">(
            db, config, before, newer_than);
    while (rows.next()) {
      const auto name = [&](const ReleaseInfo&) { return std::to_string(last); };
      if (!add_to_page(found, page.limit, kByRelease, read_info(rows, key.to_string()), name)) break;
      last = rows.number(kInfoColumns);
    }
    return found;
  });
}

Result<ReleasePtr> Queries::release(const ConfigKey& key, Version version) const {
  return query([&](Database& db) -> Result<ReleasePtr> {
    TRY(const std::uint64_t config, number_of_config(db, key));
    Rows rows =
        select_releases<" FROM release WHERE release.config = ? AND release.version = ? AND release.deleted = 0">(
            db, config, version);
    if (!rows.next()) return fail(errors::VersionNotFound{.key = key.to_string(), .version = version});
    return read_release(db, rows, key.to_string());
  });
}

Result<std::vector<ConfigChange>> Queries::changes_in(Revision revision) const {
  return query([&](Database& db) -> Result<std::vector<ConfigChange>> {
    std::vector<ConfigChange> found;
    Rows rows = select_columns<
        kReleaseTable,
        ", config, id, (SELECT key FROM config WHERE number = release.config) FROM release WHERE id >= ? ORDER BY id">(
        db, first_release_since(db, revision));
    while (rows.next()) {
      ReleaseInfo info = read_info(rows, rows.text(kInfoColumns + 2));
      if (info.revision != revision) break;
      if (is_imported_author(info.author) && was_never_served(db, rows.number(kInfoColumns + 1))) continue;
      const Version before = version_before(db, rows.number(kInfoColumns), rows.number(kInfoColumns + 1), info);
      found.push_back({.after = std::move(info), .before = before});
    }
    return found;
  });
}

Result<std::vector<std::string>> Queries::token_keys() const {
  return query([&](Database& db) -> Result<std::vector<std::string>> { return load_token_keys(db); });
}

Result<std::vector<User>> Queries::users() const {
  return query([&](Database& db) -> Result<std::vector<User>> { return load_users(db); });
}

Result<Sealing> Queries::sealing() const {
  return query([&](Database& db) -> Result<Sealing> {
    Rows rows = db.query("SELECT number, wrapped FROM keyring");
    if (!rows.next()) return Sealing{};
    return Sealing{.number = rows.number(0), .wrapped = rows.text(1)};
  });
}

Result<> Queries::encrypted_items(const std::function<Result<>(EncryptedItem&)>& each) const {
  return query([&](Database& db) { return read_encrypted_items(db, each); });
}

Result<Draft> Queries::draft(const ConfigKey& key) const {
  return query([&](Database& db) -> Result<Draft> {
    auto draft = find_draft(db, key.to_string());
    if (!draft) return fail(errors::DraftNotFound{.key = key.to_string()});
    return *std::move(draft);
  });
}

Result<Page<Draft>> Queries::drafts(const ConfigFilter& filter, const PageRequest& page, const Visible& visible) const {
  TRY(const std::string after, decode_cursor(page, kByKey));
  return query([&](Database& db) -> Result<Page<Draft>> {
    Page<Draft> found;
    const auto drafts_from = [&](const std::string& key) {
      return select_columns<kDraftTable, ", content FROM draft WHERE key >= ? ORDER BY key">(db, key);
    };
    KeyRange(filter).walk(after, drafts_from, [&](const Rows& rows) {
      const std::string_view key = rows.view(0);
      if (!is_visible(visible, key)) return true;
      const std::string_view stored = rows.view(decltype(kDraftTable)::kColumns);
      std::optional<std::string> opened;
      if (filter.open && is_sealed(stored)) opened = filter.open(key, 0, stored).value_or("");
      const std::string_view content = opened ? std::string_view(*opened) : stored;
      if (filter.in == ConfigFilter::In::content && !content.contains(filter.text)) return true;
      Draft draft = kDraftTable.read(rows);
      if (opened) {
        draft.size = opened->size();
        draft.md5 = md5_hex(*opened);
      }
      return add_to_page(found, page.limit, kByKey, std::move(draft), [](const Draft& each) { return each.key; });
    });
    return found;
  });
}

}  // namespace cc::state

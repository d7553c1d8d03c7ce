// Lists and searches the published configs.
#include <algorithm>
#include <functional>
#include <map>

#include "documents/formats/format.h"
#include "documents/keys/plain_secrets.h"
#include "store/state/apply/release_rows.h"
#include "store/state/queries/key_range.h"
#include "store/state/queries/page.h"
#include "store/state/queries/queries_impl.h"
#include "store/state/sqlite/errors.h"

namespace cc::state {
namespace {

using In = ConfigFilter::In;

// Searches contents for one page of a list.
class ContentSearch {
 public:
  explicit ContentSearch(const ConfigFilter& filter)
      : filter_(filter), search_(filter.text, filter.in == In::content) {}

  // For a config whose content is not searched.
  bool find_by_name(std::string_view key) const {
    return filter_.text.empty() || (filter_.in == In::all && search_.is_in(key));
  }

  // Returns whether the config matches, and the matching lines. `content` must pass check_format().
  bool find(std::string_view key, Format format, std::string_view content, std::vector<TextMatch>& matches) {
    cost_ += kCostOfConfig + content.size() / kSearchedForOneParsed;
    if (filter_.in == In::passwords) {
      cost_ += parsing_cost(format, content, kCostOfPage);
      matches = plain_secrets_in(format, content);
      return !matches.empty();
    }
    if (filter_.text.empty() || !search_.may_match(content)) return find_by_name(key);
    if (filter_.in != In::keys) matches = search_.lines(content);
    const bool needs_keys = filter_.in != In::content && (matches.empty() || search_.spans_lines());
    const bool needs_values = filter_.in == In::all && search_.is_assignment();
    if (needs_keys || needs_values) cost_ += parsing_cost(format, content, kCostOfPage);
    if (!matches.empty()) add_keys_of_lines(matches, format, content);
    if (needs_keys) add_matches(matches, search_.keys(format, content));
    if (needs_values) add_matches(matches, search_.assignments(format, content));
    return !matches.empty() || find_by_name(key);
  }

  // A page takes about a second at most. Then it ends early, and the caller asks for the next.
  bool must_end_page() const { return cost_ >= kCostOfPage; }

 private:
  // In parsed bytes. Not in time, so that the pages do not depend on the load of the node.
  static constexpr std::size_t kCostOfPage = 1u << 20, kCostOfConfig = 50, kSearchedForOneParsed = 32;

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
  std::size_t may_read_ = 1u << 20, cost_ = 0;
};

// Key and id of the releases from `first` to `last` that are published. `only_secret`: and secret.
Rows published_between(Database& db, std::uint64_t first, std::uint64_t last, bool only_secret) {
  return db.query(
      "SELECT c.key, r.id FROM release r CROSS JOIN config c ON c.number = r.config "
      "WHERE r.id BETWEEN ? AND ? AND r.secret >= ? AND c.release = r.id AND c.deleted = 0",
      first, last, only_secret);
}

// The releases of the secret configs whose contents may be searched: all, or one more than the limit.
std::vector<std::uint64_t> find_searchable_secrets(Database& db, const IndexReader& index, const ConfigFilter& filter) {
  Scopes scopes;
  for (const auto& [environment, application] : filter.secret_scopes) {
    if (filter.environment.empty() || environment.empty() || environment == filter.environment)
      scopes.emplace(environment.empty() ? filter.environment : environment, application);
  }
  std::vector<std::uint64_t> found;
  const auto add = [&](std::uint64_t first, std::uint64_t last) {
    Rows rows = published_between(db, first, last, true);
    while (found.size() <= ConfigFilter::kMaxSearchedSecrets && rows.next()) {
      const KeyParts key = parts_of(rows.view(0));
      if (is_in_scopes(scopes, key.environment, key.application) && KeyRange(filter).contains(rows.view(0)))
        found.push_back(rows.number(1));
    }
    return found.size() <= ConfigFilter::kMaxSearchedSecrets;
  };
  if (!scopes.empty()) index.find({.list = IndexedList::releases, .query = query_of_secrets(scopes)}, add);
  return found;
}

// "" if the index cannot help. The configs of one application are a range of keys, and the index lacks their secrets.
std::string query_of_search(const ConfigFilter& filter) {
  if (!filter.application.empty()) return "";
  const bool has_text = filter.in != In::passwords;
  return query_of_configs(filter.scopes, TextSearch(has_text ? filter.text : "").required_parts());
}

// Calls `each` for the published configs after the key `after` that can match, in order of key, until it returns false.
// `found`: releases that are candidates in any case.
void walk_candidates(Database& db, const IndexReader& index, const ConfigFilter& filter, const std::string& after,
                     std::vector<std::uint64_t> found,
                     const std::function<bool(std::string_view key, std::uint64_t release)>& each) {
  // So many are looked up and sorted. Among more, a walk through the keys fills a page sooner.
  constexpr std::uint64_t kFewCandidates = 2000;
  std::uint64_t indexed_until = 0;
  if (const std::string query = query_of_search(filter); !query.empty()) {
    indexed_until = index.indexed_until(IndexedList::releases);
    index.find({.list = IndexedList::releases, .query = query, .before = indexed_until + 1},
               [&](std::uint64_t release, std::uint64_t) { return found.push_back(release), true; });
  }
  std::ranges::sort(found, std::greater());
  const KeyRange range(filter);
  if (indexed_until == 0 || found.size() + db.number("SELECT max(id) FROM release") > indexed_until + kFewCandidates) {
    const auto keys_from = [&](const std::string& key) {
      return db.query("SELECT key, release FROM config WHERE key >= ? AND deleted = 0 ORDER BY key", key);
    };
    range.walk(after, keys_from, [&](const Rows& rows) {
      const std::uint64_t release = rows.number(1);
      const bool is_candidate = release > indexed_until || std::ranges::binary_search(found, release, std::greater());
      return !is_candidate || each(rows.view(0), release);
    });
    return;
  }
  std::map<std::string, std::uint64_t> candidates;
  const auto add_published = [&](std::uint64_t first, std::uint64_t last) {
    Rows rows = published_between(db, first, last, false);
    while (rows.next()) {
      if (rows.view(0) > after && range.contains(rows.view(0))) candidates.emplace(rows.text(0), rows.number(1));
    }
  };
  add_published(indexed_until + 1, IndexReader::kNoEnd);
  for (const std::uint64_t release : found)
    add_published(release, release);
  for (const auto& [key, release] : candidates) {
    if (!each(key, release)) return;
  }
}

// Nothing if the config does not match.
std::optional<FoundConfig> search_config(Database& db, const ConfigFilter& filter, ContentSearch& search,
                                         std::string_view key, std::uint64_t release, bool opens_secrets) {
  const bool reads_content = filter.in != In::names;
  Rows row = reads_content ? select_releases<" FROM release WHERE id = ?">(db, release)
                           : select_rows<kReleaseTable, "WHERE id = ?">(db, release);
  if (!row.next()) return std::nullopt;
  FoundConfig config{kReleaseTable.read(row)};
  config.key_text = key;
  if (config.secret && (filter.without_secrets || filter.in == In::passwords)) return std::nullopt;
  if (!reads_content) return config;
  const ReleasePtr stored = config.secret && !opens_secrets ? nullptr : read_release(db, row, key);
  std::optional<std::string> opened;
  const std::string* content = stored ? &stored->content.unguarded() : nullptr;
  if (stored && config.secret && filter.open) {
    opened = filter.open(key, config.version, *content);
    content = opened ? &*opened : nullptr;
  }
  if (content != nullptr ? !search.find(key, config.format, *content, config.matches) : !search.find_by_name(key))
    return std::nullopt;
  if (config.secret) {
    for (TextMatch& match : config.matches)
      match.text.clear();
  }
  return config;
}

}  // namespace

Result<Page<FoundConfig>> Queries::configs(const ConfigFilter& filter, const PageRequest& page,
                                           const Visible& visible) const {
  TRY(const std::string after, decode_cursor(page, kByKey));
  return query_indexed([&](Database& db, const IndexReader& index) -> Result<Page<FoundConfig>> {
    Page<FoundConfig> found;
    ContentSearch search(filter);
    std::string last;  // the last key that was searched
    bool is_late = false;
    const bool searches_text = !filter.text.empty() && filter.in != In::names && filter.in != In::passwords;
    std::vector<std::uint64_t> secrets;
    if (searches_text && filter.application.empty()) secrets = find_searchable_secrets(db, index, filter);
    const bool skips_secrets = secrets.size() > ConfigFilter::kMaxSearchedSecrets;
    if (skips_secrets) secrets.clear();
    walk_candidates(db, index, filter, after, std::move(secrets), [&](std::string_view key, std::uint64_t release) {
      if (!is_visible(visible, key)) return true;
      if (search.must_end_page()) {
        if (found.remaining++ == 0) found.next = make_cursor(kByKey, last);
        return true;
      }
      // SQLite looks at the deadline only every few dozen rows, and parsing one can take long.
      is_late = filter.in != In::names && until_.passed();
      if (is_late) return false;
      last = key;
      auto config = search_config(db, filter, search, key, release, searches_text && !skips_secrets);
      return !config || add_to_page(found, page.limit, kByKey, *std::move(config),
                                    [](const FoundConfig& each) { return each.key_text; });
    });
    if (is_late) return fail(errors::QueryTooSlow{});
    found.skips_secrets = skips_secrets && found.next.empty() && !filter.without_secrets;
    return found;
  });
}

}  // namespace cc::state

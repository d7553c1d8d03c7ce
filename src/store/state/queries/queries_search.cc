// Lists and searches the published configs.
#include <algorithm>
#include <functional>
#include <map>

#include "documents/formats/format.h"
#include "documents/search/plaintext_secrets.h"
#include "store/state/queries/address_scanner.h"
#include "store/state/queries/page.h"
#include "store/state/queries/queries_impl.h"
#include "store/state/sqlite/errors.h"
#include "store/state/tables/release_rows.h"

namespace cc::state {
namespace {

using SearchTarget = ConfigFilter::SearchTarget;

// Searches contents for one page of a list.
class ContentSearch {
 public:
  explicit ContentSearch(const ConfigFilter& filter)
      : filter_(filter), search_(filter.search_text, filter.search_target == SearchTarget::content) {}

  // For a config whose content is not searched.
  bool matches_name(std::string_view address) const {
    return filter_.search_text.empty() || (filter_.search_target == SearchTarget::all && search_.matches(address));
  }

  // Returns whether the config matches, and the matching lines.
  bool match(std::string_view address, ConfigFormat format, std::string_view content, std::vector<TextMatch>& matches) {
    cost_ += kCostPerConfig + content.size() / kParseToScanCostRatio;
    if (filter_.search_target == SearchTarget::plaintext_passwords) {
      cost_ += estimate_parse_cost(format, content, kPageBudget);
      matches = find_plaintext_secrets(format, content);
      return !matches.empty();
    }
    if (filter_.search_text.empty()) return true;
    const bool unescapes = filter_.search_target != SearchTarget::content && might_have_escapes(format, content);
    const std::string unescaped = unescapes ? unescaped_strings(format, content) : "";
    if (unescapes) cost_ += content.size();
    if (!search_.might_match(content, unescaped)) return matches_name(address);
    const bool is_escaped = filter_.search_target == SearchTarget::all && search_.matches(unescaped);
    if (filter_.search_target != SearchTarget::keys) matches = search_.find_lines(content);
    const bool needs_keys =
        filter_.search_target != SearchTarget::content && (matches.empty() || is_escaped || search_.can_span_lines());
    const bool needs_values = filter_.search_target == SearchTarget::all && search_.is_key_value_query();
    if (needs_keys || needs_values) cost_ += estimate_parse_cost(format, content, kPageBudget);
    if (!matches.empty()) annotate_keys(matches, format, content);
    if (needs_keys) add_matches(matches, search_.find_keys(format, content, is_escaped));
    if (needs_values) add_matches(matches, search_.find_key_value_pairs(format, content));
    return !matches.empty() || matches_name(address);
  }

  // A page takes about a second at most. Then it ends early, and the caller asks for the next.
  bool is_budget_exhausted() const { return cost_ >= kPageBudget; }

 private:
  // Costs are in parsed bytes rather than time, so that page boundaries do not depend on the node's load.
  static constexpr std::size_t kPageBudget = 1u << 20, kCostPerConfig = 50, kParseToScanCostRatio = 32;

  // Keeps the order of the lines, and one match for each.
  static void add_matches(std::vector<TextMatch>& matches, std::vector<TextMatch> extra) {
    for (TextMatch& match : extra) {
      const auto it = std::ranges::lower_bound(matches, match.line, {}, &TextMatch::line);
      if (it == matches.end() || it->line != match.line) matches.insert(it, std::move(match));
    }
    matches.resize(std::min(matches.size(), TextSearch::kMaxMatches));
  }

  // Optional information: only for contents that can be parsed quickly.
  void annotate_keys(std::vector<TextMatch>& matches, ConfigFormat format, std::string_view content) {
    const std::uint64_t cost = estimate_parse_cost(format, content, annotation_budget_);
    if (cost > annotation_budget_) return;
    annotation_budget_ -= cost;
    annotate_with_keys(matches, format, content);
  }

  const ConfigFilter& filter_;
  TextSearch search_;
  std::size_t annotation_budget_ = 1u << 20, cost_ = 0;
};

// Selects the address and ID of the currently published releases with IDs from `first` to `last`.
RowCursor select_published_range(Database& db, std::uint64_t first, std::uint64_t last, bool only_secret) {
  return db.query(
      "SELECT c.key, r.id FROM release r CROSS JOIN config c ON c.number = r.config "
      "WHERE r.id BETWEEN ? AND ? AND r.secret >= ? AND c.release = r.id AND c.deleted = 0",
      first, last, only_secret);
}

// The releases of the secret configs whose contents may be searched: all, or one more than the limit.
std::vector<std::uint64_t> find_searchable_secrets(Database& db, const SearchIndexReader& index,
                                                   const ConfigFilter& filter) {
  ScopeSet scopes;
  for (const auto& [environment, application] : filter.decryptable_scopes) {
    if (filter.environment.empty() || environment.empty() || environment == filter.environment)
      scopes.emplace(environment.empty() ? filter.environment : environment, application);
  }
  std::vector<std::uint64_t> found;
  const auto add = [&](std::uint64_t first, std::uint64_t last) {
    RowCursor rows = select_published_range(db, first, last, true);
    while (found.size() <= ConfigFilter::kMaxSearchedSecrets && rows.next()) {
      const ConfigAddressParts address = split_config_address(rows.get_string_view(0));
      if (is_in_scopes(scopes, address.environment, address.application) &&
          AddressScanner(filter).matches_filter(rows.get_string_view(0)))
        found.push_back(rows.get_uint(1));
    }
    return found.size() <= ConfigFilter::kMaxSearchedSecrets;
  };
  if (!scopes.empty())
    index.for_each_candidate_range({.table = IndexedTable::releases, .query = build_secret_config_index_query(scopes)},
                                   add);
  return found;
}

// Returns an empty query if the index cannot help. One application's configs are an address range anyway, and their
// secret contents are not indexed.
IndexQuery build_search_query(const ConfigFilter& filter) {
  if (!filter.application.empty()) return {};
  const bool has_text = filter.search_target != SearchTarget::plaintext_passwords;
  return build_config_index_query(filter.visible_scopes,
                                  TextSearch(has_text ? filter.search_text : "").required_substrings());
}

// Calls `visitor` in address order for the published configs after `after` that may match, until it returns false. The
// releases in `found` are always candidates.
void for_each_candidate(Database& db, const SearchIndexReader& index, const ConfigFilter& filter,
                        const std::string& after, std::vector<std::uint64_t> found,
                        const std::function<bool(std::string_view address, std::uint64_t release)>& visitor) {
  // Up to this many candidates are looked up and sorted. With more, scanning the addresses fills a page sooner.
  constexpr std::uint64_t kMaxSortedCandidates = 2000;
  std::uint64_t last_indexed = 0;
  if (const IndexQuery query = build_search_query(filter); !query.empty()) {
    last_indexed = index.last_indexed_id(IndexedTable::releases);
    index.for_each_candidate_range(
        {.table = IndexedTable::releases, .query = query, .before_id = last_indexed + 1},
        [&](std::uint64_t release, std::uint64_t) { return found.push_back(release), true; });
  }
  std::ranges::sort(found, std::greater());
  const AddressScanner range(filter);
  if (last_indexed == 0 ||
      found.size() + db.query_uint("SELECT max(id) FROM release") > last_indexed + kMaxSortedCandidates) {
    const auto seek = [&](const std::string& address) {
      return db.query("SELECT key, release FROM config WHERE key >= ? AND deleted = 0 ORDER BY key", address);
    };
    range.scan(after, seek, [&](const RowCursor& rows) {
      const std::uint64_t release = rows.get_uint(1);
      const bool is_candidate = release > last_indexed || std::ranges::binary_search(found, release, std::greater());
      return !is_candidate || visitor(rows.get_string_view(0), release);
    });
    return;
  }
  std::map<std::string, std::uint64_t> candidates;
  const auto add_published = [&](std::uint64_t first, std::uint64_t last) {
    RowCursor rows = select_published_range(db, first, last, false);
    while (rows.next()) {
      if (rows.get_string_view(0) > after && range.matches_filter(rows.get_string_view(0)))
        candidates.emplace(rows.get_string(0), rows.get_uint(1));
    }
  };
  add_published(last_indexed + 1, SearchIndexReader::kMaxEntryId);
  for (const std::uint64_t release : found)
    add_published(release, release);
  for (const auto& [address, release] : candidates) {
    if (!visitor(address, release)) return;
  }
}

// Returns nullopt if the config does not match.
std::optional<ConfigSearchResult> search_config(Database& db, const ConfigFilter& filter, ContentSearch& search,
                                                std::string_view address, std::uint64_t release, bool decrypt_secrets) {
  const bool reads_content = filter.search_target != SearchTarget::names;
  RowCursor row = reads_content ? select_releases<" FROM release WHERE id = ?">(db, release)
                                : select_rows<kReleaseTable, "WHERE id = ?">(db, release);
  if (!row.next()) return std::nullopt;
  ConfigSearchResult config{kReleaseTable.read(row)};
  config.address_text = address;
  if (config.is_secret && (filter.exclude_secrets || filter.search_target == SearchTarget::plaintext_passwords))
    return std::nullopt;
  if (!reads_content) return config;
  const ReleasePtr stored = config.is_secret && !decrypt_secrets ? nullptr : read_release_or_mark(db, row, address);
  std::optional<std::string> decrypted;
  const std::string* content = stored && !stored->load_error ? &stored->content.unchecked_bytes() : nullptr;
  if (content != nullptr && config.is_secret && filter.decrypt_content) {
    decrypted = filter.decrypt_content(address, config.number, *content);
    content = decrypted ? &*decrypted : nullptr;
  }
  if (content != nullptr ? !search.match(address, config.format, *content, config.matches)
                         : !search.matches_name(address))
    return std::nullopt;
  if (config.is_secret) {
    for (TextMatch& match : config.matches)
      match = {.line = match.line, .text = {}, .key = std::move(match.key)};
  }
  return config;
}

}  // namespace

Result<Page<ConfigSearchResult>> Queries::list_configs(const ConfigFilter& filter, const PageRequest& page,
                                                       const VisibilityFilter& visibility_filter) const {
  TRY(const std::string after, decode_cursor(page, kAddressPageCursorTag));
  return query_indexed([&](Database& db, const SearchIndexReader& index) -> Result<Page<ConfigSearchResult>> {
    Page<ConfigSearchResult> found;
    ContentSearch search(filter);
    std::string last;  // the last address searched
    bool timed_out = false;
    const bool searches_text = !filter.search_text.empty() && filter.search_target != SearchTarget::names &&
                               filter.search_target != SearchTarget::plaintext_passwords;
    std::vector<std::uint64_t> secrets;
    if (searches_text && filter.application.empty()) secrets = find_searchable_secrets(db, index, filter);
    const bool skips_secrets = secrets.size() > ConfigFilter::kMaxSearchedSecrets;
    if (skips_secrets) secrets.clear();
    for_each_candidate(
        db, index, filter, after, std::move(secrets), [&](std::string_view address, std::uint64_t release) {
          if (!is_visible(visibility_filter, address)) return true;
          if (search.is_budget_exhausted()) {
            if (found.unscanned_count++ == 0) found.next_cursor = encode_cursor(kAddressPageCursorTag, last);
            return true;
          }
          // SQLite looks at the deadline only every few dozen rows, and parsing one can take long.
          timed_out = filter.search_target != SearchTarget::names && deadline_.is_expired();
          if (timed_out) return false;
          last = address;
          auto config = search_config(db, filter, search, address, release, searches_text && !skips_secrets);
          return !config || try_add_to_page(found, page.limit, kAddressPageCursorTag, *std::move(config),
                                            [](const ConfigSearchResult& entry) { return entry.address_text; });
        });
    if (timed_out) return fail(errors::QueryTooSlow{});
    found.secrets_skipped = skips_secrets && found.next_cursor.empty() && !filter.exclude_secrets;
    return found;
  });
}

}  // namespace cc::state

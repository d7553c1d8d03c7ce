// A search finds any part of a word. So the terms of a word are its suffixes, cut to six bytes: each part of the word
// begins one of them. FTS5's own trigrams are not selective enough without positions ("99999" is only "999"), and
// three times as large as the texts with them.
#include "store/state/index/terms.h"

#include <algorithm>
#include <cstring>
#include <vector>

#include <boost/unordered/unordered_flat_set.hpp>
#include <fmt/format.h>
#include <fmt/ranges.h>

#include "base/crypto/crypto.h"
#include "base/text/text.h"

namespace cc::state {
namespace {

constexpr std::size_t kMinTermBytes = 3, kMaxTermBytes = 6;
// Longer words, such as certificates, get only the shortest terms: nearly each longer one would be new to the index.
constexpr std::size_t kMaxWordBytes = 40;
// A config with more terms is a candidate of each search.
constexpr std::size_t kMaxTermsPerConfig = 60'000;
constexpr std::size_t kMaxQueryWords = 6, kMaxQueryScopes = 2000;

// The other terms begin with a byte that UTF-8 does not have, then a letter for their kind.
enum class TermKind : char {
  long_word = 'l',
  too_many_terms = 'm',
  secret = 's',
  config_scope = 'p',
  change_scope = 'q',
  author = 'w',
  actor = 'a',
  action = 'b',
  outcome = 'o',
  target = 't',
  emergency = 'e',
  config_change = 'c',
  team_change = 'g',
};

std::string make_term(TermKind kind, std::string_view value = {}) {
  return fmt::format("{}{}{:08x}", '\xff', std::to_underlying(kind), crc32(value));
}

std::string make_scope_term(TermKind kind, std::string_view environment, std::string_view application) {
  return make_term(kind, fmt::format("{}/{}", environment, application));
}

std::string build_scope_terms(TermKind kind, std::string_view environment, std::string_view application) {
  return fmt::format("{} {} {}", make_scope_term(kind, environment, ""), make_scope_term(kind, "", application),
                     make_scope_term(kind, environment, application));
}

std::string join_with_and(std::vector<std::string> queries) {
  std::erase(queries, "");
  return queries.empty() ? "" : fmt::format("({})", fmt::join(queries, " AND "));
}

std::string build_scope_query(TermKind kind, const ScopeSet& scopes) {
  if (scopes.contains({"", ""}) || scopes.size() > kMaxQueryScopes) return "";
  std::vector<std::string> terms{make_term(kind)};  // no entry has it, and the list must not be empty
  for (const auto& [environment, application] : scopes)
    terms.push_back(make_scope_term(kind, environment, application));
  return fmt::format("({})", fmt::join(terms, " OR "));
}

// Must match the table's tokenizer. A name such as order-service is one word, because its parts occur in most configs.
constexpr bool is_word_byte(char c) {
  return static_cast<unsigned char>(c) >= 0x80 || c == '-' || c == '_' || (c >= '0' && c <= '9') ||
         (to_ascii_lower(c) >= 'a' && to_ascii_lower(c) <= 'z');
}

constexpr bool is_utf8_start(char c) {
  return (static_cast<unsigned char>(c) & 0xC0) != 0x80;
}

// Calls `visitor` for the words that are long enough for a term, in lower case, until it returns false.
void for_each_indexed_word(std::string_view text, const auto& visitor) {
  std::string word;
  for (std::size_t offset = 0; offset <= text.size(); ++offset) {
    if (offset < text.size() && is_word_byte(text[offset])) {
      word += to_ascii_lower(text[offset]);
      continue;
    }
    if (word.size() >= kMinTermBytes && !visitor(std::string_view(word))) return;
    word.clear();
  }
}

// Returns the first, middle and last n-gram of `size` bytes that start at a UTF-8 character boundary.
std::vector<std::string> sample_ngrams(std::string_view word, std::size_t size) {
  std::vector<std::string> ngrams;
  for (std::size_t offset = 0; offset + size <= word.size(); ++offset) {
    if (is_utf8_start(word[offset])) ngrams.push_back(fmt::format("\"{}\"", word.substr(offset, size)));
  }
  if (ngrams.size() <= 3) return ngrams;
  return {ngrams.front(), ngrams[ngrams.size() / 2], ngrams.back()};
}

std::string build_word_query(std::string_view word) {
  while (!word.empty() && !is_utf8_start(word.front()))
    word.remove_prefix(1);
  if (word.size() < kMinTermBytes) return "";
  const std::string in_short_word =
      word.size() < kMaxTermBytes ? fmt::format("\"{}\"*", word) : join_with_and(sample_ngrams(word, kMaxTermBytes));
  return fmt::format("({} OR ({} AND {}))", in_short_word, make_term(TermKind::long_word),
                     join_with_and(sample_ngrams(word, kMinTermBytes)));
}

// The beginnings of a target that a filter can select exactly: "prod/", "prod/shop/" and "prod/shop/default/".
std::vector<std::string_view> target_prefixes(std::string_view target) {
  std::vector<std::string_view> prefixes;
  for (std::size_t slash = target.find('/'); slash != std::string_view::npos && prefixes.size() < 3;
       slash = target.find('/', slash + 1))
    prefixes.push_back(target.substr(0, slash + 1));
  return prefixes;
}

}  // namespace

std::string build_config_index_terms(std::string_view address, std::optional<std::string_view> content) {
  const ConfigAddressParts parts = split_config_address(address);
  const std::string scope_terms = build_scope_terms(TermKind::config_scope, parts.environment, parts.application);
  std::string terms = scope_terms;
  boost::unordered_flat_set<std::uint64_t> known;
  bool has_long_word = false;
  const auto add_word = [&](std::string_view word) {
    const bool is_long = word.size() > kMaxWordBytes;
    has_long_word = has_long_word || is_long;
    for (std::size_t offset = 0; offset + kMinTermBytes <= word.size(); ++offset) {
      if (!is_utf8_start(word[offset])) continue;
      const std::string_view term = word.substr(offset, is_long ? kMinTermBytes : kMaxTermBytes);
      std::uint64_t packed = 0;
      std::memcpy(&packed, term.data(), term.size());
      if (known.insert(packed).second) terms.append(1, ' ').append(term);
    }
    return known.size() <= kMaxTermsPerConfig;
  };
  for_each_indexed_word(address, add_word);
  if (!content) terms.append(1, ' ').append(make_term(TermKind::secret));
  if (content) for_each_indexed_word(*content, add_word);
  if (known.size() > kMaxTermsPerConfig) return fmt::format("{} {}", scope_terms, make_term(TermKind::too_many_terms));
  if (has_long_word) terms.append(1, ' ').append(make_term(TermKind::long_word));
  return terms;
}

std::string build_secret_config_index_query(const ScopeSet& scopes) {
  return join_with_and({build_scope_query(TermKind::config_scope, scopes), make_term(TermKind::secret)});
}

std::string build_config_index_query(const ScopeSet& scopes, std::span<const std::string> search_texts) {
  std::vector<std::string> words;
  for (const std::string& text : search_texts) {
    for_each_indexed_word(text, [&](std::string_view word) {
      words.push_back(build_word_query(word));
      return words.size() < kMaxQueryWords;
    });
    if (words.size() >= kMaxQueryWords) break;
  }
  std::string word_query = join_with_and(std::move(words));
  if (!word_query.empty()) word_query = fmt::format("({} OR {})", word_query, make_term(TermKind::too_many_terms));
  return join_with_and({build_scope_query(TermKind::config_scope, scopes), std::move(word_query)});
}

std::string build_audit_index_terms(const AuditRecord& record) {
  std::vector<std::string> terms{make_term(TermKind::actor, record.actor), make_term(TermKind::action, record.action),
                                 make_term(TermKind::outcome, record.outcome)};
  const std::string target = record.target + '/';
  for (const std::string_view prefix : target_prefixes(target))
    terms.push_back(make_term(TermKind::target, prefix));
  if (is_emergency_change(record)) terms.push_back(make_term(TermKind::emergency));
  if (is_config_change(record)) terms.push_back(make_term(TermKind::config_change));
  if (is_team_change(record)) terms.push_back(make_term(TermKind::team_change));
  return fmt::format("{}", fmt::join(terms, " "));
}

std::string build_audit_index_query(const AuditFilter& filter) {
  const auto if_present = [](TermKind kind, std::string_view value) {
    return value.empty() ? "" : make_term(kind, value);
  };
  const auto if_set = [](TermKind kind, bool is_set) { return is_set ? make_term(kind) : ""; };
  const std::string changes = filter.change_target_prefix();
  const std::string target_prefix = changes.empty() ? filter.target_prefix() : changes;
  const std::vector<std::string_view> prefixes = target_prefixes(target_prefix);
  return join_with_and({if_present(TermKind::actor, filter.actor), if_present(TermKind::action, filter.action),
                        if_present(TermKind::outcome, filter.outcome),
                        if_present(TermKind::target, prefixes.empty() ? "" : prefixes.back()),
                        if_set(TermKind::emergency, filter.emergencies_only),
                        if_set(TermKind::config_change, filter.config_changes_only),
                        if_set(TermKind::team_change, filter.team_changes_only)});
}

std::string build_change_index_terms(std::string_view environment, std::string_view application,
                                     std::string_view author) {
  return fmt::format("{} {}", build_scope_terms(TermKind::change_scope, environment, application),
                     make_term(TermKind::author, author));
}

std::string build_change_index_query(const ScopeSet& scopes, std::string_view author) {
  return join_with_and(
      {build_scope_query(TermKind::change_scope, scopes), author.empty() ? "" : make_term(TermKind::author, author)});
}

}  // namespace cc::state

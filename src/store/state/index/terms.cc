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

constexpr std::size_t kShortestTerm = 3, kLongestTerm = 6;
// Longer words, such as certificates, get only the shortest terms: nearly each longer one would be new to the index.
constexpr std::size_t kLongestWord = 40;
// A config with more terms is a candidate of each search.
constexpr std::size_t kMaxTermsOfConfig = 60'000;
constexpr std::size_t kMaxWordsOfQuery = 6, kMaxScopesOfQuery = 2000;

// The other terms begin with a byte that UTF-8 does not have, then a letter for their kind.
enum class TermKind : char {
  long_word = 'l',
  too_many_terms = 'm',
  secret = 's',
  scope_of_config = 'p',
  scope_of_change = 'q',
  author = 'w',
  actor = 'a',
  action = 'b',
  outcome = 'o',
  target = 't',
  emergency = 'e',
  config_change = 'c',
  team_change = 'g',
};

std::string term_of(TermKind kind, std::string_view value = {}) {
  return fmt::format("{}{}{:08x}", '\xff', std::to_underlying(kind), crc32(value));
}

std::string term_of_scope(TermKind kind, std::string_view environment, std::string_view application) {
  return term_of(kind, fmt::format("{}/{}", environment, application));
}

std::string terms_of_place(TermKind kind, std::string_view environment, std::string_view application) {
  return fmt::format("{} {} {}", term_of_scope(kind, environment, ""), term_of_scope(kind, "", application),
                     term_of_scope(kind, environment, application));
}

std::string all_queries(std::vector<std::string> queries) {
  std::erase(queries, "");
  return queries.empty() ? "" : fmt::format("({})", fmt::join(queries, " AND "));
}

std::string query_of_scopes(TermKind kind, const Scopes& scopes) {
  if (scopes.contains({"", ""}) || scopes.size() > kMaxScopesOfQuery) return "";
  std::vector<std::string> terms{term_of(kind)};  // no entry has it, and the list must not be empty
  for (const auto& [environment, application] : scopes)
    terms.push_back(term_of_scope(kind, environment, application));
  return fmt::format("({})", fmt::join(terms, " OR "));
}

// As for the tokenizer of the table. A name such as order-service is one word: its parts are in most configs.
constexpr bool is_word_byte(char c) {
  return static_cast<unsigned char>(c) >= 0x80 || c == '-' || c == '_' || (c >= '0' && c <= '9') ||
         (lower(c) >= 'a' && lower(c) <= 'z');
}

constexpr bool begins_character(char c) {
  return (static_cast<unsigned char>(c) & 0xC0) != 0x80;
}

// Calls `each` for the words that are long enough for a term, in lower case, until it returns false.
void each_indexed_word(std::string_view text, const auto& each) {
  std::string word;
  for (std::size_t at = 0; at <= text.size(); ++at) {
    if (at < text.size() && is_word_byte(text[at])) {
      word += lower(text[at]);
      continue;
    }
    if (word.size() >= kShortestTerm && !each(std::string_view(word))) return;
    word.clear();
  }
}

// Terms for the first, a middle and the last piece of this size that begin with a character.
std::vector<std::string> pieces_of_word(std::string_view word, std::size_t size) {
  std::vector<std::string> pieces;
  for (std::size_t at = 0; at + size <= word.size(); ++at) {
    if (begins_character(word[at])) pieces.push_back(fmt::format("\"{}\"", word.substr(at, size)));
  }
  if (pieces.size() <= 3) return pieces;
  return {pieces.front(), pieces[pieces.size() / 2], pieces.back()};
}

std::string query_of_word(std::string_view word) {
  while (!word.empty() && !begins_character(word.front()))
    word.remove_prefix(1);
  if (word.size() < kShortestTerm) return "";
  const std::string in_short_word =
      word.size() < kLongestTerm ? fmt::format("\"{}\"*", word) : all_queries(pieces_of_word(word, kLongestTerm));
  return fmt::format("({} OR ({} AND {}))", in_short_word, term_of(TermKind::long_word),
                     all_queries(pieces_of_word(word, kShortestTerm)));
}

// The beginnings of a target that a filter can select exactly: "prod/", "prod/shop/" and "prod/shop/default/".
std::vector<std::string_view> folders_of_target(std::string_view target) {
  std::vector<std::string_view> folders;
  for (std::size_t slash = target.find('/'); slash != std::string_view::npos && folders.size() < 3;
       slash = target.find('/', slash + 1))
    folders.push_back(target.substr(0, slash + 1));
  return folders;
}

}  // namespace

std::string terms_of_config(std::string_view key, std::optional<std::string_view> content) {
  const KeyParts place = parts_of(key);
  const std::string of_place = terms_of_place(TermKind::scope_of_config, place.environment, place.application);
  std::string terms = of_place;
  boost::unordered_flat_set<std::uint64_t> known;
  bool has_long_word = false;
  const auto add_word = [&](std::string_view word) {
    const bool is_long = word.size() > kLongestWord;
    has_long_word = has_long_word || is_long;
    for (std::size_t at = 0; at + kShortestTerm <= word.size(); ++at) {
      if (!begins_character(word[at])) continue;
      const std::string_view term = word.substr(at, is_long ? kShortestTerm : kLongestTerm);
      std::uint64_t packed = 0;
      std::memcpy(&packed, term.data(), term.size());
      if (known.insert(packed).second) terms.append(1, ' ').append(term);
    }
    return known.size() <= kMaxTermsOfConfig;
  };
  each_indexed_word(key, add_word);
  if (!content) terms.append(1, ' ').append(term_of(TermKind::secret));
  if (content) each_indexed_word(*content, add_word);
  if (known.size() > kMaxTermsOfConfig) return fmt::format("{} {}", of_place, term_of(TermKind::too_many_terms));
  if (has_long_word) terms.append(1, ' ').append(term_of(TermKind::long_word));
  return terms;
}

std::string query_of_secrets(const Scopes& scopes) {
  return all_queries({query_of_scopes(TermKind::scope_of_config, scopes), term_of(TermKind::secret)});
}

std::string query_of_configs(const Scopes& scopes, std::span<const std::string> texts) {
  std::vector<std::string> words;
  for (const std::string& text : texts) {
    each_indexed_word(text, [&](std::string_view word) {
      words.push_back(query_of_word(word));
      return words.size() < kMaxWordsOfQuery;
    });
    if (words.size() >= kMaxWordsOfQuery) break;
  }
  std::string of_words = all_queries(std::move(words));
  if (!of_words.empty()) of_words = fmt::format("({} OR {})", of_words, term_of(TermKind::too_many_terms));
  return all_queries({query_of_scopes(TermKind::scope_of_config, scopes), std::move(of_words)});
}

std::string terms_of_record(const AuditRecord& record) {
  std::vector<std::string> terms{term_of(TermKind::actor, record.actor), term_of(TermKind::action, record.action),
                                 term_of(TermKind::outcome, record.outcome)};
  const std::string target = record.target + '/';
  for (const std::string_view folder : folders_of_target(target))
    terms.push_back(term_of(TermKind::target, folder));
  for (const std::string& application : applications_in_record(record))
    terms.push_back(term_of(TermKind::target, fmt::format("{}/{}/", parts_of(target).environment, application)));
  if (is_of_emergency(record)) terms.push_back(term_of(TermKind::emergency));
  if (is_config_change(record)) terms.push_back(term_of(TermKind::config_change));
  if (is_team_change(record)) terms.push_back(term_of(TermKind::team_change));
  return fmt::format("{}", fmt::join(terms, " "));
}

std::string query_of_records(const AuditFilter& filter) {
  const auto if_given = [](TermKind kind, std::string_view value) { return value.empty() ? "" : term_of(kind, value); };
  const auto if_set = [](TermKind kind, bool is_set) { return is_set ? term_of(kind) : ""; };
  const std::string begins = filter.target_begins();
  const std::vector<std::string_view> folders = folders_of_target(begins);
  return all_queries(
      {if_given(TermKind::actor, filter.actor), if_given(TermKind::action, filter.action),
       if_given(TermKind::outcome, filter.outcome), if_given(TermKind::target, folders.empty() ? "" : folders.back()),
       if_set(TermKind::emergency, filter.emergency), if_set(TermKind::config_change, filter.config_changes),
       if_set(TermKind::team_change, filter.team_changes)});
}

std::string terms_of_change(std::string_view environment, std::string_view application, std::string_view author) {
  return fmt::format("{} {}", terms_of_place(TermKind::scope_of_change, environment, application),
                     term_of(TermKind::author, author));
}

std::string query_of_changes(const Scopes& scopes, std::string_view author) {
  return all_queries(
      {query_of_scopes(TermKind::scope_of_change, scopes), author.empty() ? "" : term_of(TermKind::author, author)});
}

}  // namespace cc::state

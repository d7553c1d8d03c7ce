// A search finds any part of a word. So the terms of a word are its suffixes, cut to six bytes: each part of the word
// begins one of them. Trigrams alone are not selective enough without positions, because "99999" is only "999".
//
// Such a term has a hash of its first three bytes, followed by four bits of each of the next three. The suffixes that
// begin with a given text are thus a range of terms. The terms of attributes are higher than all of these.
#include "store/state/index/terms.h"

#include <algorithm>
#include <bit>
#include <utility>

#include "base/crypto/crypto.h"
#include "base/text/text.h"

namespace cc::state {
namespace {

constexpr std::size_t kMinTermBytes = 3, kMaxTermBytes = 6;
constexpr unsigned kTrigramBits = 20, kBitsPerTailByte = 4;
constexpr Term kFirstAttributeTerm = Term{1} << (kTermBits - 1);
static_assert(kTrigramBits + (kMaxTermBytes - kMinTermBytes) * kBitsPerTailByte == kTermBits - 1);
// A config with more terms is a candidate of each search.
constexpr std::size_t kMaxTermsPerConfig = 200'000;
constexpr std::size_t kMaxWordClauses = 16, kMaxQueryScopes = 2000;

enum class TermKind : unsigned char {
  too_many_terms,
  secret,
  scope,
  actor,
  action,
  outcome,
  target,
  emergency,
  config_change,
  team_change,
  subject,
};

Term make_term(TermKind kind, std::string_view value = {}, std::string_view second_value = {}) {
  return kFirstAttributeTerm |
         (hash64(value) + 3 * hash64(second_value) + std::to_underlying(kind)) % kFirstAttributeTerm;
}

TermRange only_term(Term term) {
  return {term, term};
}

Terms build_scope_terms(std::string_view environment, std::string_view application) {
  return {make_term(TermKind::scope, environment, ""), make_term(TermKind::scope, "", application),
          make_term(TermKind::scope, environment, application)};
}

IndexQuery build_scope_query(const ScopeSet& scopes) {
  if (scopes.contains({"", ""}) || scopes.size() > kMaxQueryScopes) return {};
  TermClause clause;
  for (const auto& [environment, application] : scopes)
    clause.push_back(only_term(make_term(TermKind::scope, environment, application)));
  std::ranges::sort(clause);
  clause.erase(std::ranges::unique(clause).begin(), clause.end());
  return {std::move(clause)};
}

// Maps the bytes of words to lower case, and all others to 0. A name such as order-service is one word, because its
// parts occur in most configs.
constexpr auto kWordBytes = [] {
  std::array<unsigned char, 256> bytes{};
  for (unsigned byte = 0; byte < bytes.size(); ++byte) {
    const char c = to_ascii_lower(static_cast<char>(byte));
    if (byte >= 0x80 || c == '-' || c == '_' || (c >= '0' && c <= '9') || (c >= 'a' && c <= 'z'))
      bytes[byte] = static_cast<unsigned char>(c);
  }
  return bytes;
}();

// Knuth's multiplicative hashing.
constexpr std::uint32_t hash_to_bits(std::uint32_t value, unsigned bits) {
  return value * 0x9E3779B1u >> (32 - bits);
}

// Calls `visitor` with the term and the length of each suffix of a word that is long enough and starts at a UTF-8
// character, from the end of the text, until it returns false.
void for_each_word_suffix(std::string_view text, const auto& visitor) {
  constexpr std::uint64_t kPastEndOfWord = ~std::uint64_t{0};  // It must not look like a digit.
  std::uint64_t bytes = kPastEndOfWord;                        // The first is the least significant.
  std::size_t length = 0;
  for (std::size_t offset = text.size(); offset-- > 0;) {
    const unsigned char byte = kWordBytes[static_cast<unsigned char>(text[offset])];
    bytes = byte == 0 ? kPastEndOfWord : bytes << 8 | byte;
    length = byte == 0 ? 0 : length + 1;
    if (length < kMinTermBytes || (byte & 0xC0) == 0x80) continue;
    Term term = hash_to_bits(bytes & 0xFF'FFFF, kTrigramBits);
    for (std::size_t i = kMinTermBytes; i < kMaxTermBytes; ++i)
      term = term << kBitsPerTailByte | (bytes >> 8 * i) % (1u << kBitsPerTailByte);
    if (!visitor(term, length)) return;
  }
}

// Returns false if the terms have become too many. Drops most repetitions, which is much cheaper than dropping all.
bool add_word_terms(std::string_view text, Terms& terms) {
  const auto bits = static_cast<unsigned>(std::bit_width(std::clamp<std::size_t>(text.size(), 1, 50'000)));
  std::vector<Term> recent(std::size_t{1} << bits, kFirstAttributeTerm);
  std::size_t count = terms.size();
  terms.resize(std::min(count + text.size(), kMaxTermsPerConfig));
  for_each_word_suffix(text, [&](Term term, std::size_t) {
    terms[count] = term;
    count += std::exchange(recent[hash_to_bits(static_cast<std::uint32_t>(term), bits)], term) != term ? 1 : 0;
    return count < kMaxTermsPerConfig;
  });
  terms.resize(count);
  return count < kMaxTermsPerConfig;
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

Terms build_config_index_terms(std::string_view address, std::optional<std::string_view> content) {
  const ConfigAddressParts parts = split_config_address(address);
  Terms terms = build_scope_terms(parts.environment, parts.application);
  if (!content) terms.push_back(make_term(TermKind::secret));
  const std::size_t attribute_count = terms.size();
  if (add_word_terms(address, terms) && add_word_terms(content.value_or(""), terms)) return terms;
  terms.resize(attribute_count);
  terms.push_back(make_term(TermKind::too_many_terms));
  return terms;
}

IndexQuery build_secret_config_index_query(const ScopeSet& scopes) {
  IndexQuery query = build_scope_query(scopes);
  query.push_back({only_term(make_term(TermKind::secret))});
  return query;
}

IndexQuery build_config_index_query(const ScopeSet& scopes, std::span<const std::string> search_texts) {
  std::vector<TermRange> ranges;
  for (const std::string& text : search_texts) {
    const auto first = std::ssize(ranges);
    for_each_word_suffix(text, [&](Term term, std::size_t length) {
      // The word may go on in the content.
      const Term unknown = (Term{1} << (kMaxTermBytes - std::min(length, kMaxTermBytes)) * kBitsPerTailByte) - 1;
      ranges.push_back({term & ~unknown, term | unknown});
      return true;
    });
    // The longest suffixes are the rarest, and a segment is left at the first clause that nothing matches.
    std::reverse(ranges.begin() + first, ranges.end());
  }
  // The scopes come first, so that the work depends on what the caller may read.
  IndexQuery query = build_scope_query(scopes);
  const std::size_t count = std::min(ranges.size(), kMaxWordClauses);
  for (std::size_t i = 0; i < count; ++i)
    query.push_back({ranges[i * ranges.size() / count], only_term(make_term(TermKind::too_many_terms))});
  return query;
}

Terms build_audit_index_terms(const AuditRecord& record) {
  Terms terms{make_term(TermKind::actor, record.actor), make_term(TermKind::action, record.action),
              make_term(TermKind::outcome, record.outcome)};
  const std::string target = record.target + '/';
  for (const std::string_view prefix : target_prefixes(target))
    terms.push_back(make_term(TermKind::target, prefix));
  for (const std::string& name : find_audit_subjects(record).names())
    terms.push_back(make_term(TermKind::subject, name));
  if (is_emergency_change(record)) terms.push_back(make_term(TermKind::emergency));
  if (is_config_change(record)) terms.push_back(make_term(TermKind::config_change));
  if (is_team_change(record)) terms.push_back(make_term(TermKind::team_change));
  return terms;
}

IndexQuery build_audit_index_query(const AuditFilter& filter) {
  IndexQuery query;
  const auto require = [&](TermKind kind, std::string_view value = {}) {
    query.push_back({only_term(make_term(kind, value))});
  };
  const std::string changes = filter.change_target_prefix();
  const std::string target_prefix = changes.empty() ? filter.target_prefix() : changes;
  TermClause targets;
  if (const auto prefixes = target_prefixes(target_prefix); !prefixes.empty())
    targets.push_back(only_term(make_term(TermKind::target, prefixes.back())));
  for (const std::string& name : filter.subjects.names())
    targets.push_back(only_term(make_term(TermKind::subject, name)));
  std::ranges::sort(targets);
  targets.erase(std::ranges::unique(targets).begin(), targets.end());
  if (!targets.empty() && targets.size() <= kMaxQueryScopes) query.push_back(std::move(targets));
  if (filter.emergencies_only) require(TermKind::emergency);
  if (filter.team_changes_only) require(TermKind::team_change);
  if (!filter.actor.empty()) require(TermKind::actor, filter.actor);
  if (!filter.action.empty()) require(TermKind::action, filter.action);
  if (!filter.outcome.empty()) require(TermKind::outcome, filter.outcome);
  if (filter.config_changes_only) require(TermKind::config_change);
  return query;
}

Terms build_change_index_terms(std::string_view environment, std::string_view application, std::string_view author) {
  Terms terms = build_scope_terms(environment, application);
  terms.push_back(make_term(TermKind::actor, author));
  return terms;
}

IndexQuery build_change_index_query(const ScopeSet& scopes, std::string_view author) {
  IndexQuery query = build_scope_query(scopes);
  if (!author.empty()) query.push_back({only_term(make_term(TermKind::actor, author))});
  return query;
}

}  // namespace cc::state

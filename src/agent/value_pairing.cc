#include "agent/value_pairing.h"

#include <algorithm>
#include <cstddef>
#include <optional>
#include <span>
#include <string_view>
#include <utility>
#include <vector>

#include "documents/formats/document.h"
#include "documents/keys/flat_keys.h"
#include "documents/merge/decrypted_values.h"
#include "model/encrypted_content.h"
#include "model/types.h"

namespace cc::agent {
namespace {

// A split is revised only if its token occurs again, so real configs need about one try per token.
constexpr int kMaxSplitTries = 100'000;

struct TextPair {
  std::string_view encrypted, decrypted;
};

// Returns the text before the first token, or all of it.
std::string_view text_before_token(std::string_view text) {
  const std::string_view token = find_encrypted_value(text);
  return token.empty() ? text : std::string_view(text.begin(), token.begin());
}

bool has_several_tokens(const TextPair& pair) {
  return !find_encrypted_value(pair.encrypted, text_before_token(pair.encrypted).size() + 1).empty();
}

class ValueMatcher {
 public:
  // Returns true once `values` explain `pair` and all of `rest`.
  // Each level of the recursion consumes a token or a text, and a config has at most 100 tokens.
  bool match(TextPair pair, std::span<const TextPair> rest) {
    if (pair.encrypted == pair.decrypted) return rest.empty() || match(rest.front(), rest.subspan(1));
    const std::string_view plain = text_before_token(pair.encrypted);
    const std::string_view token = find_encrypted_value(pair.encrypted);
    if (token.empty() || !pair.decrypted.starts_with(plain)) return false;
    const std::string_view encrypted = pair.encrypted.substr(plain.size() + token.size());
    const std::string_view decrypted = pair.decrypted.substr(plain.size());
    // A token in a comment stays as it is.
    if (decrypted.starts_with(token)) return match({encrypted, decrypted.substr(token.size())}, rest);
    if (const auto known = values.find(token); known != values.end())
      return decrypted.starts_with(known->second) && match({encrypted, decrypted.substr(known->second.size())}, rest);
    const std::string_view after = text_before_token(encrypted);
    for (std::size_t length = after.size() == encrypted.size() ? decrypted.rfind(after) : decrypted.find(after);
         length != std::string_view::npos && ++tries_ <= kMaxSplitTries; length = decrypted.find(after, length + 1)) {
      const auto entry = values.emplace(token, decrypted.substr(0, length)).first;
      if (match({encrypted, decrypted.substr(length)}, rest)) return true;
      values.erase(entry);
    }
    return false;
  }

  DecryptedValues values;

 private:
  int tries_ = 0;
};

std::optional<DecryptedValues> match_text_pairs(std::vector<TextPair> pairs) {
  // A token that is alone in its text has only one possible value.
  std::ranges::stable_sort(pairs, {}, has_several_tokens);
  ValueMatcher matcher;
  if (!matcher.match({}, pairs)) return std::nullopt;
  return std::move(matcher.values);
}

// Returns the scalars that differ, or nullopt if the documents differ in their structure.
std::optional<std::vector<TextPair>> list_text_pairs(const Document& encrypted, const Document& decrypted) {
  if (encrypted.roots.size() != decrypted.roots.size()) return std::nullopt;
  std::vector<std::pair<const DocumentNode*, const DocumentNode*>> pending;
  pending.reserve(encrypted.roots.size());
  for (std::size_t i = 0; i < encrypted.roots.size(); ++i)
    pending.emplace_back(encrypted.roots[i], decrypted.roots[i]);
  std::vector<TextPair> pairs;
  while (!pending.empty()) {
    const auto [before, after] = pending.back();
    pending.pop_back();
    if (before->alias_target != nullptr) continue;
    if (before->children.size() != after->children.size()) return std::nullopt;
    if (!before->is_collection() && before->text != after->text) pairs.push_back({before->text, after->text});
    for (std::size_t i = 0; i < before->children.size(); ++i)
      pending.emplace_back(before->children[i].value, after->children[i].value);
  }
  return pairs;
}

}  // namespace

std::optional<DecryptedValues> pair_decrypted_values(ConfigFormat format, std::string_view encrypted_content,
                                                     std::string_view decrypted_content) {
  if (!can_flatten(format)) return match_text_pairs({{.encrypted = encrypted_content, .decrypted = decrypted_content}});
  const auto encrypted = parse_document(format, encrypted_content);
  const auto decrypted = parse_document(format, decrypted_content);
  if (!encrypted || !decrypted) return std::nullopt;
  return list_text_pairs(*encrypted, *decrypted).and_then(match_text_pairs);
}

}  // namespace cc::agent

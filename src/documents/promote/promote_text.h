// Promotes the text of a config from one environment to another.
#pragma once

#include <functional>
#include <map>
#include <optional>
#include <set>
#include <string>
#include <string_view>
#include <vector>

#include "base/async/deadline.h"
#include "base/result.h"
#include "documents/diff/key_matching.h"
#include "documents/keys/key_patterns.h"
#include "model/types.h"

namespace cc {

// Stands for a value that is not shown: a secret, or the content of a config that is one value.
inline constexpr std::string_view kElidedValue = "…";

// The target keeps the values of environment-specific keys.
struct PromotionRules {
  KeyPatterns environment_specific_keys{};  // decide which keys these are; classify_value() decides about the others
  bool is_secret = false;                   // then all the others are environment-specific
  KeyPatterns keep_keys{};                  // these stay as they are in the target, also if it lacks them
  KeyPatterns overwrite_keys{};             // these are promoted, whatever the above say
  // Values that are never promoted, because the caller may not see them.
  std::function<bool(std::string_view value)> is_value_hidden{};
  KeyPatterns selected_keys{};  // promotes only these keys; empty for the whole text
  // Values for the target, by key; the items of a list are separated by commas. Nothing: removes the key from the
  // target.
  std::map<std::string, std::optional<std::string>, std::less<>> overrides{};
  // Converts such a value to the text that replaces `old`, for example if `old` is encrypted.
  std::function<std::string(std::string_view old, std::string value)> encode_override{};
  std::string source_environment{}, target_environment{};  // the names of the environments
  // These replace `keep_keys` and `overwrite_keys` in the documents that they have, by format_document_suffix().
  std::map<std::string, KeyPatterns> keep_keys_by_document{}, overwrite_keys_by_document{};

  // Whether the value is environment-specific by itself.
  bool is_environment_specific(std::string_view key, std::string_view value) const;
  // Whether the two values of a key show that it is. `target_value`: nothing if the target lacks the key.
  bool differs_by_environment(std::string_view key, std::string_view source_value,
                              std::optional<std::string_view> target_value) const;
  bool refers_to_either_environment(std::string_view key,
                                    std::string_view value) const;  // `source_environment` or `target_environment`
  bool is_force_promoted(std::string_view key, std::string_view value) const;
  // What the target gets for a value that is promoted: see translate_environment_names(). `target_value`: "" if it has
  // none.
  std::optional<std::string> translate_value(std::string_view key, std::string_view source_value,
                                             std::string_view target_value) const;
  // Pairs "orders-staging" with "orders-prod", in the promotion and in its rows. Refers to this object.
  KeyMatching::NameNormalizer name_normalizer() const;
};

struct TextPromotionResult {
  std::string content;
  // Keys have the names that flatten() returns. In documents after the first, they include the number: "server.port
  // (document 2)".
  std::vector<std::string> kept_keys{};           // environment-specific keys that keep their value in the target
  std::vector<std::string> missing_keys{};        // missing in the target: `content` has the source's values
  std::vector<std::string> missing_key_values{};  // these values
  std::set<std::string> overridden_keys{};        // the keys of `overrides` that were used
  std::vector<std::string> matched_keep_keys{};   // the keys that `keep_keys` selects
  bool is_omitted = false;                        // the config is one value, and the user has omitted it

  void add_missing_key(std::string key, std::string source_value);
};

// Without `selected_keys` keys, the result is the source's text with the target's environment-specific values. With
// chosen keys, it is the target's text in which these keys are set, added or removed. `target`: nothing if the config
// does not exist there.
//
// List items and documents are paired by ../diff/key_matching.h, without their environment-specific values. Each item
// is judged by itself, and a rule (enclosing_rule_key()) is taken or kept as a whole. The values of XML and text are
// those of
// ../keys/text_values.h; a key file or a secret text is one value, whose key is `name`.
//
// requires: both texts pass validate_syntax(). invalid_argument if the result cannot be written: see copy_keys().
Result<TextPromotionResult> promote_text(Format format, std::string_view name, std::string_view source,
                                         std::optional<std::string_view> target, const PromotionRules& rules,
                                         const Deadline& deadline = {});

}  // namespace cc

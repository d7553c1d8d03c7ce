// Promotes the text of a config from one environment to another.
#pragma once

#include <functional>
#include <map>
#include <optional>
#include <set>
#include <string>
#include <string_view>
#include <vector>

#include <boost/unordered/unordered_flat_set.hpp>

#include "base/async/deadline.h"
#include "base/result.h"
#include "documents/diff/key_matching.h"
#include "documents/keys/key_patterns.h"
#include "model/types.h"

namespace cc {

class ParseCache;

// Stands for a value that is not shown: a secret, or the content of a config that is one value.
inline constexpr std::string_view kHiddenValuePlaceholder = "…";

// Decides which keys are environment-specific. The target keeps its own values for those.
struct PromotionRules {
  KeyPatterns environment_specific_keys{};  // classify_value() decides for keys that no pattern matches
  bool is_secret = false;                   // treats all unmatched keys as environment-specific
  KeyPatterns keep_keys{};                  // left as they are in the target, even if missing
  KeyPatterns overwrite_keys{};             // promoted regardless of the rules above
  // Values that are never promoted, because the caller may not see them.
  std::function<bool(std::string_view value)> is_value_hidden{};
  KeyPatterns selected_keys{};  // promotes only these keys; empty for the whole text
  // Explicit values for the target, by key. List items are separated by commas. nullopt removes the key.
  std::map<std::string, std::optional<std::string>, std::less<>> overrides{};
  // Converts an override to the text that replaces `old`, for example if `old` is encrypted.
  std::function<std::string(std::string_view old, std::string value)> encode_override{};
  std::string source_environment{}, target_environment{};
  // Per-document replacements for `keep_keys` and `overwrite_keys`, indexed by format_document_number_suffix().
  std::map<std::string, KeyPatterns> keep_keys_by_document{}, overwrite_keys_by_document{};
  // Keys of XML and text that are kept like `keep_keys`. They are no patterns, so there can be any number of them.
  boost::unordered_flat_set<std::string> exact_keep_keys{};
  bool may_remove_documents = false;  // even if they have environment-specific keys
  // The rest is for promote_config_changes().
  KeyPatterns named_keys{};      // the selected keys without a wildcard: to name one decides it at a first promotion
  bool is_base_lost = false;     // there was an earlier promotion, but its base cannot be read
  bool takes_conflicts = false;  // decides for the source, except where that would promote its addresses or names

  // Returns true if the value is environment-specific, judging by one side alone.
  bool is_environment_specific(std::string_view key, std::string_view value) const;
  // Returns the result of is_environment_specific(), or nullopt if that depends on classify_value().
  std::optional<bool> try_decide_specific(std::string_view key, std::string_view value) const;
  // Returns true if comparing both sides shows that the key is environment-specific. `target_value` is nullopt if the
  // key is missing in the target.
  bool differs_by_environment(std::string_view key, std::string_view source_value,
                              std::optional<std::string_view> target_value) const;
  // Returns true if the value has the source's name, also as a word of an expression or a sentence.
  bool names_source(std::string_view value) const;
  bool mentions_source_or_target_environment(std::string_view key, std::string_view value) const;
  bool is_force_promoted(std::string_view key, std::string_view value) const;
  // Returns the words of a value that are no addresses or names of environments. If those of two values differ, as in
  // `up{job="a-staging"} > 2` and `up{job="a-prod"} > 1`, neither is right for the target.
  std::multiset<std::string_view> find_portable_words(std::string_view key, std::string_view value) const;
  // Returns a normalizer that pairs "orders-staging" with "orders-prod". It must not outlive this object.
  KeyMatching::NameNormalizer name_normalizer() const;
};

struct TextPromotionResult {
  std::string content;
  // Keys have the names that flatten_config() returns. In documents after the first, they include the number:
  // "server.port (document 2)".
  std::vector<std::string> kept_keys{};           // environment-specific keys that keep their value in the target
  std::vector<std::string> missing_keys{};        // missing in the target: `content` has the source's values
  std::vector<std::string> missing_key_values{};  // the source's values for `missing_keys`
  std::set<std::string> overridden_keys{};        // the keys of `overrides` that were used
  std::vector<std::string> matched_keep_keys{};   // the keys that `keep_keys` selects
  bool is_config_omitted = false;                 // the config is one value, and the user has omitted it
  std::set<std::string> conflicts{};              // keys that the user has to take, keep or set
  bool is_unmerged = false;                       // because of conflicts, `content` lacks the other changes too

  void add_missing_key(std::string key, std::string source_value);
};

// If `rules.selected_keys` is empty, returns the source text with the target's environment-specific values. Otherwise
// returns the target text with the selected keys set, added or removed. `target_content` is nullopt if the config does
// not exist in the target environment.
//
// KeyMatching pairs list items and documents, ignoring environment-specific values. Each item is decided separately,
// but a rule (enclosing_targeting_rule_key()) is promoted or kept as a whole. XML and text are split by
// extract_text_assignments(). A key file or a secret text counts as a single value with the key `config_name`.
//
// Fails with invalid_argument if the result cannot be written; see copy_keys().
// requires: both texts pass validate_syntax()
Result<TextPromotionResult> promote_config_text(ParseCache& cache, ConfigFormat format, std::string_view config_name,
                                                std::string_view source_content,
                                                std::optional<std::string_view> target_content,
                                                const PromotionRules& rules, const Deadline& deadline = {});

}  // namespace cc

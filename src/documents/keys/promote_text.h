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
#include "documents/keys/pairing.h"
#include "documents/keys/property_pattern.h"
#include "model/types.h"

namespace cc {

// Stands for a value that is not shown: a secret, or the content of a config that is one value.
inline constexpr std::string_view kWholeText = "…";

// The target keeps the values of environment-specific keys.
struct PromotionRules {
  PropertyPatterns specific{};  // decide which keys these are; kind_of_value() decides about the others
  bool is_secret = false;       // then all the others are environment-specific
  PropertyPatterns keep{};      // these stay as they are in the target, also if it lacks them
  PropertyPatterns take{};      // these are promoted, whatever the above say
  // Values that are never promoted, because the caller may not see them.
  std::function<bool(std::string_view value)> is_locked{};
  PropertyPatterns chosen{};  // promotes only these keys; empty for the whole text
  // Values for the target, by key; the items of a list are separated by commas. Nothing: removes the key from the
  // target.
  std::map<std::string, std::optional<std::string>, std::less<>> values{};
  // Converts such a value to the text that replaces `old`, for example if `old` is encrypted.
  std::function<std::string(std::string_view old, std::string value)> write_value{};
  std::string from{}, to{};  // the names of the environments
  // These replace `keep` and `take` in the documents that they have, by document_suffix().
  std::map<std::string, PropertyPatterns> keep_in{}, take_in{};

  // Whether the value is environment-specific by itself.
  bool stays(std::string_view key, std::string_view value) const;
  // Whether the two values of a key show that it is. `in_target`: nothing if the target lacks the key.
  bool differs_by_environment(std::string_view key, std::string_view in_source,
                              std::optional<std::string_view> in_target) const;
  bool names_an_environment(std::string_view key, std::string_view value) const;  // `from` or `to`
  bool takes(std::string_view key, std::string_view value) const;
  // What the target gets for a value that is promoted: see with_names_of_target(). `in_target`: "" if it has none.
  std::optional<std::string> value_for_target(std::string_view key, std::string_view in_source,
                                              std::string_view in_target) const;
  // Pairs "orders-staging" with "orders-prod", in the promotion and in its rows. Refers to this object.
  Pairing::Naming naming() const;
};

struct PromotedText {
  std::string content;
  // Keys have the names that flatten() returns. In documents after the first, they include the number: "server.port
  // (document 2)".
  std::vector<std::string> kept{};            // environment-specific keys that keep their value in the target
  std::vector<std::string> missing{};         // missing in the target: `content` has the source's values
  std::vector<std::string> missing_values{};  // these values
  std::set<std::string> given{};              // the keys of `values` that were used
  std::vector<std::string> named{};           // the keys that `keep` selects
  bool is_left_out = false;                   // the config is one value, and the user has omitted it

  void add_missing(std::string key, std::string in_source);
};

// Without `chosen` keys, the result is the source's text with the target's environment-specific values. With chosen
// keys, it is the target's text in which these keys are set, added or removed. `target`: nothing if the config does
// not exist there.
//
// List items and documents are paired by pairing.h, without their environment-specific values. Each item is judged by
// itself, and a rule (rule_around()) is taken or kept as a whole. The values of XML and text are those of
// text_values.h; a key file or a secret text is one value, whose key is `name`.
//
// requires: both texts pass check_format(). invalid_argument if the result cannot be written: see copy_keys().
Result<PromotedText> promote_text(Format format, std::string_view name, std::string_view source,
                                  std::optional<std::string_view> target, const PromotionRules& rules,
                                  const Deadline& until = {});

}  // namespace cc

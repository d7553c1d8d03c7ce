// Patterns for keys of configs, such as "*.password".
#pragma once

#include <optional>
#include <span>
#include <string>
#include <string_view>
#include <vector>

#include "base/result.h"

namespace cc {

// Equal for the names that Spring binds to one property: "onprofile" for "onProfile" and "on-profile".
std::string to_relaxed_name(std::string_view name);

// `*` matches any text, including none; "*.password" also matches "password". Upper and lower case, '-' and '_' are
// ignored, as Spring does. A pattern that begins with '!' excludes keys. The last matching pattern decides.
class KeyPatterns {
 public:
  KeyPatterns() = default;
  explicit KeyPatterns(std::span<const std::string> patterns);

  bool empty() const { return patterns_.empty(); }
  // `key` is named as by flatten_config().
  bool matches(std::string_view key) const;
  // Whether the key or a list that contains it is selected: "hosts" selects "hosts[0]".
  bool matches_key_or_parent_list(std::string_view key) const;
  // Like matches_key_or_parent_list(), but returns nullopt if no pattern matches.
  std::optional<bool> try_match(std::string_view key) const;

 private:
  struct Pattern {
    std::string text;
    bool is_negated = false;
  };
  std::optional<bool> last_match_verdict(std::string_view key) const;

  std::vector<Pattern> patterns_;
};

// Returns invalid_argument unless these are at most 200 valid patterns.
Result<> validate_key_patterns(std::span<const std::string> patterns);

// The position of the first list index in a key, at or after `start`: 5 in "hosts[0].name"; npos if there is none.
std::size_t find_list_index_offset(std::string_view key, std::size_t start = 0) noexcept;
// The positions of the first list indexes: {5, 8} in "hosts[0][1].name". At most ten, because callers copy the text
// before each of them; the others belong to the last list.
constexpr std::size_t kMaxListIndexesPerKey = 10;
std::vector<std::size_t> find_list_index_offsets(std::string_view key);
// "hosts.name" for "hosts[0].name".
std::string strip_list_indexes(std::string_view key);

}  // namespace cc

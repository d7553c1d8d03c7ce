#include "documents/keys/key_patterns.h"

#include <algorithm>

#include "base/text/text.h"
#include "documents/keys/errors.h"
#include "model/name_mappings.h"

namespace cc {

std::string to_relaxed_name(std::string_view name) {
  std::string out;
  for (const char c : name) {
    if (c != '-' && c != '_') out.push_back(to_ascii_lower(c));
  }
  return out;
}

KeyPatterns::KeyPatterns(std::span<const std::string> patterns) {
  for (const std::string_view pattern : patterns) {
    const bool is_negated = pattern.starts_with('!');
    patterns_.push_back({.text = to_relaxed_name(pattern.substr(is_negated ? 1 : 0)), .is_negated = is_negated});
  }
}

std::optional<bool> KeyPatterns::last_match_verdict(std::string_view key) const {
  if (patterns_.empty()) return std::nullopt;
  const std::string text = to_relaxed_name(key);
  for (auto it = patterns_.rbegin(); it != patterns_.rend(); ++it) {
    const std::string_view pattern = it->text;
    if (matches_wildcards(pattern, text) || (pattern.starts_with("*.") && matches_wildcards(pattern.substr(2), text)))
      return !it->is_negated;
  }
  return std::nullopt;
}

bool KeyPatterns::matches(std::string_view key) const {
  return last_match_verdict(key).value_or(false);
}

std::optional<bool> KeyPatterns::try_match(std::string_view key) const {
  if (patterns_.empty()) return std::nullopt;
  std::optional<bool> list_match;
  for (const std::size_t at : find_list_index_offsets(key)) {
    if (const auto match = last_match_verdict(key.substr(0, at))) list_match = match;
    if (list_match == true) return true;
  }
  const auto key_match = last_match_verdict(key);
  return key_match ? key_match : list_match;
}

bool KeyPatterns::matches_key_or_parent_list(std::string_view key) const {
  return try_match(key).value_or(false);
}

Result<> validate_key_patterns(std::span<const std::string> patterns) {
  constexpr std::size_t kMaxPatterns = 200, kMaxPatternLength = 256;
  if (patterns.size() > kMaxPatterns) {
    return fail(errors::TooManyKeyPatterns{.count = patterns.size(), .limit = kMaxPatterns});
  }
  for (const std::string_view pattern : patterns) {
    if (to_relaxed_name(pattern.substr(pattern.starts_with('!') ? 1 : 0)).empty() ||
        pattern.size() > kMaxPatternLength || pattern != trim(pattern) ||
        find_invalid_utf8(pattern) != std::string_view::npos ||
        std::ranges::any_of(pattern, [](char c) { return static_cast<unsigned char>(c) < 0x20 || c == 0x7F; })) {
      return fail(errors::KeyPatternInvalid{.pattern = pattern, .limit = kMaxPatternLength});
    }
  }
  return {};
}

std::size_t find_list_index_offset(std::string_view key, std::size_t start) noexcept {
  for (std::size_t at = key.find('[', start); at != std::string_view::npos; at = key.find('[', at + 1)) {
    std::size_t end = at + 1;
    while (end < key.size() && key[end] >= '0' && key[end] <= '9')
      ++end;
    if (end < key.size() && end > at + 1 && key[end] == ']') return at;
  }
  return std::string_view::npos;
}

std::string strip_list_indexes(std::string_view key) {
  std::string out;
  for (std::size_t at = 0; (at = find_list_index_offset(key)) != std::string_view::npos;) {
    out += key.substr(0, at);
    key.remove_prefix(key.find(']', at) + 1);
  }
  return out.append(key);
}

std::vector<std::size_t> find_list_index_offsets(std::string_view key) {
  std::vector<std::size_t> found;
  for (std::size_t at = find_list_index_offset(key);
       at != std::string_view::npos && found.size() < kMaxListIndexesPerKey; at = find_list_index_offset(key, at + 1))
    found.push_back(at);
  return found;
}

}  // namespace cc

#include "documents/keys/property_pattern.h"

#include <algorithm>

#include "base/text/text.h"
#include "documents/keys/errors.h"

namespace cc {
namespace {

constexpr std::size_t kMaxPatterns = 200, kLongestPattern = 256;

std::string without_case(std::string_view text) {
  std::string out;
  for (const char c : text) {
    if (c != '-' && c != '_') out.push_back(lower(c));
  }
  return out;
}

// The time is at most proportional to the product of both lengths.
bool matches_wildcard(std::string_view pattern, std::string_view text) {
  std::size_t p = 0, t = 0, star = std::string_view::npos, resume = 0;
  while (t < text.size()) {
    if (p < pattern.size() && pattern[p] == '*') {
      star = p++;
      resume = t;
    } else if (p < pattern.size() && pattern[p] == text[t]) {
      ++p;
      ++t;
    } else if (star != std::string_view::npos) {
      p = star + 1;
      t = ++resume;
    } else {
      return false;
    }
  }
  return pattern.find_first_not_of('*', p) == std::string_view::npos;
}

}  // namespace

PropertyPatterns::PropertyPatterns(std::span<const std::string> patterns) {
  for (const std::string_view each : patterns) {
    const bool excludes = each.starts_with('!');
    patterns_.push_back({.text = without_case(each.substr(excludes ? 1 : 0)), .excludes = excludes});
  }
}

std::optional<bool> PropertyPatterns::last_match(std::string_view key) const {
  if (patterns_.empty()) return std::nullopt;
  const std::string text = without_case(key);
  for (auto each = patterns_.rbegin(); each != patterns_.rend(); ++each) {
    const std::string_view pattern = each->text;
    if (matches_wildcard(pattern, text) || (pattern.starts_with("*.") && matches_wildcard(pattern.substr(2), text)))
      return !each->excludes;
  }
  return std::nullopt;
}

bool PropertyPatterns::matches(std::string_view key) const {
  return last_match(key).value_or(false);
}

std::optional<bool> PropertyPatterns::decide(std::string_view key) const {
  std::optional<bool> of_list;
  for (const std::size_t at : list_indexes(key)) {
    if (const auto match = last_match(key.substr(0, at))) of_list = match;
    if (of_list == true) return true;
  }
  const auto own = last_match(key);
  return own ? own : of_list;
}

bool PropertyPatterns::select(std::string_view key) const {
  return decide(key).value_or(false);
}

Result<> check_key_patterns(std::span<const std::string> patterns) {
  if (patterns.size() > kMaxPatterns) {
    return fail(errors::TooManyKeyPatterns{.count = patterns.size(), .limit = kMaxPatterns});
  }
  for (const std::string_view each : patterns) {
    if (without_case(each.substr(each.starts_with('!') ? 1 : 0)).empty() || each.size() > kLongestPattern ||
        each != trim(each) || find_invalid_utf8(each) != std::string_view::npos ||
        std::ranges::any_of(each, [](char c) { return static_cast<unsigned char>(c) < 0x20 || c == 0x7F; })) {
      return fail(errors::KeyPatternInvalid{.pattern = each, .limit = kLongestPattern});
    }
  }
  return {};
}

std::size_t find_list_index(std::string_view key, std::size_t from) noexcept {
  for (std::size_t at = key.find('[', from); at != std::string_view::npos; at = key.find('[', at + 1)) {
    const std::size_t end = key.find_first_not_of("0123456789", at + 1);
    if (end != std::string_view::npos && end > at + 1 && key[end] == ']') return at;
  }
  return std::string_view::npos;
}

std::string without_list_indexes(std::string_view key) {
  std::string out;
  for (std::size_t at = 0; (at = find_list_index(key)) != std::string_view::npos;) {
    out += key.substr(0, at);
    key.remove_prefix(key.find(']', at) + 1);
  }
  return out.append(key);
}

std::vector<std::size_t> list_indexes(std::string_view key) {
  std::vector<std::size_t> found;
  for (std::size_t at = find_list_index(key); at != std::string_view::npos && found.size() < kMaxListIndexes;
       at = find_list_index(key, at + 1))
    found.push_back(at);
  return found;
}

}  // namespace cc

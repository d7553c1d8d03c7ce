// JSON: numbers that lose precision, and keys that differ only in case.
#include <algorithm>
#include <cmath>
#include <cstdint>
#include <cstdlib>
#include <vector>

#include "base/text/text.h"
#include "base/text/unicode.h"
#include "documents/lint/format_rules.h"

namespace cc::lint {
namespace {

const Rule kJsonInteger{"json-large-number",
                        errors::LintJsonInteger{},
                        errors::FixQuote{},
                        {{"go-json", errors::AsRoundedInAny{}}, {"javascript-json", errors::AsRounded{}}}};
const Rule kJsonHuge{"json-huge-number",
                     errors::LintJsonHuge{},
                     errors::FixQuote{},
                     {{"go-json"},
                      {"serde_json"},
                      {"jackson", errors::AsInfinity{}},
                      {"python-json", errors::AsInfinity{}},
                      {"javascript-json", errors::AsInfinity{}}}};
const Rule kJsonCase{"json-case", errors::LintKeyCase{}, errors::FixKeepOne{}, {{"go-json", errors::AsSameField{}}}};

void lint_number(ProblemCollector& problems, std::size_t pos, std::string_view number) {
  if (number.size() < 16 && !number.contains('e') && !number.contains('E')) return;
  const bool is_integer = number.find_first_of(".eE") == std::string_view::npos;
  const std::string text(number);
  const double value = std::strtod(text.c_str(), nullptr);
  if (std::isinf(value)) return problems.add(kJsonHuge, pos);
  if (is_integer && std::abs(value) >= 9007199254740992.0) problems.add(kJsonInteger, pos);
}

bool is_number_char(char c) {
  return (c >= '0' && c <= '9') || c == '.' || c == '+' || c == '-' || to_ascii_lower(c) == 'e';
}

// The position of the closing quotation mark.
std::size_t find_string_end(std::string_view content, std::size_t begin) {
  for (std::size_t end = content.find('"', begin);; end = content.find('"', end + 1)) {
    std::size_t backslashes = 0;
    while (content[end - backslashes - 1] == '\\')
      ++backslashes;
    if (backslashes % 2 == 0) return end;
  }
}

struct JsonKey {
  std::uint64_t hash;  // hash of the key in lower case
  std::size_t offset;
  bool operator<(const JsonKey& other) const { return std::pair(hash, offset) < std::pair(other.hash, other.offset); }
};

// FNV-1a. Letters beyond ASCII are hashed as they are.
std::uint64_t hash_lowercase_ascii(std::string_view key) {
  std::uint64_t hash = 0xCBF29CE484222325;
  for (const char c : key)
    hash = (hash ^ static_cast<unsigned char>(to_ascii_lower(c))) * 0x100000001B3;
  return hash;
}

std::uint64_t hash_lowercase(std::string_view key) {
  const bool is_ascii = std::ranges::all_of(key, [](char c) { return static_cast<unsigned char>(c) < 0x80; });
  if (!is_ascii) return hash_lowercase_ascii(to_unicode_lower(key));
  return hash_lowercase_ascii(key);
}

}  // namespace

void lint_json(ProblemCollector& problems) {
  const std::string_view content = problems.content();
  std::vector<JsonKey> keys;      // keys of all open objects
  std::vector<std::size_t> open;  // index of the first key of each open object or list
  for (std::size_t pos = 0; pos < content.size(); ++pos) {
    const char c = content[pos];
    if (c == ' ') continue;
    if (c == '{' || c == '[') {
      open.push_back(keys.size());
    } else if (c == '}' || c == ']') {
      const auto first = keys.begin() + static_cast<std::ptrdiff_t>(open.back());
      std::sort(first, keys.end());
      for (auto key = first; key != keys.end(); ++key) {
        if (key != first && std::prev(key)->hash == key->hash) problems.add(kJsonCase, key->offset);
      }
      keys.erase(first, keys.end());
      open.pop_back();
    } else if (c == '"') {
      const std::size_t begin = pos + 1;
      pos = find_string_end(content, begin);
      std::size_t next = pos + 1;
      while (next < content.size() && static_cast<unsigned char>(content[next]) <= ' ')
        ++next;
      if (next < content.size() && content[next] == ':') {
        keys.push_back({hash_lowercase(content.substr(begin, pos - begin)), begin - 1});
      }
    } else if (c == '-' || (c >= '0' && c <= '9')) {
      std::size_t end = pos + 1;
      while (end < content.size() && is_number_char(content[end]))
        ++end;
      lint_number(problems, pos, content.substr(pos, end - pos));
      pos = end - 1;
    }
  }
}

}  // namespace cc::lint

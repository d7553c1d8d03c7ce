#include "documents/formats/yaml_cpp_workarounds.h"

#include <algorithm>
#include <charconv>
#include <cstdint>

#include <fmt/format.h>

#include "base/text/text.h"
#include "documents/formats/format_check.h"

namespace cc {
namespace {

// Reverses join_surrogate_pairs(): in a text that does not support escapes, the two escapes were literal text.
void split_surrogate_pairs(std::string& text) {
  constexpr std::size_t kJoinedLength = kEscapedSurrogatePairLength - 2;
  for (std::size_t pos = text.find(kYamlPaddingChar); pos != std::string::npos;
       pos = text.find(kYamlPaddingChar, pos)) {
    std::uint32_t code = 0;
    if (pos >= kJoinedLength && text.compare(pos - kJoinedLength, 2, "\\U") == 0)
      std::from_chars(text.data() + pos - kJoinedLength + 2, text.data() + pos, code, 16);
    if (code == 0) {
      text.erase(pos, 2);
      continue;
    }
    const bool is_lowercase =
        std::ranges::none_of(text.substr(pos - kJoinedLength + 2, 8), [](char c) { return c >= 'A' && c <= 'F'; });
    code -= 0x10000;
    text.replace(pos - kJoinedLength, kEscapedSurrogatePairLength,
                 fmt::format(fmt::runtime(is_lowercase ? "\\u{:04x}\\u{:04x}" : "\\u{:04X}\\u{:04X}"),
                             0xD800 + (code >> 10), 0xDC00 + (code & 0x3FF)));
  }
}

// Whether the line has only indentation and the indicators of items, keys and values before this offset.
bool is_after_indicators(std::string_view content, std::size_t pos) {
  for (bool any = false;; any = true) {
    const std::size_t last = content.substr(0, pos).find_last_not_of(' ');
    if (last == std::string_view::npos || content[last] == '\n' || content[last] == '\r') return any;
    if (last + 1 == pos || !std::string_view("-?:").contains(content[last])) return false;
    pos = last;
  }
}

// Whether anchors and tags, and then the beginning of a block text are at the start of `rest`: "&build !!str |-  # a".
bool starts_block_scalar(std::string_view rest) {
  const auto skip = [&](std::size_t until) { rest.remove_prefix(std::min(until, rest.size())); };
  while (rest.starts_with('&') || rest.starts_with('!')) {
    skip(rest.find_first_of(" \t\r\n"));
    skip(rest.find_first_not_of(" \t"));
  }
  if (!rest.starts_with('|') && !rest.starts_with('>')) return false;
  skip(rest.find_first_not_of("+-0123456789", 1));
  const std::size_t next = rest.find_first_not_of(" \t");
  return next == std::string_view::npos || rest[next] == '\r' || rest[next] == '\n' || (next > 0 && rest[next] == '#');
}

}  // namespace

bool is_question_mark_in_scalar(std::string_view content, std::size_t offset) {
  constexpr std::size_t kMaxWord = 256;
  std::size_t first = offset;  // start of the word that contains it
  while (first > 0 && offset - first < kMaxWord && !std::string_view(" \t\r\n[{,").contains(content[first - 1]))
    --first;
  if (first < offset) return !std::string_view("!&*").contains(content[first]);
  const std::size_t before = content.substr(0, offset).find_last_not_of(" \t");
  if (before == std::string_view::npos || std::string_view("\r\n[{,:-?").contains(content[before])) return false;
  return before + 1 < offset;
}

void replace_lone_carriage_returns(std::string& chunk, char next_char) noexcept {
  for (std::size_t pos = chunk.find('\r'); pos != std::string::npos; pos = chunk.find('\r', pos + 1)) {
    if ((pos + 1 < chunk.size() ? chunk[pos + 1] : next_char) != '\n') chunk[pos] = '\n';
  }
}

std::optional<char32_t> decode_surrogate_pair(std::string_view text) {
  const auto half = [&](std::size_t pos) -> std::uint32_t {
    if (text.substr(pos, 2) != "\\u") return 0;
    std::uint32_t value = 0;
    const char* const end = text.data() + pos + 6;
    return std::from_chars(text.data() + pos + 2, end, value, 16).ptr == end ? value : 0;
  };
  if (text.size() < kEscapedSurrogatePairLength || (text[2] != 'd' && text[2] != 'D')) return std::nullopt;
  const std::uint32_t high = half(0), low = half(kEscapedSurrogatePairLength / 2);
  if (high < 0xD800 || high > 0xDBFF || low < 0xDC00 || low > 0xDFFF) return std::nullopt;
  return 0x10000 + ((high - 0xD800) << 10) + (low - 0xDC00);
}

void join_surrogate_pairs(std::string& chunk, std::string_view content, std::size_t offset) {
  const std::size_t begin = offset - std::min(offset, kEscapedSurrogatePairLength - 1);
  const std::string_view part = content.substr(begin, offset - begin + chunk.size() + kEscapedSurrogatePairLength - 1);
  for (std::size_t pos = part.find("\\u"); pos != std::string_view::npos; pos = part.find("\\u", pos + 2)) {
    const std::optional<char32_t> character = decode_surrogate_pair(part.substr(pos));
    if (!character) continue;
    const std::size_t before = content.substr(0, begin + pos).find_last_not_of('\\');
    if ((begin + pos - before) % 2 == 0) continue;  // the backslash itself is escaped; npos + 1 is 0
    const bool is_lowercase = part[pos + 2] == 'd';
    const std::string joined = fmt::format(fmt::runtime(is_lowercase ? "\\U{:08x}{}{}" : "\\U{:08X}{}{}"),
                                           static_cast<std::uint32_t>(*character), kYamlPaddingChar, kYamlPaddingChar);
    for (std::size_t i = 0; i < kEscapedSurrogatePairLength; ++i) {
      const std::size_t to = begin + pos + i;
      if (to >= offset && to - offset < chunk.size()) chunk[to - offset] = joined[i];
    }
    pos += kEscapedSurrogatePairLength - 2;
  }
}

std::vector<std::size_t> find_spaces_before_block_scalars(std::string_view content) {
  std::vector<std::size_t> space_offsets;
  for (std::size_t pos = content.find_first_of("&!"); pos != std::string_view::npos;
       pos = content.find_first_of("&!", pos + 1)) {
    if (pos > 0 && content[pos - 1] == ' ' && is_after_indicators(content, pos) &&
        starts_block_scalar(content.substr(pos)))
      space_offsets.push_back(pos - 1);
  }
  return space_offsets;
}

void YamlLeadingSpaceFinder::on_node(const YamlNode& node) {
  if (node.offset > 0 && std::ranges::binary_search(space_offsets_, node.offset - 1))
    matched_offsets_.push_back(node.offset - 1);
}

std::string preprocess_yaml(std::string_view content) {
  std::string out(content);
  if (const auto space_offsets = find_spaces_before_block_scalars(content); !space_offsets.empty()) {
    YamlLeadingSpaceFinder nodes(space_offsets);
    if (FlattenedSize unused; !check_yaml_syntax(content, unused, &nodes)) {
      for (const std::size_t pos : nodes.matched_offsets())
        out[pos] = '\t';
    }
  }
  join_surrogate_pairs(out, content, 0);
  replace_lone_carriage_returns(out, 0);
  for (std::size_t pos = out.find('?'); pos != std::string::npos; pos = out.find('?', pos + 1)) {
    if (is_question_mark_in_scalar(content, pos)) out[pos] = kYamlQuestionMarkPlaceholder;
  }
  return out;
}

std::string postprocess_yaml_scalar(std::string text) {
  std::ranges::replace(text, kYamlQuestionMarkPlaceholder, '?');
  if (text.contains(kYamlPaddingChar)) split_surrogate_pairs(text);
  for (std::size_t pos = find_invalid_utf8(text); pos != std::string_view::npos; pos = find_invalid_utf8(text)) {
    if (text[pos] != '\x85' && text[pos] != '\xA0') break;
    text.insert(pos, 1, '\xC2');
  }
  return text;
}

}  // namespace cc

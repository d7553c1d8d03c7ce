#include "documents/formats/yaml_cpp_workarounds.h"

#include <algorithm>
#include <charconv>
#include <cstdint>

#include <fmt/format.h>

#include "base/text/text.h"
#include "documents/formats/format_check.h"

namespace cc {
namespace {

// Reverses join_halves(): in a text that does not support escapes, the two escapes were literal text.
void separate_halves(std::string& text) {
  constexpr std::size_t kJoined = kHalves - 2;
  for (std::size_t at = text.find(kNothing); at != std::string::npos; at = text.find(kNothing, at)) {
    std::uint32_t code = 0;
    if (at >= kJoined && text.compare(at - kJoined, 2, "\\U") == 0)
      std::from_chars(text.data() + at - kJoined + 2, text.data() + at, code, 16);
    if (code == 0) {
      text.erase(at, 2);
      continue;
    }
    const bool is_small =
        std::ranges::none_of(text.substr(at - kJoined + 2, 8), [](char c) { return c >= 'A' && c <= 'F'; });
    code -= 0x10000;
    text.replace(at - kJoined, kHalves,
                 fmt::format(fmt::runtime(is_small ? "\\u{:04x}\\u{:04x}" : "\\u{:04X}\\u{:04X}"),
                             0xD800 + (code >> 10), 0xDC00 + (code & 0x3FF)));
  }
}

// Whether the line has only indentation and the indicators of items, keys and values before this offset.
bool is_after_indicators(std::string_view content, std::size_t at) {
  for (bool any = false;; any = true) {
    const std::size_t last = content.substr(0, at).find_last_not_of(' ');
    if (last == std::string_view::npos || content[last] == '\n' || content[last] == '\r') return any;
    if (last + 1 == at || !std::string_view("-?:").contains(content[last])) return false;
    at = last;
  }
}

// Whether anchors and tags, and then the beginning of a block text are at the start of `rest`: "&build !!str |-  # a".
bool begins_block_text(std::string_view rest) {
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

bool is_in_text(std::string_view content, std::size_t question_mark) {
  constexpr std::size_t kLongestWord = 256;
  std::size_t first = question_mark;  // start of the word that contains it
  while (first > 0 && question_mark - first < kLongestWord &&
         !std::string_view(" \t\r\n[{,").contains(content[first - 1]))
    --first;
  if (first < question_mark) return !std::string_view("!&*").contains(content[first]);
  const std::size_t before = content.substr(0, question_mark).find_last_not_of(" \t");
  if (before == std::string_view::npos || std::string_view("\r\n[{,:-?").contains(content[before])) return false;
  return before + 1 < question_mark;
}

void end_lines(std::string& piece, char after) noexcept {
  for (std::size_t at = piece.find('\r'); at != std::string::npos; at = piece.find('\r', at + 1)) {
    if ((at + 1 < piece.size() ? piece[at + 1] : after) != '\n') piece[at] = '\n';
  }
}

std::optional<char32_t> character_of_halves(std::string_view text) {
  const auto half = [&](std::size_t at) -> std::uint32_t {
    if (text.substr(at, 2) != "\\u") return 0;
    std::uint32_t value = 0;
    const char* const end = text.data() + at + 6;
    return std::from_chars(text.data() + at + 2, end, value, 16).ptr == end ? value : 0;
  };
  if (text.size() < kHalves || (text[2] != 'd' && text[2] != 'D')) return std::nullopt;
  const std::uint32_t high = half(0), low = half(kHalves / 2);
  if (high < 0xD800 || high > 0xDBFF || low < 0xDC00 || low > 0xDFFF) return std::nullopt;
  return 0x10000 + ((high - 0xD800) << 10) + (low - 0xDC00);
}

void join_halves(std::string& piece, std::string_view content, std::size_t offset) {
  const std::size_t begin = offset - std::min(offset, kHalves - 1);
  const std::string_view part = content.substr(begin, offset - begin + piece.size() + kHalves - 1);
  for (std::size_t at = part.find("\\u"); at != std::string_view::npos; at = part.find("\\u", at + 2)) {
    const std::optional<char32_t> character = character_of_halves(part.substr(at));
    if (!character) continue;
    const std::size_t before = content.substr(0, begin + at).find_last_not_of('\\');
    if ((begin + at - before) % 2 == 0) continue;  // the backslash itself is escaped; npos + 1 is 0
    const bool is_small = part[at + 2] == 'd';
    const std::string joined = fmt::format(fmt::runtime(is_small ? "\\U{:08x}{}{}" : "\\U{:08X}{}{}"),
                                           static_cast<std::uint32_t>(*character), kNothing, kNothing);
    for (std::size_t i = 0; i < kHalves; ++i) {
      const std::size_t to = begin + at + i;
      if (to >= offset && to - offset < piece.size()) piece[to - offset] = joined[i];
    }
    at += kHalves - 2;
  }
}

std::vector<std::size_t> blanks_before_block_texts(std::string_view content) {
  std::vector<std::size_t> blanks;
  for (std::size_t at = content.find_first_of("&!"); at != std::string_view::npos;
       at = content.find_first_of("&!", at + 1)) {
    if (at > 0 && content[at - 1] == ' ' && is_after_indicators(content, at) && begins_block_text(content.substr(at)))
      blanks.push_back(at - 1);
  }
  return blanks;
}

void BlanksBeforeNodes::node(const YamlNode& node) {
  if (node.offset > 0 && std::ranges::binary_search(blanks_, node.offset - 1)) found_.push_back(node.offset - 1);
}

std::string for_yaml_parser(std::string_view content) {
  std::string out(content);
  if (const auto blanks = blanks_before_block_texts(content); !blanks.empty()) {
    BlanksBeforeNodes nodes(blanks);
    if (FlatSize unused; !check_yaml(content, unused, &nodes)) {
      for (const std::size_t at : nodes.found())
        out[at] = '\t';
    }
  }
  join_halves(out, content, 0);
  end_lines(out, 0);
  for (std::size_t at = out.find('?'); at != std::string::npos; at = out.find('?', at + 1)) {
    if (is_in_text(content, at)) out[at] = kQuestionMark;
  }
  return out;
}

std::string scalar_text(std::string text) {
  std::ranges::replace(text, kQuestionMark, '?');
  if (text.contains(kNothing)) separate_halves(text);
  for (std::size_t at = find_invalid_utf8(text); at != std::string_view::npos; at = find_invalid_utf8(text)) {
    if (text[at] != '\x85' && text[at] != '\xA0') break;
    text.insert(at, 1, '\xC2');
  }
  return text;
}

}  // namespace cc

#include "documents/schema/pattern.h"

#include <algorithm>

#include <re2/re2.h>

#include "documents/schema/errors.h"

namespace cc::schema {
namespace {

constexpr std::int64_t kMaxMemory = 8 << 20;  // memory for one expression

// The size of "(?<name>" at the start of the text; 0 if it is not there.
std::size_t group_name_length(std::string_view text) {
  if (!text.starts_with("(?<")) return 0;
  const std::size_t end = text.find_first_of("=!()[]\\>", 3);
  return end != std::string_view::npos && end > 3 && text[end] == '>' ? end + 1 : 0;
}

// Patterns of JSON Schema use the syntax of JavaScript: \uXXXX is \x{XXXX} in RE2. Groups lose their names, which
// only back references need.
std::string to_re2_syntax(std::string_view text) {
  std::string out;
  bool is_in_class = false;
  for (std::size_t at = 0; at < text.size(); ++at) {
    const std::string_view rest = text.substr(at);
    if (rest.starts_with("\\u") && rest.size() >= 6 &&
        rest.substr(2, 4).find_first_not_of("0123456789abcdefABCDEF") == std::string_view::npos) {
      out.append("\\x{").append(rest.substr(2, 4)).append("}");
      at += 5;
    } else if (text[at] == '\\' && rest.size() > 1) {
      out.append(rest.substr(0, 2));
      ++at;
    } else if (const std::size_t size = is_in_class ? 0 : group_name_length(rest); size > 0) {
      out += "(?:";
      at += size - 1;
    } else {
      if (text[at] == '[' || text[at] == ']') is_in_class = text[at] == '[';
      out += text[at];
    }
  }
  return out;
}

// RE2 copies what is repeated, which is too much for "^\p{L}{1,255}$". If all other parts of an anchored pattern match
// one character each, the repetition only limits the length. Returns the pattern with "*" in its place, or "".
std::string replace_bounded_repetition(const std::string& text, std::size_t& min_length, std::size_t& max_length) {
  static const std::string kCharacter = R"((?:\[\^?(?:\\.|[^\]\[\\])+\]|\\[pPx]\{\w+\}|\\[dDwWsS.\-/]|[\w.@ -]))";
  static const re2::RE2 kOne(kCharacter);
  static const re2::RE2 kWhole("\\^(" + kCharacter + R"(+)\{(\d{1,9}),?(\d{0,9})\}()" + kCharacter + "*)\\$");
  std::string before, most_text, after;
  std::size_t least = 0;
  if (text.contains(",}") || !re2::RE2::FullMatch(text, kWhole, &before, &least, &most_text, &after)) return {};
  const std::size_t most = most_text.empty() ? least : std::stoul(most_text);
  if (most < least) return {};
  const std::string characters = before + after;
  std::size_t count = 0;
  for (re2::StringPiece rest(characters); re2::RE2::Consume(&rest, kOne);)
    ++count;
  min_length = least + count - 1;
  max_length = most + count - 1;
  return "^" + before + "*" + after + "$";
}

}  // namespace

Result<Pattern> Pattern::parse(std::string_view text) {
  re2::RE2::Options options;
  options.set_log_errors(false);
  options.set_never_capture(true);
  options.set_max_mem(kMaxMemory);
  Pattern pattern(text);
  const std::string whole = to_re2_syntax(text);
  const std::string unbounded = replace_bounded_repetition(whole, pattern.min_length_, pattern.max_length_);
  pattern.regex_ = std::make_shared<const re2::RE2>(unbounded.empty() ? whole : unbounded, options);
  if (pattern.regex_->ok()) return pattern;
  const re2::RE2::ErrorCode code = pattern.regex_->error_code();
  if (code == re2::RE2::ErrorPatternTooLarge || code == re2::RE2::ErrorRepeatSize)
    return fail(errors::SchemaPatternTooLarge{.pattern = text});
  return fail(errors::SchemaPatternInvalid{.pattern = text, .text = pattern.regex_->error()});
}

std::size_t Pattern::program_size() const {
  return static_cast<std::size_t>(regex_->ProgramSize());
}

bool Pattern::matches(std::string_view text) const {
  const auto length =
      static_cast<std::size_t>(std::ranges::count_if(text, [](unsigned char c) { return (c & 0xC0) != 0x80; }));
  return length >= min_length_ && length <= max_length_ &&
         re2::RE2::PartialMatch(re2::StringPiece(text.data(), text.size()), *regex_);
}

}  // namespace cc::schema

#include "documents/schema/pattern.h"

#include <utility>

#include <re2/re2.h>

#include "documents/schema/errors.h"

namespace cc::schema {
namespace {

constexpr std::int64_t kMaxMemory = 1 << 20;  // memory for one expression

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

}  // namespace

Result<Pattern> Pattern::parse(std::string_view text) {
  re2::RE2::Options options;
  options.set_log_errors(false);
  options.set_never_capture(true);
  options.set_max_mem(kMaxMemory);
  auto expression = std::make_shared<const re2::RE2>(to_re2_syntax(text), options);
  if (expression->ok()) return Pattern(text, std::move(expression));
  return fail(errors::SchemaPatternInvalid{.pattern = text, .text = expression->error()});
}

std::size_t Pattern::program_size() const {
  return static_cast<std::size_t>(regex_->ProgramSize());
}

bool Pattern::matches(std::string_view text) const {
  return re2::RE2::PartialMatch(re2::StringPiece(text.data(), text.size()), *regex_);
}

}  // namespace cc::schema

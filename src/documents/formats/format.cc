#include "documents/formats/format.h"

#include <algorithm>

#include "base/text/text.h"
#include "documents/formats/format_check.h"

namespace cc {
namespace {

std::string_view strip_byte_order_mark(std::string_view content) {
  return content.substr(content.starts_with(kByteOrderMark) ? kByteOrderMark.size() : 0);
}

}  // namespace

Result<> validate_syntax(ConfigFormat format, std::string_view content) {
  TRYV(parse_document(format, content));
  if (format != ConfigFormat::xml) return {};
  const std::string_view body = strip_byte_order_mark(content);
  if (const SyntaxCheckResult error = check_xml_syntax(body)) return fail(make_syntax_error(body, *error));
  return {};
}

bool is_blank_text(std::string_view content) noexcept {
  return trim(strip_byte_order_mark(content)).empty();
}

DocumentCost measure_document(ConfigFormat format, std::string_view content) {
  const Result<Document> document = parse_document(format, content);
  return document ? measure_document(*document) : DocumentCost{.parse = content.size(), .diff = content.size()};
}

DocumentCost measure_document(const Document& document) {
  constexpr std::uint64_t kOrdinaryBytesPerKey = 32;
  const std::uint64_t parse = std::max<std::uint64_t>(document.content.size(), document.flat_bytes / kMaxFlatGrowth);
  return {.parse = parse, .diff = std::max(parse, document.flat_key_count * kOrdinaryBytesPerKey)};
}

std::uint64_t estimate_parse_cost(ConfigFormat format, std::string_view content, std::uint64_t max_cost) {
  return content.size() > max_cost ? content.size() : measure_document(format, content).parse;
}

bool is_cheap_to_parse(std::string_view content) noexcept {
  constexpr std::size_t kMaxCheapBytes = 2048;
  return content.size() <= kMaxCheapBytes && !might_have_yaml_aliases(content);
}

bool is_cheap_to_validate(ConfigFormat format, std::string_view content) noexcept {
  constexpr std::size_t kMaxFastFormatBytes = 8192;
  // `key[]=a,b` repeats its key for each item, and escapes can hide the brackets.
  constexpr std::ptrdiff_t kMaxListItems = 128;
  if (content.size() > kMaxFastFormatBytes) return false;
  // These parsers are several times as fast as that of YAML.
  const bool is_fast = format == ConfigFormat::json ||
                       (format == ConfigFormat::properties && std::ranges::count(content, ',') <= kMaxListItems);
  return is_fast || is_cheap_to_parse(content);
}

}  // namespace cc

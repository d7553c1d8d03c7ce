#include "documents/formats/format.h"

#include <algorithm>

#include <boost/json/object.hpp>
#include <boost/json/serialize.hpp>
#include <fmt/format.h>

#include "base/text/text.h"
#include "documents/formats/format_check.h"
#include "documents/formats/yaml_visitor.h"
#include "model/quote.h"

namespace cc {
namespace {

SyntaxResult check(Format format, std::string_view content, YamlVisitor* nodes) {
  switch (format) {
    case Format::properties:
      return check_properties(content);
    case Format::yaml:
      return check_yaml(content, nodes);
    case Format::json:
      return check_json(content);
    case Format::toml:
      return check_toml(content);
    case Format::xml:
      return check_xml(content);
    case Format::text:
      break;
  }
  return std::nullopt;
}

}  // namespace

bool is_blank_text(std::string_view content) noexcept {
  if (content.starts_with(kByteOrderMark)) content.remove_prefix(kByteOrderMark.size());
  return trim(content).empty();
}

bool is_json_with_comments(std::string_view content) {
  if (content.starts_with(kByteOrderMark)) content.remove_prefix(kByteOrderMark.size());
  // A trailing comma without a comment is probably a mistake, so the content is not treated as JSON with comments.
  return (content.contains("//") || content.contains("/*")) && find_invalid_utf8(content) == std::string_view::npos &&
         !check_json(content, true) && check_json(content);
}

namespace {

Result<> check_content(Format format, std::string_view content, YamlVisitor* nodes) {
  const std::size_t mark = content.starts_with(kByteOrderMark) ? kByteOrderMark.size() : 0;
  const std::string_view body = content.substr(mark);
  SyntaxResult verdict;
  if (const std::size_t at = find_invalid_utf8(body); at != std::string_view::npos) {
    verdict = SyntaxError{at, fmt::format("not valid UTF-8: byte 0x{:02X} at offset {}; save the file as UTF-8",
                                          static_cast<unsigned>(static_cast<unsigned char>(body[at])), mark + at)};
  } else {
    verdict = check(format, body, nodes);
  }
  if (!verdict) return {};
  const Position position = position_of(body, verdict->offset);
  const std::string reason = printable(verdict->reason);
  return fail(Code::invalid_argument, fmt::format("line {}, column {}: {}", position.line, position.column, reason),
              boost::json::serialize(
                  boost::json::object{{"line", position.line}, {"column", position.column}, {"reason", reason}}));
}

}  // namespace

Result<> check_format(Format format, std::string_view content) {
  return check_content(format, content, nullptr);
}

Result<> visit_yaml(std::string_view content, YamlVisitor& nodes) {
  return check_content(Format::yaml, content, &nodes);
}

}  // namespace cc

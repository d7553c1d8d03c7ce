#include "net/http/message/etag.h"

#include <algorithm>

#include "net/http/message/header_fields.h"

namespace cc::http {
namespace {

bool is_etag_character(char c) {
  const auto byte = static_cast<unsigned char>(c);
  return byte == 0x21 || (byte >= 0x23 && byte != 0x7f);
}

std::string_view strip_encoding_suffix(std::string_view opaque_tag) {
  for (const std::string_view encoding : {"-zstd", "-gzip", "-br"})
    if (opaque_tag.ends_with(encoding)) return opaque_tag.substr(0, opaque_tag.size() - encoding.size());
  return opaque_tag;
}

}  // namespace

std::string format_etag(std::string_view opaque_tag) {
  std::string out;
  out.reserve(opaque_tag.size() + 2);
  out += '"';
  out += opaque_tag;
  out += '"';
  return out;
}

bool EtagList::matches_weakly(std::string_view opaque_tag) const {
  return is_wildcard || std::ranges::any_of(tags, [&](const Tag& tag) { return tag.opaque_tag == opaque_tag; });
}

std::optional<EtagList> parse_etags(std::string_view header_value) {
  EtagList list;
  if (trim_whitespace(header_value) == "*") {
    list.is_wildcard = true;
    return list;
  }
  while (!header_value.empty()) {
    std::string_view element = pop_list_element(header_value);
    if (element.empty()) continue;
    const bool weak = element.starts_with("W/");
    if (weak) element.remove_prefix(2);
    if (element.size() < 2 || element.front() != '"' || element.back() != '"') return std::nullopt;
    element = element.substr(1, element.size() - 2);
    if (!std::ranges::all_of(element, is_etag_character)) return std::nullopt;
    list.tags.push_back({strip_encoding_suffix(element), weak});
  }
  if (list.tags.empty()) return std::nullopt;
  return list;
}

bool matches_if_none_match(std::string_view if_none_match, std::string_view opaque_tag) {
  if (if_none_match.empty()) return false;
  const auto list = parse_etags(if_none_match);
  return list && list->matches_weakly(opaque_tag);
}

}  // namespace cc::http

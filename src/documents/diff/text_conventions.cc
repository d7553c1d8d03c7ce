#include "documents/diff/text_conventions.h"

#include <cstddef>

#include "base/text/replace_all.h"
#include "base/text/text.h"

namespace cc {
namespace {

struct TextConventions {
  bool has_byte_order_mark = false, has_crlf = false, has_lf = false;

  bool mixes_line_ends() const { return has_crlf && has_lf; }
  bool has_line_ends() const { return has_crlf || has_lf; }
};

TextConventions detect_text_conventions(std::string_view text) {
  TextConventions found{.has_byte_order_mark = text.starts_with(kByteOrderMark)};
  for (std::size_t at = text.find('\n'); at != std::string_view::npos; at = text.find('\n', at + 1))
    (at > 0 && text[at - 1] == '\r' ? found.has_crlf : found.has_lf) = true;
  return found;
}

// Leaves the line ends alone if `to` has none.
std::string convert_text_conventions(std::string_view text, const TextConventions& from, const TextConventions& to) {
  if (text.empty()) return "";
  if (from.has_byte_order_mark) text.remove_prefix(kByteOrderMark.size());
  const std::string mark(to.has_byte_order_mark ? kByteOrderMark : "");
  if (from.has_crlf && to.has_lf) return mark + replace_all(text, "\r\n", "\n");
  if (from.has_lf && to.has_crlf) return mark + replace_all(text, "\n", "\r\n");
  return mark + std::string(text);
}

}  // namespace

UnifiedTexts unify_text_conventions(std::optional<std::string_view> base, std::string_view source,
                                    std::string_view target) {
  const TextConventions of_source = detect_text_conventions(source), of_target = detect_text_conventions(target),
                        of_base = base ? detect_text_conventions(*base) : of_source;
  const bool changes_mark = !source.empty() && of_source.has_byte_order_mark != of_base.has_byte_order_mark;
  const bool changes_line_ends = (of_source.has_crlf && of_base.has_lf) || (of_source.has_lf && of_base.has_crlf);
  TextConventions unified = changes_line_ends || !of_target.has_line_ends() ? of_source : of_target;
  unified.has_byte_order_mark = (changes_mark ? of_source : of_target).has_byte_order_mark;
  if (of_base.mixes_line_ends() || of_source.mixes_line_ends() || of_target.mixes_line_ends())
    unified.has_crlf = unified.has_lf = false;
  return {
      .base = base.transform([&](std::string_view text) { return convert_text_conventions(text, of_base, unified); }),
      .source = convert_text_conventions(source, of_source, unified),
      .target = convert_text_conventions(target, of_target, unified)};
}

}  // namespace cc

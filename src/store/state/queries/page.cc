#include "store/state/queries/page.h"

#include "base/crypto/crypto.h"
#include "base/text/text.h"
#include "store/state/queries/errors.h"

namespace cc::state {

Result<std::string> decode_cursor(const PageRequest& page, char cursor_tag) {
  if (page.limit == 0 || page.limit > PageRequest::kMaxLimit)
    return fail(errors::PageLimitOutOfRange{.limit = page.limit, .max = PageRequest::kMaxLimit});
  if (page.cursor.empty()) return std::string();
  const auto text = from_base64url(page.cursor);
  if (!text || text->size() < 2 || text->front() != cursor_tag) return fail(errors::CursorInvalid{});
  return text->substr(1);
}

Result<std::uint64_t> decode_numeric_cursor(const PageRequest& page, char cursor_tag, std::uint64_t default_position) {
  TRY(const std::string last_position, decode_cursor(page, cursor_tag));
  if (last_position.empty()) return default_position;
  const auto number = parse_uint(last_position, "cursor");
  if (!number || *number > default_position) return fail(errors::CursorInvalid{});
  return *number;
}

std::string encode_cursor(char cursor_tag, std::string_view last_position) {
  return to_base64url(cursor_tag + std::string(last_position));
}

}  // namespace cc::state

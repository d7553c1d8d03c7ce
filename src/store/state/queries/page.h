// Cursor-based pagination. A query reads one item more than requested to find out whether there is a next page.
#pragma once

#include <cstdint>
#include <string>
#include <string_view>

#include "base/result.h"
#include "store/state/queries/queries.h"

namespace cc::state {

// Each cursor is tagged with its kind, so that it cannot be used with another kind of list.
constexpr char kReleasePageCursorTag = 'r';
constexpr char kAuditPageCursorTag = 'u';
constexpr char kAddressPageCursorTag = 'k';  // for configs and drafts

// Returns the position after which the page starts, or "" for the first page. Fails with invalid_argument if the limit
// or the cursor is invalid, or the cursor is of another kind.
Result<std::string> decode_cursor(const PageRequest& page, char cursor_tag);
// Like decode_cursor(), for descending numbers. `default_position` is both the first page's position and the maximum.
Result<std::uint64_t> decode_numeric_cursor(const PageRequest& page, char cursor_tag, std::uint64_t default_position);

std::string encode_cursor(char cursor_tag, std::string_view last_position);

// Appends `item` and returns true. If the page is already full, sets its cursor to `get_position(last item)` and
// returns false instead.
template <class T, class CursorFn>
bool try_add_to_page(Page<T>& page, std::size_t limit, char cursor_tag, T item, const CursorFn& get_position) {
  if (page.items.size() == limit) {
    page.next_cursor = encode_cursor(cursor_tag, get_position(page.items.back()));
    return false;
  }
  page.items.push_back(std::move(item));
  return true;
}

}  // namespace cc::state

// Pages of a list: cursors, and reading one item more than requested to find out whether there is a next page.
#pragma once

#include <cstdint>
#include <string>
#include <string_view>

#include "base/result.h"
#include "store/state/queries/queries.h"

namespace cc::state {

// Types of cursors for lists of releases and audit records, by number.
constexpr char kReleaseCursorKind = 'r';
constexpr char kAuditCursorKind = 'u';
constexpr char kAddressCursorKind = 'k';  // of configs and drafts

// The position after which the page begins, from the cursor; "" at the start. invalid_argument for an invalid limit, or
// a cursor of another list.
Result<std::string> decode_cursor(const PageRequest& page, char cursor_kind);
Result<std::uint64_t> decode_numeric_cursor(const PageRequest& page, char cursor_kind, std::uint64_t default_position);

std::string encode_cursor(char cursor_kind, std::string_view last_position);

// Adds an item until the page is full; then sets the cursor and returns false. `get_position` returns the position of
// an item.
template <class T, class CursorFn>
bool try_add_to_page(Page<T>& page, std::size_t limit, char cursor_kind, T item, const CursorFn& get_position) {
  if (page.items.size() == limit) {
    page.next_cursor = encode_cursor(cursor_kind, get_position(page.items.back()));
    return false;
  }
  page.items.push_back(std::move(item));
  return true;
}

}  // namespace cc::state

// Pages of a list: cursors, and reading one item more than requested to find out whether there is a next page.
#pragma once

#include <cstdint>
#include <string>
#include <string_view>

#include "base/result.h"
#include "store/state/queries/queries.h"

namespace cc::state {

// Types of cursors for lists of releases and audit records, by number.
constexpr char kReleaseCursor = 'r';
constexpr char kAuditCursor = 'u';
constexpr char kAddressCursor = 'k';  // of configs and drafts

// The position after which the page begins, from the cursor; "" at the start. invalid_argument for an invalid limit, or
// a cursor of another list.
Result<std::string> decode_cursor(const PageRequest& page, char kind);
Result<std::uint64_t> decode_numeric_cursor(const PageRequest& page, char kind, std::uint64_t start);

std::string encode_cursor(char kind, std::string_view last);

// Adds an item until the page is full; then sets the cursor and returns false. `cursor_value` returns the position of an item.
template <class T, class CursorFn>
bool add_to_page(Page<T>& page, std::size_t limit, char kind, T item, const CursorFn& cursor_value) {
  if (page.items.size() == limit) {
    page.next = encode_cursor(kind, cursor_value(page.items.back()));
    return false;
  }
  page.items.push_back(std::move(item));
  return true;
}

}  // namespace cc::state

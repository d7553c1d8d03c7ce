// The content of a config as the items of an Apollo namespace. A change of an item keeps all other lines of the text.
#pragma once

#include <optional>
#include <string>
#include <string_view>

#include "base/result.h"
#include "documents/keys/flat_keys.h"
#include "model/types.h"

namespace cc::api::apollo {

struct NamespaceContent {
  bool is_text = false;  // NamespaceName::is_text: the only item is `content`
  Format format = Format::properties;
  std::optional<std::string> text;  // absent: there is neither a config nor a draft
};

// The items, as a client of Apollo gets them. invalid_argument if the text is not valid in its format.
Result<FlatKeyValues> extract_items(const NamespaceContent& content);

struct ItemChange {
  enum class Kind { create, update, create_or_update, remove } kind = Kind::create;
  std::string key, value;
};
// The text after the change. not_found if the item to update or remove is missing. invalid_argument if the item to
// create exists, or if the text cannot be changed so that only this item differs.
Result<std::string> apply_item_change(const NamespaceContent& content, ItemChange change);

// The error for a missing item.
Error item_not_found_error(std::string_view key);
// The item with this key, or else the first whose key differs only in upper and lower case; or null.
const FlatKeyValue* find_item(const FlatKeyValues& items, std::string_view key);

}  // namespace cc::api::apollo

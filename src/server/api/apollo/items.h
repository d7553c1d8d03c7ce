// The content of a config as the items of an Apollo namespace. A change of an item keeps all other lines of the text.
#pragma once

#include <optional>
#include <span>
#include <string>
#include <string_view>

#include "base/result.h"
#include "documents/keys/flat_keys.h"
#include "model/types.h"

namespace cc::api::apollo {

struct NamespaceContent {
  bool is_text = false;  // NamespaceName::is_text: the only item is `content`
  ConfigFormat format = ConfigFormat::properties;
  std::optional<std::string> text;  // absent: there is neither a config nor a draft
};

// Adds the keys that an Apollo client gets of a config. The value added last wins.
void merge_items_into(FlatKeyValues& items, ConfigFormat format, std::span<const FlatDocument> documents);
// Returns the items as an Apollo client sees them. Fails with invalid_argument if the text does not parse.
Result<FlatKeyValues> extract_items(const NamespaceContent& content);

struct ItemChange {
  enum class Kind { create, update, create_or_update, remove } kind = Kind::create;
  std::string key, value;
};
// Returns the text with the change applied. Fails with not_found if the item to update or remove is missing, and with
// invalid_argument if the item to create exists or the edit would affect other items.
Result<std::string> apply_item_change(const NamespaceContent& content, ItemChange change);

Error item_not_found_error(std::string_view key);
// Returns the item with this key, or else the first case-insensitive match, or null.
const FlatKeyValue* find_item(const FlatKeyValues& items, std::string_view key);

}  // namespace cc::api::apollo

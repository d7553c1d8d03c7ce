#include "server/api/apollo/items.h"

#include <algorithm>
#include <map>
#include <utility>

#include <fmt/format.h>

#include "base/text/text.h"
#include "documents/formats/format.h"
#include "documents/keys/copy_keys.h"
#include "documents/keys/set_value.h"
#include "model/quote.h"
#include "server/service/configs/property_sources.h"

namespace cc::api::apollo {
namespace {

constexpr std::string_view kTextItem = "content";

std::map<std::string, std::string> items_by_key(FlatKeys items) {
  std::map<std::string, std::string> by_key;
  for (FlatKey& item : items)
    by_key.emplace(std::move(item.key), std::move(item.value));
  return by_key;
}

Result<std::string> edited_text(const NamespaceContent& content, const ItemChange& change, bool exists) {
  const std::string text = content.text.value_or("");
  if (change.kind == ItemChange::Kind::remove) {
    const CopiedKey removed{.document = 0, .key = change.key, .from = std::nullopt};
    return copy_keys(content.format, text, text, {&removed, 1});
  }
  // Unlike set_value(), it also replaces a key that has several lines.
  if (exists && content.format == Format::properties) return set_key(content.format, text, 0, change.key, change.value);
  return set_value(content.format, text, change.key, change.value, /*may_add=*/true);
}

}  // namespace

Error no_item(std::string_view key) {
  return {Code::not_found, fmt::format("there is no item {} in this namespace", quote(key))};
}

const FlatKey* find_item(const FlatKeys& items, std::string_view key) {
  auto at = std::ranges::find(items, key, &FlatKey::key);
  if (at == items.end())
    at = std::ranges::find_if(items, [&](const FlatKey& item) { return equal_ignoring_case(item.key, key); });
  return at == items.end() ? nullptr : &*at;
}

Result<FlatKeys> items_of(const NamespaceContent& content) {
  if (!content.text) return FlatKeys{};
  if (content.is_text) return FlatKeys{{.key = std::string(kTextItem), .value = *content.text}};
  if (auto valid = check_format(content.format, *content.text); !valid)
    return fail(std::move(valid).error().with_context("the draft is not valid; correct or discard it"));
  TRY(const FlatDocuments documents, flatten(content.format, *content.text));
  FlatKeys items;
  merge(items, documents, service::kNoProfile);
  return items;
}

Result<std::string> change_item(const NamespaceContent& content, ItemChange change) {
  using enum ItemChange::Kind;
  if (content.is_text && (change.key != kTextItem || change.kind == remove)) {
    return fail(Code::invalid_argument,
                "this namespace is one text: set its item \"content\", or delete it with config-center delete");
  }
  TRY(FlatKeys items, items_of(content));
  if (const FlatKey* const item = find_item(items, change.key)) change.key = item->key;
  auto wanted = items_by_key(std::move(items));
  const bool exists = wanted.contains(change.key);
  if (exists && change.kind == create) {
    return fail(Code::invalid_argument,
                fmt::format("the item {} exists already: update it with PUT", quote(change.key)));
  }
  if (!exists && (change.kind == update || change.kind == remove)) return fail(no_item(change.key));
  if (content.is_text) return change.value;

  if (change.kind == remove) {
    wanted.erase(change.key);
  } else {
    wanted[change.key] = change.value;
  }
  auto text = edited_text(content, change, exists);
  if (text) {
    auto edited = items_of({.is_text = false, .format = content.format, .text = *text});
    if (edited && items_by_key(*std::move(edited)) == wanted) return text;
  }
  return fail(Code::invalid_argument,
              fmt::format("the item {} cannot be changed alone in this {} config: send the whole text, with "
                          "config-center draft save or PUT /v1/drafts",
                          quote(change.key), to_string(content.format)));
}

}  // namespace cc::api::apollo

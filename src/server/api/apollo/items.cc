#include "server/api/apollo/items.h"

#include <algorithm>
#include <map>
#include <utility>

#include <fmt/format.h>

#include "base/text/text.h"
#include "documents/edit/set_value.h"
#include "documents/formats/format.h"
#include "model/quote.h"
#include "server/service/reads/property_sources.h"

namespace cc::api::apollo {
namespace {

constexpr std::string_view kTextItem = "content";

std::map<std::string, std::string> items_by_key(FlatKeyValues items) {
  std::map<std::string, std::string> by_key;
  for (FlatKeyValue& item : items)
    by_key.emplace(std::move(item.key), std::move(item.value));
  return by_key;
}

Result<std::string> edit_text(const NamespaceContent& content, const ItemChange& change) {
  const bool removes = change.kind == ItemChange::Kind::remove;
  return edit_key(
      content.format, content.text.value_or(""),
      {.key = change.key, .value = removes ? std::nullopt : std::optional(change.value), .add_if_missing = true});
}

}  // namespace

Error item_not_found_error(std::string_view key) {
  return {Code::not_found, fmt::format("there is no item {} in this namespace", quote_for_message(key))};
}

const FlatKeyValue* find_item(const FlatKeyValues& items, std::string_view key) {
  auto it = std::ranges::find(items, key, &FlatKeyValue::key);
  if (it == items.end())
    it = std::ranges::find_if(items, [&](const FlatKeyValue& item) { return equals_ignore_case(item.key, key); });
  return it == items.end() ? nullptr : &*it;
}

void merge_items_into(FlatKeyValues& items, ConfigFormat format, std::span<const FlatDocument> documents) {
  // Apollo serves all items, even if one of them is Spring's condition for a profile.
  if (format == ConfigFormat::properties && documents.size() == 1 &&
      !should_merge_document(documents.front(), service::kDefaultSpringProfiles)) {
    const FlatDocument unconditional{.keys = documents.front().keys};
    return merge_documents_into(items, {&unconditional, 1}, service::kDefaultSpringProfiles, Spelling::spring);
  }
  merge_documents_into(items, documents, service::kDefaultSpringProfiles, Spelling::spring);
}

Result<FlatKeyValues> extract_items(const NamespaceContent& content) {
  if (!content.text) return FlatKeyValues{};
  if (content.is_text) return FlatKeyValues{{.key = std::string(kTextItem), .value = *content.text}};
  if (auto valid = validate_syntax(content.format, *content.text); !valid)
    return fail(std::move(valid).error().with_context("the draft is not valid; correct or discard it"));
  TRY(const FlatDocuments documents, flatten_config(content.format, *content.text));
  FlatKeyValues items;
  merge_items_into(items, content.format, documents);
  return items;
}

Result<std::string> apply_item_change(const NamespaceContent& content, ItemChange change) {
  using enum ItemChange::Kind;
  if (content.is_text && (change.key != kTextItem || change.kind == remove)) {
    return fail(Code::invalid_argument,
                "this namespace is one text: set its item \"content\", or delete it with config-center delete");
  }
  TRY(FlatKeyValues items, extract_items(content));
  if (const FlatKeyValue* const item = find_item(items, change.key)) change.key = item->key;
  auto expected = items_by_key(std::move(items));
  const bool exists = expected.contains(change.key);
  if (exists && change.kind == create) {
    return fail(Code::invalid_argument,
                fmt::format("the item {} exists already: update it with PUT", quote_for_message(change.key)));
  }
  if (!exists && (change.kind == update || change.kind == remove)) return fail(item_not_found_error(change.key));
  if (content.is_text) return change.value;

  if (change.kind == remove) {
    expected.erase(change.key);
  } else {
    expected[change.key] = change.value;
  }
  auto text = edit_text(content, change);
  if (text) {
    auto edited = extract_items({.is_text = false, .format = content.format, .text = *text});
    if (edited && items_by_key(*std::move(edited)) == expected) return text;
  }
  return fail(Code::invalid_argument,
              fmt::format("the item {} cannot be changed alone in this {} config: send the whole text, with "
                          "config-center draft save or PUT /v1/drafts",
                          quote_for_message(change.key), to_string(content.format)));
}

}  // namespace cc::api::apollo

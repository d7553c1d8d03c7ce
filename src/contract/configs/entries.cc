#include "contract/configs/entries.h"

#include <string_view>

namespace cc::contract {
namespace {

// In the order of FlatValueType.
const std::vector<std::string_view>& value_type_names() {
  static const std::vector<std::string_view> kNames{"string", "number", "boolean", "null", "empty_list", "empty_map"};
  return kNames;
}

std::string_view value_type_name(FlatValueType type) {
  return value_type_names().at(static_cast<std::size_t>(type));
}

FlatValueType parse_value_type(const std::string& name) {
  for (std::size_t index = 0; index < value_type_names().size(); ++index)
    if (value_type_names()[index] == name) return static_cast<FlatValueType>(index);
  return FlatValueType::text;
}

}  // namespace

const Codec& get_codec(TypeTag<FlatValueType>) {
  return converting_codec<FlatValueType, std::string, value_type_name, parse_value_type>(
      [](json::object& named_schemas) { return make_enum_schema(named_schemas, {}, {}, value_type_names()); });
}

RecordDescriptor describe(TypeTag<Entry> tag) {
  using T = Entry;
  return make_descriptor(
      tag,
      {.name = "Entry",
       .description = "A scalar, a null, or an empty list or map. Aliases and merge keys are expanded. Of a repeated "
                      "key, only the last value is listed"},
      member<&T::document_index>("document", "The index of its document in the content, from 0"),
      member<&T::section>("section", "The profiles of that document, or its number as in #2; empty for the main one"),
      member<&T::key>("key", "The full name, such as server.hosts[0]"),
      member<&T::value>("value", "The text as written, without quotes and escapes"),
      member<&T::type>("type", "Always string in properties and env"),
      member<&T::needs_quotes>("needs_quotes", "A string that would have another type without quotes").omit_empty(),
      member<&T::is_editable>("editable", "False for a list or a map, and for a value inside an alias"),
      member<&T::line>("line", "The line of the value").with_schema(kPositiveIntegerSchema),
      member<&T::begin>("begin", "The offset of the value with its quotes, in bytes of UTF-8"),
      member<&T::end>("end", "The offset after it"),
      member<&T::comment>("comment", "The comments directly above it and at the end of its line").omit_empty());
}

RecordDescriptor describe(TypeTag<KeyEdit> tag) {
  using T = KeyEdit;
  return make_descriptor(
      tag, {.name = "KeyEdit"}, member<&T::key>("key", "As in an entry"),
      member<&T::value>("value", "The text without quotes and escapes; null removes the key").nullable(),
      member<&T::document_index>("document", "Default: the only document with the key; for a new key, the main one"),
      member<&T::add_if_missing>("add", "Add the key if it is missing").omit_empty(),
      member<&T::is_string>("string", "Write a string, even if it looks like a number or a boolean").omit_empty(),
      member<&T::infers_type>("infer_type", "Choose the type as for a new key. Default: a string stays one")
          .omit_empty());
}

RecordDescriptor describe(TypeTag<ContentWithEdits> tag) {
  using T = ContentWithEdits;
  return make_descriptor(tag, {.name = "ContentWithEdits"}, member<&T::format>("format"),
                         member<&T::content>("content"),
                         member<&T::edits>("edits", "Applied in order; at most 20 in one request").omit_empty());
}

RecordDescriptor describe(TypeTag<ListEntriesRequest> tag) {
  return make_descriptor(tag, {.name = "EntriesRequest", .example = R"({"items": [{"format": "yaml",
                   "content": "pool:\n  size: 5 # small\n", "edits": [{"key": "pool.size", "value": "20"}]}]})"},
                         member<&ListEntriesRequest::items>("items").with_schema(R"({"maxItems": 100})"));
}

RecordDescriptor describe(TypeTag<ContentEntries> tag) {
  using T = ContentEntries;
  return make_descriptor(
      tag, {.name = "ContentEntries"},
      member<&T::edited_content>("content", "The content after all edits; absent without edits, and after an error"),
      member<&T::entries>("entries", "After all edits, in the order of the content; empty for text and XML"),
      member<&T::error>("error"),
      member<&T::failed_edit_index>("failed_edit", "The index of the edit that caused the error, if one did"));
}

RecordDescriptor describe(TypeTag<ListEntriesResponse> tag) {
  return make_descriptor(tag, {.name = "EntriesResult", .example = R"({"items": [{
                   "content": "pool:\n  size: 20 # small\n",
                   "entries": [{"document": 0, "section": "", "key": "pool.size", "value": "20", "type": "number",
                     "editable": true, "line": 2, "begin": 14, "end": 16, "comment": "small"}]}]})"},
                         member<&ListEntriesResponse::items>("items"));
}

}  // namespace cc::contract

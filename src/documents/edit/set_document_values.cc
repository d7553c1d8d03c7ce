#include "documents/edit/set_document_values.h"

#include <vector>

#include "documents/edit/set_value.h"
#include "documents/keys/errors.h"
#include "documents/keys/parsed_config.h"

namespace cc {

Result<std::string> set_document_values(ConfigFormat format, std::string_view content,
                                        std::span<const DocumentValue> values, const Deadline& deadline) {
  if (values.empty()) return std::string(content);
  const ParsedConfig config(format, content);
  std::vector<KeyEdit> scalars;
  std::vector<const DocumentValue*> lists;
  for (const DocumentValue& entry : values) {
    const FlatKeyValue* const old = config.index(entry.document_index).find(entry.key);
    if (old == nullptr || old->type == FlatValueType::empty_list) {
      lists.push_back(&entry);
    } else {
      scalars.push_back({.key = entry.key, .value = entry.value, .document_index = entry.document_index});
    }
  }
  std::size_t failed = 0;
  TRY(std::string text, edit_keys(format, content, scalars, failed));
  for (const DocumentValue* const list : lists) {
    if (deadline.is_expired()) return fail(errors::WritingValuesTimedOut{});
    TRY(text, set_document_value(format, text, list->document_index, list->key, list->value));
  }
  return text;
}

}  // namespace cc

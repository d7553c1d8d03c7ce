#include "documents/edit/copy_keys.h"

#include <algorithm>
#include <map>
#include <utility>
#include <vector>

#include <boost/json.hpp>
#include <fmt/format.h>
#include <fmt/ranges.h>

#include "base/text/text.h"
#include "documents/edit/key_editor.h"
#include "documents/edit/set_value.h"
#include "documents/formats/env.h"
#include "documents/formats/format.h"
#include "documents/keys/errors.h"
#include "documents/keys/flat_keys.h"
#include "documents/keys/key_patterns.h"
#include "documents/keys/properties_text.h"
#include "documents/keys/tree_node.h"

namespace cc {
namespace {

using DocumentKeyMaps = std::vector<std::map<std::string, std::string>>;

Result<DocumentKeyMaps> flatten_to_maps(ConfigFormat format, std::string_view content) {
  TRY(const FlatDocuments documents, flatten_config(format, content));
  DocumentKeyMaps out;
  for (const FlatDocument& document : documents) {
    auto& keys = out.emplace_back();
    for (const FlatKeyValue& entry : document.keys)
      keys.emplace(entry.key, entry.value);
  }
  return out;
}

// Visits the key itself or, for a list, its items.
template <class Visit>
void for_each_key_or_item(const std::map<std::string, std::string>& keys, const std::string& key, const Visit& visit) {
  if (const auto itself = keys.find(key); itself != keys.end()) visit(*itself);
  const std::string items = key + "[";
  for (auto it = keys.lower_bound(items); it != keys.end() && it->first.starts_with(items); ++it) {
    if (find_list_index_offset(it->first, key.size()) == key.size()) visit(*it);
  }
}

Result<DocumentKeyMaps> compute_expected_keys(ConfigFormat format, std::string_view target, std::string_view source,
                                              std::span<const KeyCopySpec> copies) {
  TRY(DocumentKeyMaps expected, flatten_to_maps(format, target));
  TRY(const DocumentKeyMaps source_keys, flatten_to_maps(format, source));
  for (const KeyCopySpec& copy : copies) {
    if (copy.target_document_index >= expected.size()) expected.resize(copy.target_document_index + 1);
    auto& keys = expected[copy.target_document_index];
    std::vector<std::string> old;
    for_each_key_or_item(keys, copy.target_key, [&](const auto& part) { old.push_back(part.first); });
    for (const std::string& old_key : old)
      keys.erase(old_key);
    if (!copy.source_key || copy.source_document_index >= source_keys.size()) continue;
    for_each_key_or_item(source_keys[copy.source_document_index], *copy.source_key, [&](const auto& part) {
      keys.insert_or_assign(copy.target_key + part.first.substr(copy.source_key->size()), part.second);
    });
  }
  return expected;
}

std::unexpected<Error> key_not_copyable_error(std::string_view key) {
  return fail(errors::KeyNotCopyable{.key = key});
}

// Rejects changes that would also change another key, because of an anchor or a merge key.
Result<> verify_keys(ConfigFormat format, const std::string& text, DocumentKeyMaps expected) {
  if (auto valid = validate_syntax(format, text); !valid)
    return fail(std::move(valid).error().with_context(errors::InvalidWithCopiedKeys{}));
  TRY(DocumentKeyMaps current, flatten_to_maps(format, text));
  std::erase_if(current, [](const auto& keys) { return keys.empty(); });
  std::erase_if(expected, [](const auto& keys) { return keys.empty(); });
  if (current == expected) return {};
  std::string first;
  for (std::size_t i = 0; first.empty() && i < std::min(current.size(), expected.size()); ++i) {
    for (const auto& [key, value] : current[i])
      if (const auto same = expected[i].find(key);
          first.empty() && (same == expected[i].end() || same->second != value))
        first = key;
    for (const auto& [key, value] : expected[i])
      if (first.empty() && !current[i].contains(key)) first = key;
  }
  return key_not_copyable_error(first);
}

std::string apply_edits(std::string_view content, const std::vector<TextEdit>& edits) {
  // Sorted by position; at the same position, insertions come first.
  std::multimap<std::pair<std::size_t, bool>, const TextEdit*> sorted;
  for (const TextEdit& edit : edits)
    sorted.emplace(std::pair(edit.offset, edit.size != 0), &edit);
  const bool ends_lines_with_cr = content.contains("\r\n");
  std::string out;
  std::size_t pos = 0;
  for (const auto& [unused, edit] : sorted) {
    if (edit->offset < pos) continue;  // the caller parses and checks the result
    out += content.substr(pos, edit->offset - pos);
    pos = edit->offset + edit->size;
    if (!edit->replacement.contains('\n')) {
      out += edit->replacement;
      continue;
    }
    for (const char c : edit->replacement) {
      if (c == '\r') continue;
      if (c == '\n' && ends_lines_with_cr) out += '\r';
      out += c;
    }
  }
  return out.append(content.substr(pos));
}

// Numbers and booleans are written without quotes, everything else with quotes.
std::string format_literal(std::string_view value) {
  const TreeNodePtr plain = resolve_plain_scalar(value);
  return plain->kind == TreeNodeKind::number_or_bool && plain->text == value
             ? std::string(value)
             : boost::json::serialize(boost::json::string(value));
}

// Replaces aliases by their values, because the target text does not have their anchors.
IndexedDocument expand_aliases(const KeyEditor& editor, ConfigFormat format, std::string_view content,
                               std::span<const KeyCopySpec> copies) {
  IndexedDocument text{std::string(content), editor.locate_keys(content)};
  if (format != ConfigFormat::yaml) return text;
  std::vector<TextEdit> edits;
  const auto values = flatten_to_maps(format, content);
  for (const KeyCopySpec& copy : copies) {
    const std::size_t index =
        copy.source_key ? text.find_key_index(copy.source_document_index, *copy.source_key) : KeyLocation::kNoIndex;
    if (index == KeyLocation::kNoIndex || !text.keys[index].value_span ||
        !text.slice(*text.keys[index].value_span).starts_with('*'))
      continue;
    const TextSpan span = *text.keys[index].value_span;
    const auto value = (*values)[copy.source_document_index].find(*copy.source_key);
    if (value != (*values)[copy.source_document_index].end())
      edits.push_back({span.offset, span.size, format_literal(value->second)});
  }
  if (edits.empty()) return text;
  std::string changed = apply_edits(content, edits);
  std::vector<KeyLocation> keys = editor.locate_keys(changed);
  return {std::move(changed), std::move(keys)};
}

Result<std::string> copy_in_tree(const KeyEditor& editor, ConfigFormat format, std::string_view target,
                                 std::string_view source_text, std::span<const KeyCopySpec> copies,
                                 const Deadline& deadline) {
  const IndexedDocument source = expand_aliases(editor, format, source_text, copies);
  const auto find_source = [&](const KeyCopySpec& copy) -> const KeyLocation* {
    const std::size_t index = source.find_key_index(copy.source_document_index, *copy.source_key);
    return index == KeyLocation::kNoIndex ? nullptr : &source.keys[index];
  };

  // First replaces all values at once. Then adds and removes keys one by one, because each such change moves the
  // other keys.
  std::vector<TextEdit> edits;
  std::vector<const KeyCopySpec*> others;
  const IndexedDocument text{std::string(target), editor.locate_keys(target)};
  for (const KeyCopySpec& copy : copies) {
    const std::size_t index = text.find_key_index(copy.target_document_index, copy.target_key);
    if (index == KeyLocation::kNoIndex || !copy.source_key) {
      others.push_back(&copy);
      continue;
    }
    const KeyLocation* const source_key = find_source(copy);
    auto edit =
        source_key == nullptr ? std::nullopt : editor.replace_value(text, text.keys[index], source, *source_key);
    if (!edit) return key_not_copyable_error(copy.target_key);
    edits.push_back(*std::move(edit));
  }
  std::string content = apply_edits(target, edits);
  for (const KeyCopySpec* copy : others) {
    if (deadline.is_expired()) return fail(errors::CopyingKeysTimedOut{});
    const IndexedDocument current{content, editor.locate_keys(content)};
    const std::size_t index = current.find_key_index(copy->target_document_index, copy->target_key);
    std::optional<TextEdit> edit;
    if (!copy->source_key) {
      if (index == KeyLocation::kNoIndex) continue;
      edit = editor.remove_key(current, current.keys[index]);
    } else if (const KeyLocation* const source_key = find_source(*copy)) {
      edit = editor.add_key(current, copy->target_document_index, copy->target_key, source, *source_key);
    } else {
      continue;  // an alias repeats it; the caller checks that it does so in the result too
    }
    if (!edit) return key_not_copyable_error(copy->target_key);
    content = apply_edits(content, {*std::move(edit)});
  }
  return content;
}

// A document in which the key "v" has this value.
std::string make_single_key_document(ConfigFormat format, const std::string& literal) {
  if (format == ConfigFormat::json) return fmt::format("{{\"v\": {}}}", literal);
  return fmt::format("v{} {}\n", format == ConfigFormat::toml ? " =" : ":", literal);
}

// The notation of a new value for a key that had the value `old`.
Result<std::string> choose_literal(ConfigFormat format, const std::string& key, std::string_view old,
                                   std::string_view value) {
  const TreeNodePtr expected = resolve_plain_scalar(value);
  const bool is_number =
      resolve_plain_scalar(old)->kind == TreeNodeKind::number_or_bool && expected->kind == TreeNodeKind::number_or_bool;
  for (std::string& literal : make_literal_candidates(format, old, value)) {
    const std::string document = make_single_key_document(format, literal);
    if (!validate_syntax(format, document)) continue;
    const auto parsed = flatten_to_maps(format, document);
    if (!parsed || parsed->size() != 1 || parsed->front().size() != 1 || parsed->front().begin()->first != "v")
      continue;
    const std::string& actual = parsed->front().begin()->second;
    if (actual == value || (is_number && actual == expected->text)) return std::move(literal);
  }
  return key_not_copyable_error(key);
}

Result<std::string> format_list_literal(const IndexedDocument& text, std::size_t list, std::string_view value) {
  bool has_numbers = true;
  for (const KeyLocation& item : text.keys) {
    if (item.parent_index != list) continue;
    if (item.kind != KeyLocation::Kind::scalar) {
      return fail(errors::KeyIsListOfMaps{.key = text.keys[list].key});
    }
    has_numbers = has_numbers && item.value_span &&
                  resolve_plain_scalar(text.slice(*item.value_span))->kind == TreeNodeKind::number_or_bool;
  }
  std::vector<std::string> items;
  for (const std::string_view item : split(value, ','))
    items.push_back(has_numbers ? format_literal(trim(item)) : boost::json::serialize(boost::json::string(trim(item))));
  return fmt::format("[{}]", fmt::join(items, ", "));
}

std::string make_property_lines(const DocumentKeyMaps& documents, std::size_t document, const std::string& key,
                                std::string_view value) {
  const bool is_list = document < documents.size() && !documents[document].contains(key);
  if (!is_list) return format_property_line(key, value);
  std::string lines;
  std::size_t index = 0;
  for (const std::string_view item : split(value, ','))
    lines += format_property_line(fmt::format("{}[{}]", key, index++), trim(item));
  return lines;
}

}  // namespace

Result<std::string> copy_keys(ConfigFormat format, std::string_view target, std::string_view source,
                              std::span<const KeyCopySpec> keys, const Deadline& deadline) {
  if (keys.empty()) return std::string(target);
  const std::string_view bom = target.starts_with(kByteOrderMark) ? kByteOrderMark : "";
  target.remove_prefix(bom.size());
  if (source.starts_with(kByteOrderMark)) source.remove_prefix(kByteOrderMark.size());
  TRY(DocumentKeyMaps expected, compute_expected_keys(format, target, source, keys));
  std::string changed;
  if (format == ConfigFormat::properties) {
    changed = apply_edits(target, copy_property_lines(target, source, keys));
  } else if (format == ConfigFormat::env) {
    changed = apply_edits(target, copy_env_lines(target, source, keys));
  } else {
    TRY(changed, copy_in_tree(get_key_editor(format), format, target, source, keys, deadline));
  }
  TRYV(verify_keys(format, changed, std::move(expected)));
  return std::string(bom) + changed;
}

Result<std::string> remove_key(ConfigFormat format, std::string_view content, const std::string& key) {
  if (!can_flatten(format)) return fail(errors::FormatHasNoKeysToSet{.format = to_string(format)});
  TRY(const DocumentKeyMaps documents, flatten_to_maps(format, content));
  std::vector<KeyCopySpec> removed;
  for (std::size_t document = 0; document < documents.size(); ++document) {
    bool has_key = false;
    for_each_key_or_item(documents[document], key, [&](const auto&) { has_key = true; });
    if (has_key)
      removed.push_back({.target_document_index = document,
                         .target_key = key,
                         .source_document_index = 0,
                         .source_key = std::nullopt});
  }
  if (removed.empty()) return fail(errors::KeyNotInDocument{.key = key});
  auto changed = removed.size() == 1 ? copy_keys(format, content, content, removed) : key_not_copyable_error(key);
  if (!changed) return fail(errors::KeyNotChangeableAlone{.key = key});
  return changed;
}

AliasTargetMap find_aliased_keys(ConfigFormat format, std::string_view content) {
  if (format != ConfigFormat::yaml || !content.contains('&') || !content.contains('*')) return {};
  if (content.starts_with(kByteOrderMark)) content.remove_prefix(kByteOrderMark.size());
  const FlatDocuments documents = flatten_config_with_lines(format, content).value_or(FlatDocuments());
  const IndexedDocument text{std::string(content), get_key_editor(format).locate_keys(content)};
  AliasTargetMap repeated;
  for (std::size_t document = 0; document < documents.size(); ++document) {
    std::map<std::pair<std::size_t, std::string_view>, std::string_view> written;  // keys, by line and value
    for (std::size_t i = 0; i < documents[document].keys.size(); ++i) {
      const FlatKeyValue& entry = documents[document].keys[i];
      const auto [first, is_new] = written.try_emplace({documents[document].line_numbers[i], entry.value}, entry.key);
      if (is_new) continue;
      const std::size_t index = text.find_key_index(document, entry.key);
      if (index == KeyLocation::kNoIndex ||
          (text.keys[index].value_span && text.slice(*text.keys[index].value_span).starts_with('*')))
        repeated.emplace(std::pair(document, entry.key), first->second);
    }
  }
  return repeated;
}

Result<std::string> set_document_value(ConfigFormat format, std::string_view content, std::size_t document_index,
                                       const std::string& key, std::string_view value) {
  const std::string_view text = content.starts_with(kByteOrderMark) ? content.substr(kByteOrderMark.size()) : content;
  if (format == ConfigFormat::properties) {
    TRY(const DocumentKeyMaps documents, flatten_to_maps(format, text));
    const KeyCopySpec copies{.target_document_index = document_index, .target_key = key, .source_key = key};
    return copy_keys(format, content, make_property_lines(documents, document_index, key, value), {&copies, 1});
  }
  if (format == ConfigFormat::env) {
    if (!is_valid_env_name(key)) return key_not_copyable_error(key);
    const KeyCopySpec copies{.target_document_index = document_index, .target_key = key, .source_key = key};
    return copy_keys(format, content, key + "=" + format_env_value(value), {&copies, 1});
  }
  const IndexedDocument outlined{std::string(text), get_key_editor(format).locate_keys(text)};
  const std::size_t index = outlined.find_key_index(document_index, key);
  if (index == KeyLocation::kNoIndex) return key_not_copyable_error(key);
  const KeyLocation& old = outlined.keys[index];
  std::string literal;
  if (old.kind == KeyLocation::Kind::list) {
    TRY(literal, format_list_literal(outlined, index, value));
  } else {
    TRY(literal, choose_literal(format, key, old.value_span ? outlined.slice(*old.value_span) : "", value));
  }
  const std::string source = make_single_key_document(format, old.tag + literal);
  std::vector<KeyCopySpec> copies{{.target_document_index = document_index, .target_key = key, .source_key = "v"}};
  TRY(const std::string changed, copy_in_tree(get_key_editor(format), format, text, source, copies, {}));
  for (const auto& [repeat, original] : find_aliased_keys(format, text))
    if (repeat.first == document_index && original == key)
      copies.push_back({.target_document_index = document_index, .target_key = repeat.second, .source_key = "v"});
  TRY(DocumentKeyMaps expected, compute_expected_keys(format, text, source, copies));
  TRYV(verify_keys(format, changed, std::move(expected)));
  return std::string(content.substr(0, content.size() - text.size())) + changed;
}

Result<std::string> set_document_value_multiline(ConfigFormat format, std::string_view content,
                                                 std::size_t document_index, const std::string& key,
                                                 const std::string& value) {
  if (std::string_view lines = value; format == ConfigFormat::yaml && lines.ends_with('\n')) {
    lines.remove_suffix(1);
    std::string block = "v: |\n";
    for (const std::string_view line : split(lines, '\n'))
      block.append("  ").append(line).push_back('\n');
    // A block scalar cannot hold every string, such as one that starts with a space.
    const auto parsed = validate_syntax(format, block) ? flatten_config(format, block) : Result<FlatDocuments>();
    const KeyCopySpec copies{.target_document_index = document_index, .target_key = key, .source_key = "v"};
    if (parsed && !parsed->empty() && parsed->front().keys == FlatKeyValues{{"v", value}}) {
      if (auto changed = copy_keys(format, content, block, {&copies, 1})) return changed;
    }
  }
  return set_document_value(format, content, document_index, key, value);
}

}  // namespace cc

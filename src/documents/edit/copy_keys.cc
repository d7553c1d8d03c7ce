#include "documents/edit/copy_keys.h"

#include <algorithm>
#include <map>
#include <utility>
#include <vector>

#include "base/text/text.h"
#include "documents/edit/key_editor.h"
#include "documents/formats/format.h"
#include "documents/keys/errors.h"
#include "documents/keys/flat_keys.h"
#include "documents/keys/key_patterns.h"
#include "documents/keys/key_positions.h"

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
  auto parsed = flatten_to_maps(format, text);
  if (!parsed) return fail(std::move(parsed).error().with_context(errors::InvalidWithCopiedKeys{}));
  DocumentKeyMaps& current = *parsed;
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

// Puts `key` after the key that precedes `source_key` in its map, and creates the maps that the target lacks.
std::optional<InsertionPoint> mirror_position(const IndexedDocument& target, std::size_t document_index,
                                              std::string_view key, const Document& source,
                                              const KeyLocation& source_key) {
  InsertionPoint point;
  const KeyLocation* child = &source_key;
  for (;; child = child->parent) {
    if (child->name == nullptr) return std::nullopt;
    point.names.emplace(point.names.begin(), source.slice({child->name->offset, child->name->range.end}));
    const std::string_view rest = std::string_view(source_key.key).substr(child->parent->key.size());
    if (!key.ends_with(rest)) return std::nullopt;
    point.parent = target.find(document_index, key.substr(0, key.size() - rest.size()));
    if (point.parent != nullptr) break;
    if (child->parent->parent == nullptr) return target.document.roots.empty() ? std::optional(point) : std::nullopt;
  }
  if (!point.parent->children.empty()) point.previous = point.parent->children.back();
  for (const KeyLocation* before : child->parent->children) {
    if (before == child) break;
    const KeyLocation* const same =
        target.find(document_index, point.parent->key + before->key.substr(child->parent->key.size()));
    if (same != nullptr && same->parent == point.parent) point.previous = same;
  }
  return point;
}

Result<std::string> copy_in_tree(const IndexedDocument& target, const IndexedDocument& source,
                                 std::span<const KeyCopySpec> copies, const Deadline& deadline) {
  // First replaces all values at once. Then adds and removes keys one by one, because each such change moves the
  // other keys.
  std::vector<TextEdit> edits;
  std::vector<const KeyCopySpec*> others;
  for (const KeyCopySpec& copy : copies) {
    const KeyLocation* const old = target.find(copy.target_document_index, copy.target_key);
    if (old == nullptr || !copy.source_key) {
      others.push_back(&copy);
      continue;
    }
    const KeyLocation* const from = source.find(copy.source_document_index, *copy.source_key);
    auto edit =
        from == nullptr ? std::nullopt : replace_value(target.document, *old, extract_literal(source.document, *from));
    if (!edit) return key_not_copyable_error(copy.target_key);
    edits.push_back(*std::move(edit));
  }
  std::string content = apply_edits(target.document.content, std::move(edits));
  for (const KeyCopySpec* copy : others) {
    if (deadline.is_expired()) return fail(errors::CopyingKeysTimedOut{});
    const auto current = IndexedDocument::parse(target.document.format, content);
    if (!current) break;  // the caller reports it
    std::optional<TextEdit> edit;
    if (!copy->source_key) {
      const KeyLocation* const old = current->find(copy->target_document_index, copy->target_key);
      if (old == nullptr) continue;
      edit = erase_key(current->document, *old);
    } else if (const KeyLocation* const from = source.find(copy->source_document_index, *copy->source_key)) {
      if (const auto point =
              mirror_position(*current, copy->target_document_index, copy->target_key, source.document, *from))
        edit = insert_key(current->document, *point, extract_literal(source.document, *from));
    } else {
      continue;  // an alias repeats it; the caller checks that it does so in the result too
    }
    if (!edit) return key_not_copyable_error(copy->target_key);
    content = apply_edits(content, {*std::move(edit)});
  }
  return content;
}

}  // namespace

Result<std::string> copy_keys(ConfigFormat format, std::string_view target, std::string_view source,
                              std::span<const KeyCopySpec> keys, const Deadline& deadline) {
  if (keys.empty()) return std::string(target);
  const std::string_view bom = target.starts_with(kByteOrderMark) ? kByteOrderMark : "";
  target.remove_prefix(bom.size());
  if (source.starts_with(kByteOrderMark)) source.remove_prefix(kByteOrderMark.size());
  TRY(DocumentKeyMaps expected, compute_expected_keys(format, target, source, keys));
  TRY(const IndexedDocument into, IndexedDocument::parse(format, target));
  TRY(const IndexedDocument from, IndexedDocument::parse(format, source));
  std::string changed;
  if (is_key_value_format(format)) {
    changed = apply_edits(target, copy_lines(into.document, from.document, keys));
  } else {
    TRY(changed, copy_in_tree(into, from, keys, deadline));
  }
  TRYV(verify_keys(format, changed, std::move(expected)));
  return std::string(bom) + changed;
}

AliasTargetMap find_aliased_keys(ConfigFormat format, std::string_view content) {
  AliasTargetMap repeated;
  if (format != ConfigFormat::yaml || !might_have_yaml_aliases(content)) return repeated;
  const Result<Document> document = parse_document(format, content);
  if (!document) return repeated;
  std::map<const DocumentNode*, std::string> first_keys;
  for_each_key(*document, KeyWalk::expanded, [&](const KeyPosition& position) {
    if (!position.value->children.empty()) return;
    const auto [first, is_new] = first_keys.try_emplace(&position.value->definition(), position.path);
    if (!is_new) repeated.emplace(std::pair(position.document_index, std::string(position.path)), first->second);
  });
  return repeated;
}

}  // namespace cc

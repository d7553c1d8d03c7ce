#include "documents/edit/key_editor.h"

#include <algorithm>

namespace cc {

IndexedDocument::IndexedDocument(std::string text, std::vector<KeyLocation> locations)
    : content(std::move(text)), keys(std::move(locations)) {
  for (std::size_t i = 0; i < keys.size(); ++i)
    index_by_key_.insert_or_assign({keys[i].document_index, keys[i].key}, i);
}

std::size_t IndexedDocument::find_key_index(std::size_t document_index, std::string_view key) const {
  const auto found = index_by_key_.find(std::pair(document_index, std::string(key)));
  return found == index_by_key_.end() ? KeyLocation::kNoIndex : found->second;
}

std::optional<InsertionPoint> find_insertion_point(const IndexedDocument& target, std::size_t document_index,
                                                   std::string_view key, const IndexedDocument& source,
                                                   const KeyLocation& source_key) {
  InsertionPoint point;
  const KeyLocation* child = &source_key;
  std::string_view target_parent_key;
  for (;; child = &source.keys[child->parent_index]) {
    const KeyLocation* const parent =
        child->parent_index == KeyLocation::kNoIndex ? nullptr : &source.keys[child->parent_index];
    const std::string_view rest = std::string_view(source_key.key).substr(parent == nullptr ? 0 : parent->key.size());
    if (!key.ends_with(rest)) return std::nullopt;
    target_parent_key = key.substr(0, key.size() - rest.size());
    if (parent == nullptr) {
      if (!target_parent_key.empty() || child->is_list_item) return std::nullopt;
      break;
    }
    point.parent_index = target.find_key_index(document_index, target_parent_key);
    if (point.parent_index != KeyLocation::kNoIndex) {
      if (target.keys[point.parent_index].kind != KeyLocation::Kind::map) return std::nullopt;
      break;
    }
    if (parent->is_list_item) return std::nullopt;
    point.missing_parents.insert(point.missing_parents.begin(), parent);
  }

  for (std::size_t i = 0; i < target.keys.size(); ++i) {
    if (target.keys[i].document_index != document_index || target.keys[i].parent_index != point.parent_index) continue;
    if (target.keys[i].is_list_item) return std::nullopt;
    point.sibling_indexes.push_back(i);
  }
  if (point.sibling_indexes.empty()) return point;
  point.previous_sibling_index = point.sibling_indexes.back();
  const std::size_t prefix =
      child->parent_index == KeyLocation::kNoIndex ? 0 : source.keys[child->parent_index].key.size();
  for (auto pos = static_cast<std::size_t>(child - source.keys.data()); pos-- > 0;) {
    const KeyLocation& before = source.keys[pos];
    if (before.document_index != source_key.document_index || before.parent_index != child->parent_index) continue;
    const std::size_t same =
        target.find_key_index(document_index, std::string(target_parent_key) + before.key.substr(prefix));
    if (same == KeyLocation::kNoIndex || target.keys[same].parent_index != point.parent_index) continue;
    point.previous_sibling_index = same;
    break;
  }
  return point;
}

const KeyLocation& find_outermost_removable_key(const IndexedDocument& document, const KeyLocation& key) {
  const KeyLocation* found = &key;
  while (found->parent_index != KeyLocation::kNoIndex && !document.keys[found->parent_index].is_list_item &&
         std::ranges::count(document.keys, found->parent_index, &KeyLocation::parent_index) == 1)
    found = &document.keys[found->parent_index];
  return *found;
}

std::optional<TextEdit> remove_flow_entry(const IndexedDocument& document, const KeyLocation& key) {
  if (!key.value_span) return std::nullopt;
  const auto is_sibling = [&](const KeyLocation& other) {
    return other.document_index == key.document_index && other.parent_index == key.parent_index && &other != &key;
  };
  const auto number = &key - document.keys.data();
  const auto next = std::find_if(document.keys.begin() + number, document.keys.end(), is_sibling);
  if (next != document.keys.end()) return TextEdit{key.name_begin, next->name_begin - key.name_begin, ""};
  const std::size_t end = key.value_span->offset + key.value_span->size;
  const auto previous = std::find_if(document.keys.rend() - number, document.keys.rend(), is_sibling);
  if (previous == document.keys.rend()) return TextEdit{key.name_begin, end - key.name_begin, ""};
  if (!previous->value_span) return std::nullopt;
  const std::size_t begin = previous->value_span->offset + previous->value_span->size;
  return TextEdit{begin, end - begin, ""};
}

std::string join_key_path(const std::string& path, const std::string& name) {
  return path.empty() || name.starts_with('[') ? path + name : path + "." + name;
}

const KeyEditor& get_key_editor(ConfigFormat format) {
  return format == ConfigFormat::json   ? json_key_editor()
         : format == ConfigFormat::toml ? toml_key_editor()
                                        : yaml_key_editor();
}

std::size_t line_start(std::string_view content, std::size_t pos) noexcept {
  return content.substr(0, pos).rfind('\n') + 1;  // npos + 1 is 0
}

std::size_t next_line_start(std::string_view content, std::size_t pos) noexcept {
  const std::size_t newline = content.find('\n', pos);
  return newline == std::string_view::npos ? content.size() : newline + 1;
}

std::string shift_indentation(std::string_view text, std::ptrdiff_t columns) {
  std::string out;
  for (std::size_t pos = 0; pos < text.size();) {
    const std::size_t next = next_line_start(text, pos);
    std::string_view line = text.substr(pos, next - pos);
    if (pos > 0 && columns < 0) {
      const std::size_t indent = std::min(line.find_first_not_of(' '), line.size());
      line.remove_prefix(std::min(indent, static_cast<std::size_t>(-columns)));
    } else if (pos > 0 && columns > 0 && line.find_first_not_of("\r\n") != std::string_view::npos) {
      out.append(static_cast<std::size_t>(columns), ' ');
    }
    out += line;
    pos = next;
  }
  return out;
}

}  // namespace cc

#include "documents/edit/key_editor.h"

#include <algorithm>

namespace cc {

IndexedDocument::IndexedDocument(std::string text, std::vector<KeyLocation> locations)
    : content(std::move(text)), keys(std::move(locations)) {
  for (std::size_t i = 0; i < keys.size(); ++i)
    index_by_key_.insert_or_assign({keys[i].document, keys[i].key}, i);
}

std::size_t IndexedDocument::find(std::size_t document, std::string_view key) const {
  const auto found = index_by_key_.find(std::pair(document, std::string(key)));
  return found == index_by_key_.end() ? KeyLocation::kNone : found->second;
}

std::optional<InsertionPoint> find_insertion_point(const IndexedDocument& target, std::size_t document, std::string_view key,
                                         const IndexedDocument& source, const KeyLocation& source_key) {
  InsertionPoint point;
  const KeyLocation* child = &source_key;
  std::string_view target_parent_key;
  for (;; child = &source.keys[child->parent]) {
    const KeyLocation* const parent = child->parent == KeyLocation::kNone ? nullptr : &source.keys[child->parent];
    const std::string_view rest = std::string_view(source_key.key).substr(parent == nullptr ? 0 : parent->key.size());
    if (!key.ends_with(rest)) return std::nullopt;
    target_parent_key = key.substr(0, key.size() - rest.size());
    if (parent == nullptr) {
      if (!target_parent_key.empty() || child->is_list_item) return std::nullopt;
      break;
    }
    point.parent = target.find(document, target_parent_key);
    if (point.parent != KeyLocation::kNone) {
      if (target.keys[point.parent].kind != KeyLocation::Kind::map) return std::nullopt;
      break;
    }
    if (parent->is_list_item) return std::nullopt;
    point.missing_parents.insert(point.missing_parents.begin(), parent);
  }

  for (std::size_t i = 0; i < target.keys.size(); ++i) {
    if (target.keys[i].document != document || target.keys[i].parent != point.parent) continue;
    if (target.keys[i].is_list_item) return std::nullopt;
    point.siblings.push_back(i);
  }
  if (point.siblings.empty()) return point;
  point.previous_sibling = point.siblings.back();
  const std::size_t prefix = child->parent == KeyLocation::kNone ? 0 : source.keys[child->parent].key.size();
  for (auto pos = static_cast<std::size_t>(child - source.keys.data()); pos-- > 0;) {
    const KeyLocation& before = source.keys[pos];
    if (before.document != source_key.document || before.parent != child->parent) continue;
    const std::size_t same = target.find(document, std::string(target_parent_key) + before.key.substr(prefix));
    if (same == KeyLocation::kNone || target.keys[same].parent != point.parent) continue;
    point.previous_sibling = same;
    break;
  }
  return point;
}

const KeyLocation& find_removal_root(const IndexedDocument& text, const KeyLocation& key) {
  const KeyLocation* found = &key;
  while (found->parent != KeyLocation::kNone && !text.keys[found->parent].is_list_item &&
         std::ranges::count(text.keys, found->parent, &KeyLocation::parent) == 1)
    found = &text.keys[found->parent];
  return *found;
}

std::optional<TextEdit> remove_flow_entry(const IndexedDocument& text, const KeyLocation& key) {
  if (!key.value) return std::nullopt;
  const auto is_sibling = [&](const KeyLocation& other) {
    return other.document == key.document && other.parent == key.parent && &other != &key;
  };
  const auto number = &key - text.keys.data();
  const auto next = std::find_if(text.keys.begin() + number, text.keys.end(), is_sibling);
  if (next != text.keys.end()) return TextEdit{key.name_begin, next->name_begin - key.name_begin, ""};
  const std::size_t end = key.value->offset + key.value->size;
  const auto previous = std::find_if(text.keys.rend() - number, text.keys.rend(), is_sibling);
  if (previous == text.keys.rend()) return TextEdit{key.name_begin, end - key.name_begin, ""};
  if (!previous->value) return std::nullopt;
  const std::size_t begin = previous->value->offset + previous->value->size;
  return TextEdit{begin, end - begin, ""};
}

std::string join_key(const std::string& path, const std::string& name) {
  return path.empty() || name.starts_with('[') ? path + name : path + "." + name;
}

const KeyEditor& get_key_editor(Format format) {
  return format == Format::json ? json_key_editor() : format == Format::toml ? toml_key_editor() : yaml_key_editor();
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

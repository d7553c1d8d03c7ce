// Keys in the text of TOML.
#include <algorithm>
#include <utility>

#include "base/text/text.h"
#include "documents/edit/key_editor.h"
#include "documents/formats/toml.h"

namespace cc {
namespace {

class TomlKeyLocator {
 public:
  explicit TomlKeyLocator(std::string_view content) : offsets_(content) {}
  std::vector<KeyLocation> keys;

  void add_table(const toml::table& table, std::size_t owner, const std::string& path, bool in_brackets) {
    for (const auto& [key, value] : members_in_source_order(table)) {
      keys.push_back({.key = join_key_path(path, std::string(key->str())),
                      .parent_index = owner,
                      .in_flow_collection = in_brackets,
                      .name_begin = offsets_.to_offset(key->source().begin),
                      .name_end = offsets_.to_offset(key->source().end)});
      add_value(*value, keys.size() - 1, in_brackets);
    }
  }

 private:
  void add_value(const toml::node& node, std::size_t owner, bool in_brackets) {
    const std::string path = keys[owner].key;
    const toml::table* const table = node.as_table();
    const toml::array* const array = node.as_array();
    const bool has_headers =
        (table != nullptr && !table->is_inline()) ||
        (array != nullptr && !array->empty() && array->get(0)->is_table() && !array->get(0)->as_table()->is_inline());
    if (!has_headers) {
      const std::size_t begin = offsets_.to_offset(node.source().begin);
      keys[owner].value_span = TextSpan{begin, offsets_.to_offset(node.source().end) - begin};
    }
    if (table != nullptr) {
      keys[owner].kind = KeyLocation::Kind::map;
      add_table(*table, owner, path, in_brackets || !has_headers);
    } else if (array != nullptr) {
      keys[owner].kind = KeyLocation::Kind::list;
      for (std::size_t i = 0; i < array->size(); ++i) {
        const std::size_t begin = offsets_.to_offset((*array)[i].source().begin);
        keys.push_back({.key = path + "[" + std::to_string(i) + "]",
                        .parent_index = owner,
                        .is_list_item = true,
                        .in_flow_collection = in_brackets || !has_headers,
                        .name_begin = begin,
                        .name_end = begin});
        add_value((*array)[i], keys.size() - 1, in_brackets || !has_headers);
      }
    }
  }

  TomlOffsetIndex offsets_;
};

std::string toml_name(const IndexedDocument& text, const KeyLocation& key) {
  return text.content.substr(key.name_begin, key.name_end - key.name_begin);
}

// The path of the maps that contain a key: "server.tls".
std::string toml_path(const IndexedDocument& text, const KeyLocation& key) {
  std::string path;
  for (std::size_t at = key.parent_index; at != KeyLocation::kNoIndex; at = text.keys[at].parent_index)
    path.insert(0, toml_name(text, text.keys[at]) + (path.empty() ? "" : "."));
  return path;
}

class TomlKeyEditor final : public KeyEditor {
 public:
  std::vector<KeyLocation> locate_keys(std::string_view content) const override {
    const toml::parse_result parsed = toml::parse(content);
    if (!parsed) return {};
    TomlKeyLocator locator(content);
    locator.add_table(parsed.table(), KeyLocation::kNoIndex, "", false);
    return std::move(locator.keys);
  }

  std::optional<TextEdit> replace_value(const IndexedDocument&, const KeyLocation& target_key,
                                        const IndexedDocument& source, const KeyLocation& source_key) const override {
    if (!target_key.value_span || !source_key.value_span) return std::nullopt;
    return TextEdit{target_key.value_span->offset, target_key.value_span->size,
                    std::string(source.slice(*source_key.value_span))};
  }

  std::optional<TextEdit> add_key(const IndexedDocument& target, std::size_t document, std::string_view key,
                                  const IndexedDocument& source, const KeyLocation& source_key) const override {
    const auto point = find_insertion_point(target, document, key, source, source_key);
    if (!point || !source_key.value_span) return std::nullopt;
    const std::string_view content = target.content;
    const std::string in_brackets = " = " + std::string(source.slice(*source_key.value_span)),
                      value = in_brackets + "\n";
    std::string name;
    for (const KeyLocation* map : point->missing_parents)
      name += toml_name(source, *map) + ".";
    name += toml_name(source, source_key);

    // Inserts the key next to another key with a value, because a line before a header would belong to another table.
    const bool is_new_table = point->parent_index == KeyLocation::kNoIndex && !point->missing_parents.empty();
    std::size_t neighbor = KeyLocation::kNoIndex;
    for (const std::size_t index : point->sibling_indexes) {
      if (!is_new_table && target.keys[index].value_span &&
          (neighbor == KeyLocation::kNoIndex || index <= point->previous_sibling_index))
        neighbor = index;
    }
    if (neighbor != KeyLocation::kNoIndex) {
      const KeyLocation& sibling = target.keys[neighbor];
      if (sibling.in_flow_collection)
        return TextEdit{sibling.value_span->offset + sibling.value_span->size, 0, ", " + name + in_brackets};
      const std::size_t begin = line_start(content, sibling.name_begin);
      return add_line(content, next_line_start(content, sibling.value_span->offset + sibling.value_span->size),
                      std::string(content.substr(begin, sibling.name_begin - begin)) + name + value);
    }
    if (point->parent_index == KeyLocation::kNoIndex && !is_new_table) return TextEdit{0, 0, name + value};
    if (point->parent_index != KeyLocation::kNoIndex) {
      const KeyLocation& table = target.keys[point->parent_index];
      const std::size_t end = next_line_start(content, table.name_begin);
      if (trim(content.substr(table.name_end, end - table.name_end)).starts_with(']'))
        return add_line(content, end, name + value);
    }
    return add_line(content, content.size(),
                    (content.empty() ? "[" : "\n[") + toml_path(source, source_key) + "]\n" +
                        toml_name(source, source_key) + value);
  }

  std::optional<TextEdit> remove_key(const IndexedDocument& target, const KeyLocation& target_key) const override {
    const KeyLocation* root = &target_key;
    while (root->in_flow_collection && !target.keys[root->parent_index].is_list_item &&
           std::ranges::count(target.keys, root->parent_index, &KeyLocation::parent_index) == 1)
      root = &target.keys[root->parent_index];
    if (!root->value_span) return std::nullopt;
    if (root->in_flow_collection) return remove_flow_entry(target, *root);
    const std::size_t begin = line_start(target.content, root->name_begin);
    return TextEdit{begin, next_line_start(target.content, root->value_span->offset + root->value_span->size) - begin,
                    ""};
  }

 private:
  static TextEdit add_line(std::string_view content, std::size_t at, const std::string& line) {
    return TextEdit{at, 0, (at > 0 && content[at - 1] != '\n' ? "\n" : "") + line};
  }
};

}  // namespace

const KeyEditor& toml_key_editor() {
  static const TomlKeyEditor kEditor;
  return kEditor;
}

}  // namespace cc

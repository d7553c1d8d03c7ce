// Keys in the text of TOML.
#include <algorithm>
#include <utility>

#include "base/text/text.h"
#include "documents/formats/toml.h"
#include "documents/keys/key_text.h"

namespace cc {
namespace {

class TomlKeyTexts {
 public:
  explicit TomlKeyTexts(std::string_view content) : offsets_(content) {}
  std::vector<KeyText> keys;

  void add_table(const toml::table& table, std::size_t owner, const std::string& path, bool in_brackets) {
    for (const auto& [key, value] : members_in_order(table)) {
      keys.push_back({.key = key_of_member(path, std::string(key->str())),
                      .parent = owner,
                      .in_brackets = in_brackets,
                      .begin = offsets_.of(key->source().begin),
                      .after_name = offsets_.of(key->source().end)});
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
      const std::size_t begin = offsets_.of(node.source().begin);
      keys[owner].value = TextSpan{begin, offsets_.of(node.source().end) - begin};
    }
    if (table != nullptr) {
      keys[owner].kind = KeyText::Kind::map;
      add_table(*table, owner, path, in_brackets || !has_headers);
    } else if (array != nullptr) {
      keys[owner].kind = KeyText::Kind::list;
      for (std::size_t i = 0; i < array->size(); ++i) {
        const std::size_t begin = offsets_.of((*array)[i].source().begin);
        keys.push_back({.key = path + "[" + std::to_string(i) + "]",
                        .parent = owner,
                        .is_item = true,
                        .in_brackets = in_brackets || !has_headers,
                        .begin = begin,
                        .after_name = begin});
        add_value((*array)[i], keys.size() - 1, in_brackets || !has_headers);
      }
    }
  }

  TomlOffsets offsets_;
};

std::string toml_name(const OutlinedText& text, const KeyText& key) {
  return text.content.substr(key.begin, key.after_name - key.begin);
}

// The path of the maps that contain a key: "server.tls".
std::string toml_path(const OutlinedText& text, const KeyText& key) {
  std::string path;
  for (std::size_t at = key.parent; at != KeyText::kNone; at = text.keys[at].parent)
    path.insert(0, toml_name(text, text.keys[at]) + (path.empty() ? "" : "."));
  return path;
}

class TomlKeyEditor final : public KeyEditor {
 public:
  std::vector<KeyText> outline(std::string_view content) const override {
    const toml::parse_result parsed = toml::parse(content);
    if (!parsed) return {};
    TomlKeyTexts found(content);
    found.add_table(parsed.table(), KeyText::kNone, "", false);
    return std::move(found.keys);
  }

  std::optional<TextEdit> replace(const OutlinedText&, const KeyText& old, const OutlinedText& from,
                                  const KeyText& with) const override {
    if (!old.value || !with.value) return std::nullopt;
    return TextEdit{old.value->offset, old.value->size, std::string(from.raw(*with.value))};
  }

  std::optional<TextEdit> add(const OutlinedText& into, std::size_t document, std::string_view key,
                              const OutlinedText& from, const KeyText& with) const override {
    const auto place = place_for_key(into, document, key, from, with);
    if (!place || !with.value) return std::nullopt;
    const std::string_view content = into.content;
    const std::string in_brackets = " = " + std::string(from.raw(*with.value)), value = in_brackets + "\n";
    std::string name;
    for (const KeyText* map : place->missing)
      name += toml_name(from, *map) + ".";
    name += toml_name(from, with);

    // Inserts the key next to another key with a value, because a line before a header would belong to another table.
    const bool is_new_table = place->parent == KeyText::kNone && !place->missing.empty();
    std::size_t neighbour = KeyText::kNone;
    for (const std::size_t each : place->siblings) {
      if (!is_new_table && into.keys[each].value && (neighbour == KeyText::kNone || each <= place->after))
        neighbour = each;
    }
    if (neighbour != KeyText::kNone) {
      const KeyText& beside = into.keys[neighbour];
      if (beside.in_brackets) return TextEdit{beside.value->offset + beside.value->size, 0, ", " + name + in_brackets};
      const std::size_t begin = begin_of_line(content, beside.begin);
      return add_line(content, end_of_line(content, beside.value->offset + beside.value->size),
                      std::string(content.substr(begin, beside.begin - begin)) + name + value);
    }
    if (place->parent == KeyText::kNone && !is_new_table) return TextEdit{0, 0, name + value};
    if (place->parent != KeyText::kNone) {
      const KeyText& table = into.keys[place->parent];
      const std::size_t end = end_of_line(content, table.begin);
      if (trim(content.substr(table.after_name, end - table.after_name)).starts_with(']'))
        return add_line(content, end, name + value);
    }
    return add_line(content, content.size(),
                    (content.empty() ? "[" : "\n[") + toml_path(from, with) + "]\n" + toml_name(from, with) + value);
  }

  std::optional<TextEdit> remove(const OutlinedText& into, const KeyText& old) const override {
    const KeyText* all = &old;
    while (all->in_brackets && !into.keys[all->parent].is_item &&
           std::ranges::count(into.keys, all->parent, &KeyText::parent) == 1)
      all = &into.keys[all->parent];
    if (!all->value) return std::nullopt;
    if (all->in_brackets) return remove_in_brackets(into, *all);
    const std::size_t begin = begin_of_line(into.content, all->begin);
    return TextEdit{begin, end_of_line(into.content, all->value->offset + all->value->size) - begin, ""};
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

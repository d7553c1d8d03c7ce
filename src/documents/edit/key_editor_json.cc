// Keys in the text of JSON. New keys get the same layout as those next to them.
#include <algorithm>
#include <utility>

#include "documents/edit/key_editor.h"
#include "documents/keys/json_token.h"

namespace cc {
namespace {

constexpr std::string_view kJsonWhitespace = " \t\r\n";

struct OpenJsonCollection {
  bool is_map;
  std::size_t owner;
  std::string path;
  std::size_t member = KeyLocation::kNoIndex, items = 0;
};

std::size_t line_indentation(std::string_view content, std::size_t pos) {
  const std::size_t begin = line_start(content, pos);
  return std::min(content.find_first_not_of(" \t", begin), content.size()) - begin;
}

// The value, with its further lines indented for the position of the key.
std::string reindent_value(const IndexedDocument& source, const KeyLocation& source_key, std::size_t indentation) {
  return shift_indentation(source.slice(*source_key.value_span),
                           static_cast<std::ptrdiff_t>(indentation) -
                               static_cast<std::ptrdiff_t>(line_indentation(source.content, source_key.name_begin)));
}

// The text between a name and its value: ": ".
std::string_view name_separator(const IndexedDocument& text, const KeyLocation& key) {
  return text.slice({key.name_end, key.value_span->offset - key.name_end});
}

class JsonKeyEditor final : public KeyEditor {
 public:
  std::vector<KeyLocation> locate_keys(std::string_view content) const override {
    std::vector<KeyLocation> keys;
    std::vector<OpenJsonCollection> open;
    for (std::size_t pos = find_next_json_token(content, 0); pos < content.size();
         pos = find_next_json_token(content, pos)) {
      const char c = content[pos];
      if (c == '}' || c == ']') {
        if (open.empty()) return keys;
        if (open.back().owner != KeyLocation::kNoIndex) {
          TextSpan& value = *keys[open.back().owner].value_span;
          value.size = pos + 1 - value.offset;
        }
        open.pop_back();
        ++pos;
        continue;
      }
      const std::size_t begin = pos;
      const bool is_collection = c == '{' || c == '[';
      pos = skip_json_token(content, pos);
      if (!open.empty() && open.back().is_map && open.back().member == KeyLocation::kNoIndex) {
        const std::string name = unquote_json_string(content.substr(begin, pos - begin));
        keys.push_back({.key = join_key_path(open.back().path, name),
                        .parent_index = open.back().owner,
                        .in_flow_collection = true,
                        .name_begin = begin,
                        .name_end = pos});
        open.back().member = keys.size() - 1;
        continue;
      }
      std::size_t owner = KeyLocation::kNoIndex;
      std::string path = c == '[' ? "document" : "";
      if (!open.empty()) {
        OpenJsonCollection& parent = open.back();
        if (!parent.is_map) {
          keys.push_back({.key = parent.path + "[" + std::to_string(parent.items++) + "]",
                          .parent_index = parent.owner,
                          .is_list_item = true,
                          .in_flow_collection = true,
                          .name_begin = begin,
                          .name_end = begin});
          parent.member = keys.size() - 1;
        }
        owner = std::exchange(parent.member, KeyLocation::kNoIndex);
        KeyLocation& key = keys[owner];
        key.kind = c == '{' ? KeyLocation::Kind::map : c == '[' ? KeyLocation::Kind::list : KeyLocation::Kind::scalar;
        key.value_span = TextSpan{begin, pos - begin};
        path = key.key;
      }
      if (is_collection) open.push_back({.is_map = c == '{', .owner = owner, .path = std::move(path)});
    }
    return keys;
  }

  std::optional<TextEdit> replace_value(const IndexedDocument& target, const KeyLocation& target_key,
                                        const IndexedDocument& source, const KeyLocation& source_key) const override {
    return TextEdit{target_key.value_span->offset, target_key.value_span->size,
                    reindent_value(source, source_key, line_indentation(target.content, target_key.name_begin))};
  }

  std::optional<TextEdit> add_key(const IndexedDocument& target, std::size_t document, std::string_view key,
                                  const IndexedDocument& source, const KeyLocation& source_key) const override {
    const auto point = find_insertion_point(target, document, key, source, source_key);
    if (!point) return std::nullopt;
    const std::string_view content = target.content;
    if (point->previous_sibling_index == KeyLocation::kNoIndex) return add_to_empty(target, *point, source, source_key);
    const KeyLocation& neighbor = target.keys[point->previous_sibling_index];
    const std::size_t before = content.find_last_not_of(kJsonWhitespace, neighbor.name_begin - 1) + 1;
    std::string whitespace(content.substr(before, neighbor.name_begin - before));
    if (whitespace.empty() && name_separator(target, neighbor).size() > 1) whitespace = " ";
    const std::size_t pos = neighbor.value_span->offset + neighbor.value_span->size;
    return TextEdit{pos, 0, "," + whitespace + format_member(*point, source, source_key, whitespace)};
  }

  std::optional<TextEdit> remove_key(const IndexedDocument& target, const KeyLocation& target_key) const override {
    return remove_flow_entry(target, find_outermost_removable_key(target, target_key));
  }

 private:
  // `"name": value`, inside the missing maps. `whitespace` is the indentation.
  static std::string format_member(const InsertionPoint& point, const IndexedDocument& source,
                                   const KeyLocation& source_key, std::string whitespace) {
    const bool has_lines = whitespace.contains('\n');
    std::string begin, end;
    for (const KeyLocation* map : point.missing_parents) {
      const std::string outer = whitespace;
      if (has_lines) whitespace += "  ";
      begin += source.content.substr(map->name_begin, map->name_end - map->name_begin);
      begin.append(name_separator(source, *map)).append("{").append(has_lines ? whitespace : "");
      end.insert(0, (has_lines ? outer : "") + "}");
    }
    const std::size_t indentation = has_lines ? whitespace.size() - whitespace.rfind('\n') - 1 : 0;
    begin += source.content.substr(source_key.name_begin, source_key.name_end - source_key.name_begin);
    begin.append(name_separator(source, source_key)).append(reindent_value(source, source_key, indentation));
    return begin + end;
  }

  static std::optional<TextEdit> add_to_empty(const IndexedDocument& target, const InsertionPoint& point,
                                              const IndexedDocument& source, const KeyLocation& source_key) {
    const std::string_view content = target.content;
    TextSpan braces{content.find('{'), 0};
    if (point.parent_index != KeyLocation::kNoIndex) {
      braces = *target.keys[point.parent_index].value_span;
    } else if (braces.offset != std::string_view::npos) {
      braces.size = content.rfind('}') + 1 - braces.offset;
    }
    if (braces.size == 0) return std::nullopt;
    const std::string outer = "\n" + std::string(line_indentation(content, braces.offset), ' ');
    const std::string inner = outer + "  ";
    return TextEdit{braces.offset, braces.size,
                    "{" + inner + format_member(point, source, source_key, inner) + outer + "}"};
  }
};

}  // namespace

const KeyEditor& json_key_editor() {
  static const JsonKeyEditor kEditor;
  return kEditor;
}

}  // namespace cc

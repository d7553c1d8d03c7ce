// Keys in the text of JSON. New keys get the same layout as those next to them.
#include <algorithm>
#include <utility>

#include "documents/keys/json_token.h"
#include "documents/keys/key_text.h"

namespace cc {
namespace {

constexpr std::string_view kJsonBlanks = " \t\r\n";

struct OpenJson {
  bool is_map;
  std::size_t owner;
  std::string path;
  std::size_t member = KeyText::kNone, items = 0;
};

std::size_t indentation_of_line(std::string_view content, std::size_t at) {
  const std::size_t begin = begin_of_line(content, at);
  return std::min(content.find_first_not_of(" \t", begin), content.size()) - begin;
}

// The value, with its further lines indented for the position of the key.
std::string value_for(const OutlinedText& from, const KeyText& with, std::size_t indentation) {
  return shift_lines(from.raw(*with.value),
                     static_cast<std::ptrdiff_t>(indentation) -
                         static_cast<std::ptrdiff_t>(indentation_of_line(from.content, with.begin)));
}

// The text between a name and its value: ": ".
std::string_view colon_of(const OutlinedText& text, const KeyText& key) {
  return text.raw({key.after_name, key.value->offset - key.after_name});
}

class JsonKeyEditor final : public KeyEditor {
 public:
  std::vector<KeyText> outline(std::string_view content) const override {
    std::vector<KeyText> keys;
    std::vector<OpenJson> open;
    for (std::size_t at = find_json_token(content, 0); at < content.size(); at = find_json_token(content, at)) {
      const char c = content[at];
      if (c == '}' || c == ']') {
        if (open.empty()) return keys;
        if (open.back().owner != KeyText::kNone) {
          TextSpan& value = *keys[open.back().owner].value;
          value.size = at + 1 - value.offset;
        }
        open.pop_back();
        ++at;
        continue;
      }
      const std::size_t begin = at;
      const bool is_collection = c == '{' || c == '[';
      at = end_of_json_token(content, at);
      if (!open.empty() && open.back().is_map && open.back().member == KeyText::kNone) {
        const std::string name = text_of_json(content.substr(begin, at - begin));
        keys.push_back({.key = key_of_member(open.back().path, name),
                        .parent = open.back().owner,
                        .in_brackets = true,
                        .begin = begin,
                        .after_name = at});
        open.back().member = keys.size() - 1;
        continue;
      }
      std::size_t owner = KeyText::kNone;
      std::string path = c == '[' ? "document" : "";
      if (!open.empty()) {
        OpenJson& around = open.back();
        if (!around.is_map) {
          keys.push_back({.key = around.path + "[" + std::to_string(around.items++) + "]",
                          .parent = around.owner,
                          .is_item = true,
                          .in_brackets = true,
                          .begin = begin,
                          .after_name = begin});
          around.member = keys.size() - 1;
        }
        owner = std::exchange(around.member, KeyText::kNone);
        KeyText& key = keys[owner];
        key.kind = c == '{' ? KeyText::Kind::map : c == '[' ? KeyText::Kind::list : KeyText::Kind::scalar;
        key.value = TextSpan{begin, at - begin};
        path = key.key;
      }
      if (is_collection) open.push_back({.is_map = c == '{', .owner = owner, .path = std::move(path)});
    }
    return keys;
  }

  std::optional<TextEdit> replace(const OutlinedText& into, const KeyText& old, const OutlinedText& from,
                                  const KeyText& with) const override {
    return TextEdit{old.value->offset, old.value->size,
                    value_for(from, with, indentation_of_line(into.content, old.begin))};
  }

  std::optional<TextEdit> add(const OutlinedText& into, std::size_t document, std::string_view key,
                              const OutlinedText& from, const KeyText& with) const override {
    const auto place = place_for_key(into, document, key, from, with);
    if (!place) return std::nullopt;
    const std::string_view content = into.content;
    if (place->after == KeyText::kNone) return add_to_empty(into, *place, from, with);
    const KeyText& neighbour = into.keys[place->after];
    const std::size_t before = content.find_last_not_of(kJsonBlanks, neighbour.begin - 1) + 1;
    std::string blanks(content.substr(before, neighbour.begin - before));
    if (blanks.empty() && colon_of(into, neighbour).size() > 1) blanks = " ";
    const std::size_t at = neighbour.value->offset + neighbour.value->size;
    return TextEdit{at, 0, "," + blanks + member(*place, from, with, blanks)};
  }

  std::optional<TextEdit> remove(const OutlinedText& into, const KeyText& old) const override {
    return remove_in_brackets(into, outermost_with_only(into, old));
  }

 private:
  // `"name": value`, inside the missing maps. `blanks` is the indentation.
  static std::string member(const PlaceForKey& place, const OutlinedText& from, const KeyText& with,
                            std::string blanks) {
    const bool has_lines = blanks.contains('\n');
    std::string begin, end;
    for (const KeyText* map : place.missing) {
      const std::string outer = blanks;
      if (has_lines) blanks += "  ";
      begin += from.content.substr(map->begin, map->after_name - map->begin);
      begin.append(colon_of(from, *map)).append("{").append(has_lines ? blanks : "");
      end.insert(0, (has_lines ? outer : "") + "}");
    }
    const std::size_t indentation = has_lines ? blanks.size() - blanks.rfind('\n') - 1 : 0;
    begin += from.content.substr(with.begin, with.after_name - with.begin);
    begin.append(colon_of(from, with)).append(value_for(from, with, indentation));
    return begin + end;
  }

  static std::optional<TextEdit> add_to_empty(const OutlinedText& into, const PlaceForKey& place,
                                              const OutlinedText& from, const KeyText& with) {
    const std::string_view content = into.content;
    TextSpan braces{content.find('{'), 0};
    if (place.parent != KeyText::kNone) {
      braces = *into.keys[place.parent].value;
    } else if (braces.offset != std::string_view::npos) {
      braces.size = content.rfind('}') + 1 - braces.offset;
    }
    if (braces.size == 0) return std::nullopt;
    const std::string outer = "\n" + std::string(indentation_of_line(content, braces.offset), ' ');
    const std::string inner = outer + "  ";
    return TextEdit{braces.offset, braces.size, "{" + inner + member(place, from, with, inner) + outer + "}"};
  }
};

}  // namespace

const KeyEditor& json_key_editor() {
  static const JsonKeyEditor kEditor;
  return kEditor;
}

}  // namespace cc

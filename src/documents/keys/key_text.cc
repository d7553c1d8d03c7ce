#include "documents/keys/key_text.h"

#include <algorithm>

namespace cc {

OutlinedText::OutlinedText(std::string text, std::vector<KeyText> all)
    : content(std::move(text)), keys(std::move(all)) {
  for (std::size_t i = 0; i < keys.size(); ++i)
    places_.insert_or_assign({keys[i].document, keys[i].key}, i);
}

std::size_t OutlinedText::find(std::size_t document, std::string_view key) const {
  const auto found = places_.find(std::pair(document, std::string(key)));
  return found == places_.end() ? KeyText::kNone : found->second;
}

std::optional<PlaceForKey> place_for_key(const OutlinedText& into, std::size_t document, std::string_view key,
                                         const OutlinedText& from, const KeyText& with) {
  PlaceForKey place;
  const KeyText* below = &with;
  std::string_view around_in_into;
  for (;; below = &from.keys[below->parent]) {
    const KeyText* const around = below->parent == KeyText::kNone ? nullptr : &from.keys[below->parent];
    const std::string_view rest = std::string_view(with.key).substr(around == nullptr ? 0 : around->key.size());
    if (!key.ends_with(rest)) return std::nullopt;
    around_in_into = key.substr(0, key.size() - rest.size());
    if (around == nullptr) {
      if (!around_in_into.empty() || below->is_item) return std::nullopt;
      break;
    }
    place.parent = into.find(document, around_in_into);
    if (place.parent != KeyText::kNone) {
      if (into.keys[place.parent].kind != KeyText::Kind::map) return std::nullopt;
      break;
    }
    if (around->is_item) return std::nullopt;
    place.missing.insert(place.missing.begin(), around);
  }

  for (std::size_t i = 0; i < into.keys.size(); ++i) {
    if (into.keys[i].document != document || into.keys[i].parent != place.parent) continue;
    if (into.keys[i].is_item) return std::nullopt;
    place.siblings.push_back(i);
  }
  if (place.siblings.empty()) return place;
  place.after = place.siblings.back();
  const std::size_t prefix = below->parent == KeyText::kNone ? 0 : from.keys[below->parent].key.size();
  for (auto at = static_cast<std::size_t>(below - from.keys.data()); at-- > 0;) {
    const KeyText& before = from.keys[at];
    if (before.document != with.document || before.parent != below->parent) continue;
    const std::size_t same = into.find(document, std::string(around_in_into) + before.key.substr(prefix));
    if (same == KeyText::kNone || into.keys[same].parent != place.parent) continue;
    place.after = same;
    break;
  }
  return place;
}

const KeyText& outermost_with_only(const OutlinedText& text, const KeyText& key) {
  const KeyText* found = &key;
  while (found->parent != KeyText::kNone && !text.keys[found->parent].is_item &&
         std::ranges::count(text.keys, found->parent, &KeyText::parent) == 1)
    found = &text.keys[found->parent];
  return *found;
}

std::optional<TextEdit> remove_in_brackets(const OutlinedText& text, const KeyText& key) {
  if (!key.value) return std::nullopt;
  const auto is_beside = [&](const KeyText& other) {
    return other.document == key.document && other.parent == key.parent && &other != &key;
  };
  const auto number = &key - text.keys.data();
  const auto next = std::find_if(text.keys.begin() + number, text.keys.end(), is_beside);
  if (next != text.keys.end()) return TextEdit{key.begin, next->begin - key.begin, ""};
  const std::size_t end = key.value->offset + key.value->size;
  const auto previous = std::find_if(text.keys.rend() - number, text.keys.rend(), is_beside);
  if (previous == text.keys.rend()) return TextEdit{key.begin, end - key.begin, ""};
  if (!previous->value) return std::nullopt;
  const std::size_t begin = previous->value->offset + previous->value->size;
  return TextEdit{begin, end - begin, ""};
}

std::string key_of_member(const std::string& path, const std::string& name) {
  return path.empty() || name.starts_with('[') ? path + name : path + "." + name;
}

const KeyEditor& editor_of(Format format) {
  return format == Format::json ? json_key_editor() : format == Format::toml ? toml_key_editor() : yaml_key_editor();
}

std::size_t begin_of_line(std::string_view content, std::size_t at) noexcept {
  return content.substr(0, at).rfind('\n') + 1;  // npos + 1 is 0
}

std::size_t end_of_line(std::string_view content, std::size_t at) noexcept {
  const std::size_t newline = content.find('\n', at);
  return newline == std::string_view::npos ? content.size() : newline + 1;
}

std::string shift_lines(std::string_view text, std::ptrdiff_t by) {
  std::string out;
  for (std::size_t at = 0; at < text.size();) {
    const std::size_t next = end_of_line(text, at);
    std::string_view line = text.substr(at, next - at);
    if (at > 0 && by < 0) {
      const std::size_t blanks = std::min(line.find_first_not_of(' '), line.size());
      line.remove_prefix(std::min(blanks, static_cast<std::size_t>(-by)));
    } else if (at > 0 && by > 0 && line.find_first_not_of("\r\n") != std::string_view::npos) {
      out.append(static_cast<std::size_t>(by), ' ');
    }
    out += line;
    at = next;
  }
  return out;
}

}  // namespace cc

#include "documents/keys/changed_keys.h"

#include <algorithm>
#include <array>
#include <cstdint>
#include <cstring>
#include <functional>
#include <iterator>
#include <map>
#include <set>
#include <utility>

#include <fmt/format.h>

#include "base/text/text.h"
#include "documents/diff/diff.h"
#include "documents/keys/pairing.h"
#include "documents/keys/property_pattern.h"
#include "documents/keys/text_values.h"
#include "documents/keys/value_kind.h"
#include "documents/keys/written_keys.h"

namespace cc {
namespace {

using RowKind = ChangedKey::Kind;

std::string key_of_item(std::string_view key, std::size_t document) {
  return key.empty() ? fmt::format("(document {})", document + 1) : std::string(key) + document_suffix(document);
}

// An empty value and a mere placeholder give nothing away.
bool needs_mask(std::string_view key, std::string_view value) {
  return !value.empty() && !(is_placeholder_value(value) && value.find('}') == value.size() - 1) &&
         kind_of_value(key, value) == ValueKind::secret;
}

std::string shown_item(Format format, std::string_view key, const FlatKeys& parts) {
  if (!key.empty() && parts.size() == 1 && parts[0].key == key) return shown_value(format, parts[0]);
  std::string text;
  for (const FlatKey& each : parts) {
    const std::string_view member = std::string_view(each.key).substr(key.size());
    text.append(text.empty() ? "{" : ", ").append(member.substr(member.starts_with('.') ? 1 : 0));
    text.append(member.empty() ? "" : ": ").append(shown_value(format, each));
  }
  return text + "}";
}

class KeyRows {
 public:
  // `contents` must outlive this object.
  KeyRows(std::array<Format, 2> formats, std::array<const WrittenKeys*, 2> contents, const Pairing& pairing,
          std::string_view mask)
      : formats_(formats), contents_(contents), pairing_(pairing), mask_(mask) {
    for (const Pairing::Side side : {Pairing::before, Pairing::after})
      for (const FlatDocument& each : contents[side]->documents)
        values_[side].push_back(mask.empty() ? ValuesByKey() : values_by_key(each.keys));
    for (const Pairing::Side side : {Pairing::after, Pairing::before})
      for (std::size_t i = 0; i < contents[side]->documents.size(); ++i)
        add(side, i);
  }

  // Numbers are sorted by their value, and of two rows with one key the removed one is first.
  std::vector<ChangedKey> sorted() && {
    std::ranges::sort(rows_, [](const ChangedKey& a, const ChangedKey& b) {
      const int order = ::strverscmp(a.key.c_str(), b.key.c_str());
      return order != 0 ? order < 0 : std::pair(a.after.has_value(), a.kind) < std::pair(b.after.has_value(), b.kind);
    });
    return std::move(rows_);
  }

 private:
  static constexpr std::size_t kLongestItemName = 200;  // each row has a copy

  // The new side must be added first.
  void add(Pairing::Side side, std::size_t document) {
    const FlatDocument& values = contents_[side]->documents[document];
    std::map<std::string_view, ChangedKey> unpaired;
    for (const FlatKeys* keys : {&values.keys, &values.empty_maps}) {
      for (const FlatKey& value : *keys) {
        const std::vector<const Pairing::Item*> around = pairing_.items_around(side, document, value.key);
        ChangedKey row{.key = value.key + document_suffix(document)};
        for (const Pairing::Item* item : around) {
          if (!item->name.empty()) row.item_name = shown_name(side, document, *item, value);
          if (side == Pairing::after && item->moved && moved_.insert(item).second)
            add_moved(document, *item, value, row);
        }
        const FlatKey* const other = pairing_.other_value(side, document, value.key);
        if (side == Pairing::after && other == nullptr) added_.emplace(document, value.key);
        if (!around.back()->other) {
          unpaired.try_emplace(around.back()->key, std::move(row))
              .first->second.parts.push_back(masked(side, document, value));
        } else if (other == nullptr && (side == Pairing::after || !was_filled(document, value))) {
          (side == Pairing::after ? row.after : row.before) = shown(side, document, value);
          rows_.push_back(std::move(row));
        } else if (other != nullptr && side == Pairing::after) {
          if (keys == &values.keys && value.key.contains('*')) compare_order(*around.back(), *other, row);
          compare(document, *other, value, row);
        }
      }
    }
    for (auto& [key, row] : unpaired) {
      row.key = key_of_item(key, document);
      row.kind = RowKind::item;
      (side == Pairing::after ? row.after : row.before) = shown_item(formats_[side], key, row.parts);
      rows_.push_back(std::move(row));
    }
  }

  // `row` has the key and the name of the item.
  void add_row(ChangedKey row, RowKind kind, std::string before, std::string after) {
    row.kind = kind;
    row.before = std::move(before);
    row.after = std::move(after);
    rows_.push_back(std::move(row));
  }

  void compare(std::size_t document, const FlatKey& old, const FlatKey& now, const ChangedKey& row) {
    const std::size_t old_document = *pairing_.other_document(Pairing::after, document);
    if (!is_same_value(formats_[0], old, formats_[1], now))
      add_row(row, RowKind::value, shown(Pairing::before, old_document, old), shown(Pairing::after, document, now));
    const WrittenPaths &old_paths = contents_[0]->paths[old_document], &paths = contents_[1]->paths[document];
    const std::string& from = old_paths.contains(old.key) ? old_paths.at(old.key) : old.key;
    const std::string& to = paths.contains(now.key) ? paths.at(now.key) : now.key;
    if ((from == old.key) != (to == now.key) || without_list_indexes(from) != without_list_indexes(to))
      add_row(row, RowKind::moved, from, to);
  }

  // The order of keys counts only among patterns such as /admin/**, of which readers take the first that matches.
  void compare_order(const Pairing::Item& item, const FlatKey& old, const ChangedKey& row) {
    const FlatKey* const previous = std::exchange(last_pattern_[&item], &old);
    if (previous != nullptr && std::less()(&old, previous))
      add_row(row, RowKind::moved, "before " + previous->key, "after " + previous->key);
  }

  std::string shown(Pairing::Side side, std::size_t document, const FlatKey& value) const {
    return shown_value(formats_[side], masked(side, document, value));
  }

  bool hides(Pairing::Side side, std::size_t document, const FlatKey& value) const {
    return !mask_.empty() && needs_mask(name_for_judging(values_[side][document], value.key), value.value);
  }

  FlatKey masked(Pairing::Side side, std::size_t document, const FlatKey& value) const {
    return hides(side, document, value) ? FlatKey{value.key, std::string(mask_)} : value;
  }

  // The name can be a password, or the part of one before its "=".
  std::string_view shown_name(Pairing::Side side, std::size_t document, const Pairing::Item& item,
                              const FlatKey& value) const {
    const std::string_view name = item.name.substr(0, kLongestItemName);
    if (mask_.empty() || name.starts_with('-')) return name;
    const bool is_hidden = needs_mask("key", name) || (value.value.starts_with(name) && hides(side, document, value));
    return is_hidden ? std::string_view() : name;
  }

  void add_moved(std::size_t document, const Pairing::Item& item, const FlatKey& first, ChangedKey row) {
    if (item.key == first.key && item.name.empty())
      row.item_name = printable(shown(Pairing::after, document, first), kLongestItemName);
    row.key = key_of_item(item.key, document);
    add_row(row, RowKind::moved, key_of_item(item.other_key, *pairing_.other_document(Pairing::after, document)),
            row.key);
  }

  // Whether an old [] or {} has got members, whose rows say all.
  bool was_filled(std::size_t document, const FlatKey& value) const {
    if (value.type != ValueType::empty_list && value.type != ValueType::empty_map) return false;
    const std::string inside =
        *pairing_.other_key(Pairing::before, document, value.key) + (value.type == ValueType::empty_list ? '[' : '.');
    const std::size_t other = *pairing_.other_document(Pairing::before, document);
    const auto found = added_.lower_bound({other, inside});
    return found != added_.end() && found->first == other && found->second.starts_with(inside);
  }

  const std::array<Format, 2> formats_;
  const std::array<const WrittenKeys*, 2> contents_;
  const Pairing& pairing_;
  const std::string_view mask_;
  std::array<std::vector<ValuesByKey>, 2> values_;  // by side and document; only with a mask
  std::set<const Pairing::Item*> moved_;
  std::map<const Pairing::Item*, const FlatKey*> last_pattern_;  // its value on the old side
  std::set<std::pair<std::size_t, std::string_view>> added_;     // document and key
  std::vector<ChangedKey> rows_;
};

// For each byte of XML, whether a reader gets it: it is in a text, in CDATA or in the value of an attribute.
std::vector<bool> data_of_xml(std::string_view content) {
  const bool keeps_blanks = content.contains("xml:space");
  std::vector<bool> is_data;
  for (bool in_tag = false; !content.empty();) {
    const auto past = [&](std::string_view end) {
      return std::min(content.find(end, 1), content.size() - end.size()) + end.size();
    };
    std::pair<std::size_t, bool> part(1, false);  // its size, and whether it is data
    if (content.starts_with("<!--")) {
      part = {past("-->"), false};
    } else if (content.starts_with("<![CDATA[") || content.starts_with("<?")) {
      part = {past(content[1] == '?' ? "?>" : "]]>"), true};
    } else if (in_tag && (content[0] == '"' || content[0] == '\'')) {
      part = {past(content.substr(0, 1)), true};
    } else if (in_tag || content[0] == '<') {
      in_tag = content[0] != '>';
    } else {
      const std::string_view text = content.substr(0, content.find('<'));
      part = {text.size(), keeps_blanks || !trim(text).empty()};
    }
    is_data.insert(is_data.end(), part.first, part.second);
    content.remove_prefix(part.first);
  }
  return is_data;
}

// The lines of XML or text, with the values in them. In XML, blanks and empty lines between elements are layout.
class TextLines {
 public:
  struct Line {
    std::size_t number = 0;
    std::string_view text;
    std::string frame{};  // the text with a newline in the place of each value
    FlatKeys values{};
    FlatKeys continued{};       // the beginning of a value of several lines to which it belongs
    bool needs_quotes = false;  // to show blanks at its end, and in XML at its beginning
  };

  TextLines(Format format, std::string_view content) : is_xml_(format == Format::xml) {
    for (TextValue& value : values_in_text(format, content))
      if (value.value.data() != nullptr) values_.emplace(value.value.begin(), std::move(value));
    const std::vector<bool> is_data = is_xml_ ? data_of_xml(content) : std::vector(content.size(), true);
    const auto is_layout = [&](const char& c) {
      return !is_data[static_cast<std::size_t>(&c - content.data())] && trim({&c, 1}).empty();
    };
    for (std::size_t number = 1, begin = 0, end = 0; begin < content.size(); ++number, begin = end + 1) {
      end = std::min(content.find('\n', begin), content.size());
      std::string_view line = content.substr(begin, end - begin);
      if (line.ends_with('\r')) line.remove_suffix(1);
      while (!line.empty() && is_layout(line.front()))
        line.remove_prefix(1);
      while (!line.empty() && is_layout(line.back()))
        line.remove_suffix(1);
      if (line.empty() && !is_data[begin]) continue;
      lines_.emplace_back(number, line);
      text_.append(line).push_back('\n');
    }
  }

  const std::string& text() const { return text_; }

  // `index`: of a line of text(), from 1.
  Line line(std::size_t index) const {
    constexpr std::size_t kLongestCopy = 200;
    Line line{.number = lines_[index - 1].first, .text = lines_[index - 1].second};
    line.needs_quotes = is_xml_ ? trim(line.text) != line.text : line.text.ends_with(' ') || line.text.ends_with('\t');
    const char *from = line.text.data(), *const end = from + line.text.size();
    auto at = values_.lower_bound(from);
    for (at = at == values_.begin() ? at : std::prev(at); at != values_.end() && at->first <= end; ++at) {
      const TextValue& found = at->second;
      const char* const value_end = at->first + found.value.size();
      if (value_end < from) continue;
      const std::string key = found.name == kUnnamedLine ? fmt::format("line {}", line.number)
                                                         : found.scope + found.name.substr(0, kLongestCopy);
      if (at->first < from || value_end > end) {
        line.continued.push_back({key, std::string(found.value.substr(0, kLongestCopy))});
      } else {
        line.frame.append(std::exchange(from, value_end), at->first).push_back('\n');
        line.values.push_back({key, std::string(found.value)});
      }
    }
    line.frame.append(from, end);
    return line;
  }

 private:
  const bool is_xml_;
  std::map<const char*, TextValue> values_;
  std::vector<std::pair<std::size_t, std::string_view>> lines_;
  std::string text_;
};

std::string masked_in_line(const FlatKey& value, std::string_view mask) {
  return !mask.empty() && needs_mask(value.key, value.value) ? std::string(mask) : value.value;
}

std::string shown_line(const TextLines::Line& line, std::string_view mask) {
  const auto is_secret = [](const FlatKey& one) { return needs_mask(one.key, one.value); };
  // A line without values, such as a comment, can be an old setting.
  const auto names_password = [](const std::string& word) { return needs_mask(word, "x"); };
  if (!mask.empty() && (std::ranges::any_of(line.continued, is_secret) ||
                        (line.values.empty() &&
                         (needs_mask("", line.text) || std::ranges::any_of(words_of_key(line.text), names_password)))))
    return std::string(mask);
  std::string text;
  auto value = line.values.begin();
  for (const char c : line.frame)
    text += c == '\n' ? masked_in_line(*value++, mask) : std::string(1, c);
  return line.needs_quotes ? '"' + text + '"' : text;
}

ChangedKey row_of_line(TextLines::Line line, std::optional<std::string> ChangedKey::* side, std::string_view mask) {
  std::string text = shown_line(line, mask);
  ChangedKey row{.kind = RowKind::item, .parts = std::move(line.values), .line = line.number};
  row.parts.insert(row.parts.end(), line.continued.begin(), line.continued.end());
  row.key = row.parts.size() == 1 ? row.parts[0].key : fmt::format("line {}", line.number);
  row.*side = std::move(text);
  return row;
}

// A removed and an added line that differ only in values give a row for each such value.
class LineRows {
 public:
  // `joins_keys`: see `naming` of changed_keys().
  LineRows(const TextLines& before, const TextLines& after, std::string_view mask, bool joins_keys)
      : contents_{&before, &after}, mask_(mask), joins_keys_(joins_keys) {}

  std::vector<ChangedKey> rows() && {
    diff_lines(contents_[0]->text(), contents_[1]->text(), [&](const DiffLine& each) { add(each); });
    end_place(SIZE_MAX);
    return with_moved_lines();
  }

 private:
  // A line without a counterpart at its place.
  struct Single {
    std::size_t index = 0, place = 0;
  };

  void add(const DiffLine& each) {
    if (each.kind == DiffLine::Kind::same) return end_place(SIZE_MAX);
    if (each.kind == DiffLine::Kind::removed) {
      by_frame_.emplace((removed_[each.old_line] = contents_[0]->line(each.old_line)).frame, each.old_line);
      return;
    }
    TextLines::Line line = contents_[1]->line(each.new_line);
    const auto same = by_frame_.lower_bound({line.frame, 0});
    if (same == by_frame_.end() || same->first != line.frame)
      return add_single(std::move(line), each.new_line, &ChangedKey::after);
    const std::size_t index = by_frame_.extract(same).value().second;
    end_place(index);
    add_values(removed_.extract(index).mapped(), line, rows_);
  }

  void add_single(TextLines::Line line, std::size_t index, std::optional<std::string> ChangedKey::* side) {
    if (!line.values.empty() && line.continued.empty()) singles_[rows_.size()] = {.index = index, .place = place_};
    rows_.push_back(row_of_line(std::move(line), side, mask_));
  }

  // The removed lines before the index `end` have no counterpart at this place.
  void end_place(std::size_t end) {
    while (!removed_.empty() && removed_.begin()->first < end) {
      auto first = removed_.extract(removed_.begin());
      by_frame_.erase({first.mapped().frame, first.key()});
      add_single(std::move(first.mapped()), first.key(), &ChangedKey::before);
    }
    ++place_;
  }

  void add_values(const TextLines::Line& old, const TextLines::Line& line, std::vector<ChangedKey>& rows) const {
    for (std::size_t i = 0; i < old.values.size(); ++i) {
      const FlatKey& now = line.values[i];
      if (old.values[i].value != now.value) {
        rows.push_back({.key = now.key,
                        .before = masked_in_line(old.values[i], mask_),
                        .after = masked_in_line(now, mask_),
                        .line = line.number});
      }
    }
  }

  TextLines::Line line_of(std::size_t row) const {
    return contents_[rows_[row].after ? 1 : 0]->line(singles_.at(row).index);
  }

  // For the row of an added line, that of the removed line with its key, or without a key with its text, if no other
  // added or removed line has it.
  std::map<std::size_t, std::size_t> counterparts() const {
    std::map<std::string, std::array<std::vector<std::size_t>, 2>> by_name;
    for (const auto& [row, single] : singles_) {
      const bool has_key = rows_[row].key != fmt::format("line {}", rows_[row].line);
      by_name[has_key ? rows_[row].key : '\n' + std::string(line_of(row).text)][rows_[row].after ? 1 : 0].push_back(
          row);
    }
    std::map<std::size_t, std::size_t> pairs;
    for (const auto& [name, sides] : by_name) {
      if (sides[0].size() == 1 && sides[1].size() == 1 &&
          (joins_keys_ || line_of(sides[0][0]).frame == line_of(sides[1][0]).frame))
        pairs.emplace(sides[1][0], sides[0][0]);
    }
    return pairs;
  }

  std::vector<ChangedKey> with_moved_lines() {
    const std::map<std::size_t, std::size_t> pairs = counterparts();
    std::set<std::size_t> paired;
    for (const auto& [added, removed] : pairs)
      paired.insert(removed);
    std::vector<ChangedKey> rows;
    std::size_t last_unmoved = 0;  // its row on the old side
    for (std::size_t i = 0; i < rows_.size(); ++i) {
      const auto other = pairs.find(i);
      if (other == pairs.end()) {
        if (!paired.contains(i)) rows.push_back(std::move(rows_[i]));
        continue;
      }
      const ChangedKey& row = rows_[i];
      const TextLines::Line old = line_of(other->second), now = line_of(i);
      if (singles_.at(i).place != singles_.at(other->second).place || other->second < last_unmoved) {
        ChangedKey& moved = rows.emplace_back(row);
        moved.kind = RowKind::moved;
        moved.before = fmt::format("line {}", old.number);
        moved.after = fmt::format("line {}", now.number);
        if (moved.key == moved.after) moved.item_name = row.after.value_or("");
      } else {
        last_unmoved = other->second;
      }
      if (old.frame == now.frame) {
        add_values(old, now, rows);
      } else {
        rows.push_back({.key = row.key, .before = rows_[other->second].before, .after = row.after, .line = row.line});
      }
    }
    return rows;
  }

  const std::array<const TextLines*, 2> contents_;
  const std::string_view mask_;
  const bool joins_keys_;
  std::vector<ChangedKey> rows_;
  std::map<std::size_t, TextLines::Line> removed_;  // by index; since the last equal line, and not yet in `rows_`
  std::set<std::pair<std::string, std::size_t>> by_frame_;
  std::map<std::size_t, Single> singles_;  // by row; only lines with values
  std::size_t place_ = 0;                  // grows with each line that has kept its place
};

// A shell takes the CR for a part of the value, and some readers drop a last line that has no end.
std::string line_ends_of(std::string_view text) {
  const std::string ends = text.contains("\r\n") ? "CRLF" : "LF";
  return text.ends_with('\n') ? ends : ends + ", none after the last line";
}

// nullopt if the content has no keys, or too many. An empty content is one empty document.
std::optional<WrittenKeys> keys_to_compare(Format format, std::string_view content, bool as_written) {
  if (!content.empty() && !has_flat_keys(format)) return std::nullopt;
  WrittenKeys keys;
  if (!content.empty() && as_written) {
    auto read = flatten_as_written(format, content);
    if (!read) return std::nullopt;
    keys = *std::move(read);
  } else if (!content.empty()) {
    auto read = flatten(format, content);
    if (!read) return std::nullopt;
    keys.documents = *std::move(read);
  }
  if (keys.documents.empty()) keys.documents.emplace_back();
  keys.paths.resize(keys.documents.size());
  return keys;
}

}  // namespace

std::optional<std::vector<ChangedKey>> changed_keys(Format old_format, std::string_view before, Format new_format,
                                                    std::string_view after, const Deadline& until,
                                                    std::string_view mask, const Pairing::Naming& naming) {
  // Only Spring Boot reads properties in the place of another format.
  const bool as_written = has_only_texts(old_format) == has_only_texts(new_format);
  const auto old = keys_to_compare(old_format, before, as_written),
             now = keys_to_compare(new_format, after, as_written);
  if (until.passed()) return std::nullopt;
  if (!old || !now) {
    auto rows = LineRows(TextLines(old_format, before), TextLines(new_format, after), mask, naming != nullptr).rows();
    if (new_format == Format::text && !before.empty() && !after.empty() && line_ends_of(before) != line_ends_of(after))
      rows.push_back({.key = "line ends", .before = line_ends_of(before), .after = line_ends_of(after)});
    return rows;
  }
  const Pairing pairing(old->documents, now->documents, {}, until, naming);
  if (until.passed()) return std::nullopt;
  return KeyRows({old_format, new_format}, {&*old, &*now}, pairing, mask).sorted();
}

bool is_same_value(Format old_format, const FlatKey& before, Format new_format, const FlatKey& after) {
  return before.value == after.value &&
         (before.type == after.type || has_only_texts(old_format) || has_only_texts(new_format));
}

std::string shown_value(Format format, const FlatKey& value) {
  if (value.type == ValueType::null) return "null";
  if (value.type == ValueType::empty_list) return "[]";
  if (value.type == ValueType::empty_map) return "{}";
  const std::string& text = value.value;
  if (value.type != ValueType::text || has_only_texts(format)) return text;
  const bool needs_quotes = !is_text_without_quotes(text) || text.starts_with('"') || is_word_in(text, "[] {}");
  return needs_quotes ? '"' + text + '"' : text;
}

std::string document_suffix(std::size_t document) {
  return document == 0 ? "" : fmt::format(" (document {})", document + 1);
}

}  // namespace cc

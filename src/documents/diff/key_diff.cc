#include "documents/diff/key_diff.h"

#include <algorithm>
#include <array>
#include <cstdint>
#include <cstring>
#include <functional>
#include <iterator>
#include <map>
#include <set>
#include <utility>

#include <boost/unordered/unordered_flat_map.hpp>
#include <boost/unordered/unordered_flat_set.hpp>
#include <fmt/format.h>

#include "base/text/text.h"
#include "documents/diff/diff.h"
#include "documents/diff/key_matching.h"
#include "documents/formats/char_set.h"
#include "documents/keys/key_patterns.h"
#include "documents/keys/parsed_config.h"
#include "documents/keys/text_values.h"
#include "documents/keys/value_kind.h"
#include "documents/keys/verbatim_keys.h"

namespace cc {
namespace {

using RowKind = ChangedKey::Kind;

std::string item_row_key(std::string_view key, std::size_t document) {
  return key.empty() ? fmt::format("(document {})", document + 1)
                     : std::string(key) + format_document_number_suffix(document);
}

// An empty value and a mere placeholder give nothing away.
bool needs_mask(std::string_view key, std::string_view value) {
  return !value.empty() && !(is_placeholder_value(value) && value.find('}') == value.size() - 1) &&
         classify_value(key, value) == ValueKind::secret;
}

std::string format_item(ConfigFormat format, std::string_view key, const FlatKeyValues& parts) {
  if (!key.empty() && parts.size() == 1 && parts[0].key == key) return format_display_value(format, parts[0]);
  std::string text;
  for (const FlatKeyValue& entry : parts) {
    const std::string_view member = std::string_view(entry.key).substr(key.size());
    text.append(text.empty() ? "{" : ", ").append(member.substr(member.starts_with('.') ? 1 : 0));
    text.append(member.empty() ? "" : ": ").append(format_display_value(format, entry));
  }
  return text + "}";
}

class KeyDiffBuilder {
 public:
  // `contents` must outlive this object.
  KeyDiffBuilder(std::array<ConfigFormat, 2> formats, std::array<const VerbatimFlatConfig*, 2> contents,
                 const KeyMatching& pairing, std::string_view mask)
      : formats_(formats), contents_(contents), pairing_(pairing), mask_(mask) {
    for (const KeyMatching::Side side : {KeyMatching::before, KeyMatching::after})
      for (const FlatDocument& document : contents[side]->documents)
        values_[side].emplace_back(document.keys);
    for (const FlatDocument& document : contents[KeyMatching::before]->documents)
      is_paired_.emplace_back(document.keys.size());
    for (const KeyMatching::Side side : {KeyMatching::after, KeyMatching::before})
      for (std::size_t i = 0; i < contents[side]->documents.size(); ++i)
        add(side, i);
  }

  std::vector<ChangedKey> take_rows() && { return std::move(rows_); }

 private:
  static constexpr std::size_t kMaxItemName = 200;  // each row has a copy

  // A value with the items around it.
  struct Position {
    KeyMatching::Side side;
    std::size_t document;
    const FlatKeyValue& value;
    std::span<const KeyMatching::ListItem* const> enclosing;
  };

  // The new side must be added first.
  void add(KeyMatching::Side side, std::size_t document) {
    const FlatDocument& values = contents_[side]->documents[document];
    boost::unordered_flat_map<const KeyMatching::ListItem*, std::size_t> unpaired;  // their rows
    for (const FlatKeyValues* keys : {&values.keys, &values.empty_maps}) {
      for (std::size_t i = 0; i < keys->size(); ++i) {
        if (side == KeyMatching::before && keys == &values.keys && is_paired_[document][i]) continue;
        const FlatKeyValue& value = (*keys)[i];
        const KeyMatching::ListItems enclosing = pairing_.enclosing_items(side, document, value.key);
        const KeyMatching::ListItem& item = *enclosing.back();
        const Position position{side, document, value, {enclosing.data(), enclosing.size()}};
        if (side == KeyMatching::after) add_moved_items(position);
        const FlatKeyValue* const other = pairing_.counterpart_value(side, document, item, value.key);
        if (side == KeyMatching::after && other == nullptr) added_.emplace_back(document, value.key);
        if (!item.counterpart_index) {
          const auto [row, is_new] = unpaired.try_emplace(&item, rows_.size());
          if (is_new) rows_.push_back(make_row(position));
          rows_[row->second].item_values.push_back(apply_mask(side, document, value));
        } else if (other == nullptr && (side == KeyMatching::after || !was_filled(document, value))) {
          ChangedKey& row = rows_.emplace_back(make_row(position));
          (side == KeyMatching::after ? row.after : row.before) = format_masked(side, document, value);
        } else if (other != nullptr && side == KeyMatching::after) {
          if (keys == &values.keys && value.key.contains('*')) compare_order(position, *other);
          compare(position, *other);
        }
      }
    }
    for (const auto& [item, index] : unpaired) {
      ChangedKey& row = rows_[index];
      row.key = item_row_key(item->key, document);
      row.kind = RowKind::item_added_or_removed;
      (side == KeyMatching::after ? row.after : row.before) = format_item(formats_[side], item->key, row.item_values);
    }
  }

  // Returns a row with the key and the name of the item.
  ChangedKey make_row(const Position& at) const {
    ChangedKey row{.key = at.value.key};
    if (at.document != 0) row.key += format_document_number_suffix(at.document);
    const auto named = std::find_if(at.enclosing.rbegin(), at.enclosing.rend(),
                                    [](const KeyMatching::ListItem* item) { return !item->name.empty(); });
    if (named != at.enclosing.rend()) row.item_name = display_name(at.side, at.document, **named, at.value);
    return row;
  }

  // `row` has the key and the name of the item.
  void add_row(ChangedKey row, RowKind kind, std::string before, std::string after) {
    row.kind = kind;
    row.before = std::move(before);
    row.after = std::move(after);
    rows_.push_back(std::move(row));
  }

  void compare(const Position& at, const FlatKeyValue& old) {
    const FlatKeyValue& current = at.value;
    const std::size_t old_document = *at.enclosing.front()->counterpart_index;
    if (const KeyIndex& keys = values_[KeyMatching::before][old_document]; keys.has_element(old))
      is_paired_[old_document][keys.position_of(old)] = true;
    if (!is_same_value(formats_[0], old, formats_[1], current))
      add_row(make_row(at), RowKind::value_changed, format_masked(KeyMatching::before, old_document, old),
              format_masked(KeyMatching::after, at.document, current));
    const QuotedPathsByKey &old_paths = contents_[0]->quoted_paths[old_document],
                           &paths = contents_[1]->quoted_paths[at.document];
    if (old_paths.empty() && paths.empty()) return;
    const auto exact_path = [](const QuotedPathsByKey& quoted, const std::string& key) -> std::string_view {
      const auto found = quoted.find(key);
      return found == quoted.end() ? key : found->second;
    };
    const std::string_view from = exact_path(old_paths, old.key), to = exact_path(paths, current.key);
    if ((from == old.key) != (to == current.key) || (from != to && strip_list_indexes(from) != strip_list_indexes(to)))
      add_row(make_row(at), RowKind::moved, std::string(from), std::string(to));
  }

  // The order of keys counts only among patterns such as /admin/**, of which readers take the first that matches.
  void compare_order(const Position& at, const FlatKeyValue& old) {
    const FlatKeyValue* const previous = std::exchange(last_pattern_[at.enclosing.back()], &old);
    if (previous != nullptr && std::less()(&old, previous))
      add_row(make_row(at), RowKind::moved, "before " + previous->key, "after " + previous->key);
  }

  std::string format_masked(KeyMatching::Side side, std::size_t document, const FlatKeyValue& value) const {
    if (!should_mask(side, document, value)) return format_display_value(formats_[side], value);
    return format_display_value(formats_[side], {value.key, std::string(mask_)});
  }

  bool should_mask(KeyMatching::Side side, std::size_t document, const FlatKeyValue& value) const {
    return !mask_.empty() && needs_mask(effective_key_name(values_[side][document], value.key), value.value);
  }

  FlatKeyValue apply_mask(KeyMatching::Side side, std::size_t document, const FlatKeyValue& value) const {
    return should_mask(side, document, value) ? FlatKeyValue{value.key, std::string(mask_)} : value;
  }

  // The name can be a password, or the part of one before its "=".
  std::string_view display_name(KeyMatching::Side side, std::size_t document, const KeyMatching::ListItem& item,
                                const FlatKeyValue& value) const {
    const std::string_view name = item.name.substr(0, kMaxItemName);
    if (mask_.empty() || name.starts_with('-')) return name;
    const bool is_hidden =
        needs_mask("key", name) || (value.value.starts_with(name) && should_mask(side, document, value));
    return is_hidden ? std::string_view() : name;
  }

  // Adds a row for each moved item of which this is the first value.
  void add_moved_items(const Position& at) {
    for (std::size_t depth = 0; depth < at.enclosing.size(); ++depth) {
      const KeyMatching::ListItem& item = *at.enclosing[depth];
      if (!item.moved || !moved_.insert(&item).second) continue;
      ChangedKey row = make_row({at.side, at.document, at.value, at.enclosing.first(depth + 1)});
      if (item.key == at.value.key && item.name.empty())
        row.item_name = escape_unprintable(format_masked(at.side, at.document, at.value), kMaxItemName);
      row.key = item_row_key(item.key, at.document);
      add_row(row, RowKind::moved, item_row_key(item.counterpart_key, *at.enclosing.front()->counterpart_index),
              row.key);
    }
  }

  // Whether a formerly empty [] or {} now has members, whose own rows already describe the change.
  bool was_filled(std::size_t document, const FlatKeyValue& value) {
    if (value.type != FlatValueType::empty_list && value.type != FlatValueType::empty_map) return false;
    const std::string inside = *pairing_.counterpart_key(KeyMatching::before, document, value.key) +
                               (value.type == FlatValueType::empty_list ? '[' : '.');
    const std::size_t other = *pairing_.counterpart_document(KeyMatching::before, document);
    if (!std::exchange(is_added_sorted_, true)) std::ranges::sort(added_);
    const auto found = std::ranges::lower_bound(added_, DocumentKey(other, inside));
    return found != added_.end() && found->first == other && found->second.starts_with(inside);
  }

  const std::array<ConfigFormat, 2> formats_;
  const std::array<const VerbatimFlatConfig*, 2> contents_;
  const KeyMatching& pairing_;
  const std::string_view mask_;
  std::array<std::vector<KeyIndex>, 2> values_;  // by side and document
  std::vector<std::vector<bool>> is_paired_;     // for each key of the old side, by document
  boost::unordered_flat_set<const KeyMatching::ListItem*> moved_;
  boost::unordered_flat_map<const KeyMatching::ListItem*, const FlatKeyValue*>
      last_pattern_;  // its value on the old side
  std::vector<DocumentKey> added_;
  bool is_added_sorted_ = false;
  std::vector<ChangedKey> rows_;
};

// For each byte of XML, whether a parser gets it: it is in a text, in CDATA or in the value of an attribute.
std::vector<bool> mark_xml_data_bytes(std::string_view content) {
  const bool preserves_whitespace = content.contains("xml:space");
  std::vector<bool> is_data(content.size());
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
      static constexpr CharSet kTagSigns("<>\"'");
      in_tag = content[0] != '>';
      if (in_tag) part.first = kTagSigns.find_in(content, 1);
    } else {
      const std::string_view text = content.substr(0, content.find('<'));
      part = {text.size(), preserves_whitespace || !trim(text).empty()};
    }
    if (part.second) std::fill_n(is_data.end() - std::ssize(content), part.first, true);
    content.remove_prefix(part.first);
  }
  return is_data;
}

// The lines of XML or text, with the values in them. In XML, whitespace and empty lines between elements are layout.
class TextLines {
 public:
  struct Line {
    std::size_t number = 0;
    std::string_view text;
    std::string skeleton{};  // the text with a newline in the place of each value
    FlatKeyValues values{};
    FlatKeyValues continued{};  // the beginning of a value of several lines to which it belongs
    bool needs_quotes = false;  // to show whitespace at its end, and in XML at its beginning
  };

  // `config` must outlive this object.
  explicit TextLines(const ParsedConfig& config) : is_xml_(config.format() == ConfigFormat::xml) {
    const std::string_view content = config.content();
    for (const TextAssignment& value : config.assignments())
      if (value.value.data() != nullptr) values_.push_back(&value);
    text_.reserve(content.size() + 1);
    const std::vector<bool> is_data = is_xml_ ? mark_xml_data_bytes(content) : std::vector(content.size(), true);
    const auto is_layout = [&](const char& c) {
      static constexpr CharSet kBlanks(" \t\r\n");
      return kBlanks.contains(c) && !is_data[static_cast<std::size_t>(&c - content.data())];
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
    constexpr std::size_t kMaxCopy = 200;
    Line line{.number = lines_[index - 1].first, .text = lines_[index - 1].second};
    line.needs_quotes = is_xml_ ? trim(line.text) != line.text : line.text.ends_with(' ') || line.text.ends_with('\t');
    const char *from = line.text.data(), *const end = from + line.text.size();
    const auto start_of = [](const TextAssignment* assignment) { return assignment->value.begin(); };
    auto at = std::ranges::lower_bound(values_, from, {}, start_of);
    for (at = at == values_.begin() ? at : std::prev(at); at != values_.end() && start_of(*at) <= end; ++at) {
      const TextAssignment& found = **at;
      const char *const value_begin = found.value.begin(), *const value_end = found.value.end();
      if (value_end < from) continue;
      const std::string key = found.name == kValueOnlyLineKey ? fmt::format("line {}", line.number)
                                                              : found.parent_path + found.name.substr(0, kMaxCopy);
      if (value_begin < from || value_end > end) {
        line.continued.push_back({key, std::string(found.value.substr(0, kMaxCopy))});
      } else {
        line.skeleton.append(std::exchange(from, value_end), value_begin).push_back('\n');
        line.values.push_back({key, std::string(found.value)});
      }
    }
    line.skeleton.append(from, end);
    return line;
  }

 private:
  const bool is_xml_;
  std::vector<const TextAssignment*> values_;  // in the order of the text
  std::vector<std::pair<std::size_t, std::string_view>> lines_;
  std::string text_;
};

std::string mask_line_value(const FlatKeyValue& value, std::string_view mask) {
  return !mask.empty() && needs_mask(value.key, value.value) ? std::string(mask) : value.value;
}

std::string format_masked_line(const TextLines::Line& line, std::string_view mask) {
  const auto is_secret = [](const FlatKeyValue& entry) { return needs_mask(entry.key, entry.value); };
  // A line without values, such as a comment, can be an old setting.
  const auto names_password = [](const std::string& word) { return needs_mask(word, "x"); };
  if (!mask.empty() && (std::ranges::any_of(line.continued, is_secret) ||
                        (line.values.empty() && (needs_mask("", line.text) ||
                                                 std::ranges::any_of(split_key_words(line.text), names_password)))))
    return std::string(mask);
  std::string text;
  auto value = line.values.begin();
  for (const char c : line.skeleton) {
    if (c == '\n') {
      text += mask_line_value(*value++, mask);
    } else {
      text += c;
    }
  }
  return line.needs_quotes ? '"' + text + '"' : text;
}

ChangedKey make_line_row(TextLines::Line line, std::optional<std::string> ChangedKey::* side, std::string_view mask) {
  std::string text = format_masked_line(line, mask);
  ChangedKey row{.kind = RowKind::item_added_or_removed, .item_values = std::move(line.values), .line = line.number};
  row.item_values.insert(row.item_values.end(), line.continued.begin(), line.continued.end());
  row.key = row.item_values.size() == 1 ? row.item_values[0].key : fmt::format("line {}", line.number);
  row.*side = std::move(text);
  return row;
}

// A removed and an added line that differ only in values give a row for each such value.
class LineDiffBuilder {
 public:
  // `joins_keys`: see `normalize_name` of diff_keys().
  LineDiffBuilder(const TextLines& before, const TextLines& after, std::string_view mask, bool joins_keys)
      : contents_{&before, &after}, mask_(mask), joins_keys_(joins_keys) {}

  std::vector<ChangedKey> rows() && {
    for_each_diff_line(contents_[0]->text(), contents_[1]->text(), [&](const DiffLine& diff_line) { add(diff_line); });
    finish_hunk(SIZE_MAX);
    return detect_moved_lines();
  }

 private:
  // A line without a counterpart at its position.
  struct UnpairedLine {
    std::size_t index = 0, hunk = 0;
  };

  void add(const DiffLine& diff_line) {
    if (diff_line.kind == DiffLine::Kind::same) return finish_hunk(SIZE_MAX);
    if (diff_line.kind == DiffLine::Kind::removed) {
      by_skeleton_.emplace((removed_[diff_line.old_line] = contents_[0]->line(diff_line.old_line)).skeleton,
                           diff_line.old_line);
      return;
    }
    TextLines::Line line = contents_[1]->line(diff_line.new_line);
    const auto same = by_skeleton_.lower_bound({line.skeleton, 0});
    if (same == by_skeleton_.end() || same->first != line.skeleton)
      return add_unpaired(std::move(line), diff_line.new_line, &ChangedKey::after);
    const std::size_t index = by_skeleton_.extract(same).value().second;
    finish_hunk(index);
    add_values(removed_.extract(index).mapped(), line, rows_);
  }

  void add_unpaired(TextLines::Line line, std::size_t index, std::optional<std::string> ChangedKey::* side) {
    if (!line.values.empty() && line.continued.empty()) unpaired_[rows_.size()] = {.index = index, .hunk = hunk_};
    rows_.push_back(make_line_row(std::move(line), side, mask_));
  }

  // The removed lines before the index `end` have no counterpart at this position.
  void finish_hunk(std::size_t end) {
    while (!removed_.empty() && removed_.begin()->first < end) {
      auto first = removed_.extract(removed_.begin());
      by_skeleton_.erase({first.mapped().skeleton, first.key()});
      add_unpaired(std::move(first.mapped()), first.key(), &ChangedKey::before);
    }
    ++hunk_;
  }

  void add_values(const TextLines::Line& old, const TextLines::Line& line, std::vector<ChangedKey>& rows) const {
    for (std::size_t i = 0; i < old.values.size(); ++i) {
      const FlatKeyValue& current = line.values[i];
      if (old.values[i].value != current.value) {
        rows.push_back({.key = current.key,
                        .before = mask_line_value(old.values[i], mask_),
                        .after = mask_line_value(current, mask_),
                        .line = line.number});
      }
    }
  }

  TextLines::Line row_line(std::size_t row) const {
    return contents_[rows_[row].after ? 1 : 0]->line(unpaired_.at(row).index);
  }

  // For the row of an added line, that of the removed line with its key, or without a key with its text, if no other
  // added or removed line has it.
  std::map<std::size_t, std::size_t> find_counterparts() const {
    std::map<std::string, std::array<std::vector<std::size_t>, 2>> by_name;
    for (const auto& [row, single] : unpaired_) {
      const bool has_key = rows_[row].key != fmt::format("line {}", rows_[row].line);
      by_name[has_key ? rows_[row].key : '\n' + std::string(row_line(row).text)][rows_[row].after ? 1 : 0].push_back(
          row);
    }
    std::map<std::size_t, std::size_t> pairs;
    for (const auto& [name, sides] : by_name) {
      if (sides[0].size() == 1 && sides[1].size() == 1 &&
          (joins_keys_ || row_line(sides[0][0]).skeleton == row_line(sides[1][0]).skeleton))
        pairs.emplace(sides[1][0], sides[0][0]);
    }
    return pairs;
  }

  std::vector<ChangedKey> detect_moved_lines() {
    const std::map<std::size_t, std::size_t> pairs = find_counterparts();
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
      const TextLines::Line old = row_line(other->second), current = row_line(i);
      if (unpaired_.at(i).hunk != unpaired_.at(other->second).hunk || other->second < last_unmoved) {
        ChangedKey& moved = rows.emplace_back(row);
        moved.kind = RowKind::moved;
        moved.before = fmt::format("line {}", old.number);
        moved.after = fmt::format("line {}", current.number);
        if (moved.key == moved.after) moved.item_name = row.after.value_or("");
      } else {
        last_unmoved = other->second;
      }
      if (old.skeleton == current.skeleton) {
        add_values(old, current, rows);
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
  std::set<std::pair<std::string, std::size_t>> by_skeleton_;
  std::map<std::size_t, UnpairedLine> unpaired_;  // by row; only lines with values
  std::size_t hunk_ = 0;                          // grows with each line that has kept its position
};

// A shell takes the CR for a part of the value, and some parsers drop a last line that has no end.
std::string describe_line_endings(std::string_view text) {
  const std::string ends = text.contains("\r\n") ? "CRLF" : "LF";
  return text.ends_with('\n') ? ends : ends + ", none after the last line";
}

// Returns null if the content has no keys, or too many. An empty content is one empty document. The result may be in
// `storage`.
const VerbatimFlatConfig* flatten_for_diff(const ParsedConfig& config, bool verbatim, VerbatimFlatConfig& storage) {
  const bool is_empty = config.content().empty();
  if (!is_empty && !can_flatten(config.format())) return nullptr;
  if (!is_empty && verbatim) {
    if (!config.verbatim()) return nullptr;
    if (!config.verbatim()->documents.empty()) return &*config.verbatim();
  } else if (!is_empty) {
    auto parsed = config.document().and_then(flatten_document);
    if (!parsed) return nullptr;
    storage.documents = *std::move(parsed);
    for (FlatDocument& document : storage.documents) {
      if (document.spring_keys) document.keys = *std::move(document.spring_keys);
    }
  }
  if (storage.documents.empty()) storage.documents.emplace_back();
  storage.quoted_paths.resize(storage.documents.size());
  return &storage;
}

// Numbers are sorted by their value, and of two rows with one key the removed one is first.
void sort_by_key(std::vector<ChangedKey>& rows) {
  const auto precedes = [](const ChangedKey& a, const ChangedKey& b) {
    const int order = ::strverscmp(a.key.c_str(), b.key.c_str());
    return order != 0 ? order < 0 : std::pair(a.after.has_value(), a.kind) < std::pair(b.after.has_value(), b.kind);
  };
  // A row is too large to be moved many times.
  std::vector<std::reference_wrapper<ChangedKey>> order(rows.begin(), rows.end());
  std::stable_sort(order.begin(), order.end(), precedes);
  std::vector<ChangedKey> sorted;
  sorted.reserve(rows.size());
  for (ChangedKey& row : order)
    sorted.push_back(std::move(row));
  rows = std::move(sorted);
}

enum class RowOrder : unsigned char { any, by_key };

std::optional<std::vector<ChangedKey>> compute_rows(const ParsedConfig& before, const ParsedConfig& after,
                                                    const Deadline& deadline, std::string_view password_mask,
                                                    const KeyMatching::NameNormalizer& normalize_name, RowOrder order) {
  if (before.format() == after.format() && before.content() == after.content()) return std::vector<ChangedKey>();
  // Only Spring Boot reads properties in the place of another format.
  const bool verbatim = is_key_value_format(before.format()) == is_key_value_format(after.format());
  VerbatimFlatConfig old_storage, new_storage;
  const VerbatimFlatConfig *const old = flatten_for_diff(before, verbatim, old_storage), *const current =
                                                                                             flatten_for_diff(
                                                                                                 after, verbatim,
                                                                                                 new_storage);
  if (deadline.is_expired()) return std::nullopt;
  if (old == nullptr || current == nullptr) {
    auto rows = LineDiffBuilder(TextLines(before), TextLines(after), password_mask, normalize_name != nullptr).rows();
    if (after.format() != ConfigFormat::text || before.content().empty() || after.content().empty()) return rows;
    const std::string old_ends = describe_line_endings(before.content()), ends = describe_line_endings(after.content());
    if (old_ends != ends) rows.push_back({.key = "line ends", .before = old_ends, .after = ends});
    return rows;
  }
  const KeyMatching pairing(old->documents, current->documents, {}, deadline, normalize_name);
  if (deadline.is_expired()) return std::nullopt;
  auto rows = KeyDiffBuilder({before.format(), after.format()}, {old, current}, pairing, password_mask).take_rows();
  if (order == RowOrder::by_key) sort_by_key(rows);
  return rows;
}

}  // namespace

std::optional<std::vector<ChangedKey>> diff_keys(ConfigFormat old_format, std::string_view before,
                                                 ConfigFormat new_format, std::string_view after,
                                                 const Deadline& deadline, std::string_view password_mask,
                                                 const KeyMatching::NameNormalizer& normalize_name) {
  return diff_keys(ParsedConfig(old_format, before), ParsedConfig(new_format, after), deadline, password_mask,
                   normalize_name);
}

std::optional<std::vector<ChangedKey>> diff_keys(const ParsedConfig& before, const ParsedConfig& after,
                                                 const Deadline& deadline, std::string_view password_mask,
                                                 const KeyMatching::NameNormalizer& normalize_name) {
  return compute_rows(before, after, deadline, password_mask, normalize_name, RowOrder::by_key);
}

std::optional<std::vector<ChangedKey>> diff_keys_unsorted(const ParsedConfig& before, const ParsedConfig& after,
                                                          const Deadline& deadline,
                                                          const KeyMatching::NameNormalizer& normalize_name) {
  return compute_rows(before, after, deadline, {}, normalize_name, RowOrder::any);
}

bool is_same_value(ConfigFormat old_format, const FlatKeyValue& before, ConfigFormat new_format,
                   const FlatKeyValue& after) {
  return before.value == after.value &&
         (before.type == after.type || is_key_value_format(old_format) != is_key_value_format(new_format));
}

std::string format_display_value(ConfigFormat format, const FlatKeyValue& value) {
  if (value.type == FlatValueType::null) return "null";
  if (value.type == FlatValueType::empty_list) return "[]";
  if (value.type == FlatValueType::empty_map) return "{}";
  const std::string& text = value.value;
  if (format == ConfigFormat::env && value.type != FlatValueType::text) return '\'' + text + '\'';
  if (value.type != FlatValueType::text || is_key_value_format(format)) return text;
  const bool needs_quotes = !is_safe_unquoted_string(text) || text.starts_with('"') || is_in_word_list(text, "[] {}");
  return needs_quotes ? '"' + text + '"' : text;
}

std::string format_document_number_suffix(std::size_t document_index) {
  return document_index == 0 ? "" : fmt::format(" (document {})", document_index + 1);
}

}  // namespace cc

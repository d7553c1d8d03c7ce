#include "documents/keys/selected_keys.h"

#include <algorithm>
#include <array>
#include <set>
#include <utility>

#include <fmt/format.h>

#include "documents/keys/property_pattern.h"

namespace cc {
namespace {

constexpr std::array<std::string_view, 4> kNamesOfItems{".id", ".name", ".key", ".alert"};

// The position after the bracket of the index that begins there.
std::size_t end_of_index(std::string_view key, std::size_t begin) {
  return key.find(']', begin) + 1;
}

bool ends_with_index(std::string_view key) {
  const std::size_t last = key.rfind('[');
  return last != std::string_view::npos && find_list_index(key, last) == last && end_of_index(key, last) == key.size();
}

}  // namespace

SelectedKeys::SelectedKeys(const FlatKeys& keys, const Rule& rule) {
  std::vector<bool> selected;
  selected.reserve(keys.size());
  for (const auto& [key, value, type] : keys) {
    selected.push_back(rule(key, value));
    note(key, value, selected.back());
  }
  for (auto& [name, list] : lists_)
    label(list);
  for (const auto& [item, unused] : items_)
    item_at_.emplace(unit_of(item).place, item);
  for (std::size_t i = 0; i < keys.size(); ++i) {
    if (!selected[i]) continue;
    std::string key = keys[i].key;
    for (const std::size_t at : list_indexes(key)) {
      const List& list = lists_.at(key.substr(0, at));
      if (list.selected != list.values) continue;
      key.resize(at);
      break;
    }
    // A value in a list has no name, so the whole list is copied.
    while (ends_with_index(key))
      key.resize(key.rfind('['));
    Unit unit = unit_of(std::move(key));
    if (unit_at_.emplace(unit.place, units_.size()).second) units_.push_back(std::move(unit));
  }
}

void SelectedKeys::note(const std::string& key, std::string_view value, bool selected) {
  for (const std::size_t at : list_indexes(key)) {
    const std::size_t end = end_of_index(key, at);
    List& list = lists_[key.substr(0, at)];
    ++list.values;
    list.selected += selected ? 1 : 0;
    const std::string item = key.substr(0, end);
    const auto [known, is_new] = items_.try_emplace(item);
    if (is_new) list.items.push_back(item);
    if (selected) continue;
    const std::string member = key.substr(end);
    if (std::ranges::find(kNamesOfItems, member) != kNamesOfItems.end()) known->second.names.emplace(member, value);
    known->second.others.append(member).append("=").append(value).append("\n");
  }
}

void SelectedKeys::label(List& list) {
  for (const std::string_view name : kNamesOfItems) {
    std::set<std::string> seen;
    list.labels.clear();
    for (const std::string& item : list.items) {
      const auto& names = items_.at(item).names;
      const auto own = names.find(std::string(name));
      if (own == names.end() || !seen.insert(own->second).second) break;
      list.labels.emplace(item, fmt::format("{}={}", name.substr(1), own->second));
    }
    if (list.labels.size() == list.items.size()) return;
  }
  list.labels.clear();
  std::map<std::string, std::size_t> same;
  for (const std::string& item : list.items) {
    const std::string& others = items_.at(item).others;
    const std::string label = list.items.size() == 1 ? "only" : fmt::format("{}#{}", others, same[others]++);
    list.labels.emplace(item, label);
  }
}

SelectedKeys::Unit SelectedKeys::unit_of(std::string key) const {
  Unit unit;
  std::size_t from = 0;
  for (const std::size_t at : list_indexes(key)) {
    const std::size_t end = end_of_index(key, at);
    unit.place.append(key, from, at - from).append("[");
    unit.place.append(lists_.at(key.substr(0, at)).labels.at(key.substr(0, end))).append("]");
    unit.item = unit.place.size();
    from = end;
  }
  unit.place.append(key, from);
  unit.key = std::move(key);
  return unit;
}

const SelectedKeys::Unit* SelectedKeys::find(const std::string& place) const {
  const auto found = unit_at_.find(place);
  return found == unit_at_.end() ? nullptr : &units_[found->second];
}

std::string SelectedKeys::key_of(const Unit& unit) const {
  if (unit.item == 0) return unit.key;
  const auto item = item_at_.find(unit.place.substr(0, unit.item));
  return item == item_at_.end() ? "" : item->second + unit.place.substr(unit.item);
}

}  // namespace cc

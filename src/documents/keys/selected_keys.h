// For promote_text.cc: the keys that a rule selects, grouped into units that are copied as a whole, and how they
// correspond to those of another text.
#pragma once

#include <functional>
#include <map>
#include <string>
#include <string_view>
#include <vector>

#include "documents/keys/flat_keys.h"

namespace cc {

class SelectedKeys {
 public:
  using Rule = std::function<bool(std::string_view key, std::string_view value)>;
  // A value, or a whole list if all its items are selected.
  struct Unit {
    std::string key;
    // Identifies the key in all texts, even if its list item has another index there: "routes[id=a].uri".
    std::string place;
    std::size_t item = 0;  // length of the part of `place` that identifies the list item; 0 if it is not in a list
  };

  SelectedKeys(const FlatKeys& keys, const Rule& rule);

  const std::vector<Unit>& units() const { return units_; }
  // Finds a unit by its place; null if there is none.
  const Unit* find(const std::string& place) const;
  // The key that corresponds to a unit of another text, even if the key does not exist; "" if its list item is
  // missing.
  std::string key_of(const Unit& unit) const;

 private:
  struct Item {
    std::map<std::string, std::string> names;  // members that identify items, such as id and name
    std::string others;                        // all members that are not selected
  };
  struct List {
    std::size_t values = 0, selected = 0;
    std::vector<std::string> items;             // "routes[0]"
    std::map<std::string, std::string> labels;  // label of each item
  };

  void note(const std::string& key, std::string_view value, bool selected);
  void label(List& list);
  Unit unit_of(std::string key) const;

  std::map<std::string, List> lists_;
  std::map<std::string, Item> items_;
  std::map<std::string, std::string> item_at_;  // item for each place
  std::vector<Unit> units_;
  std::map<std::string, std::size_t> unit_at_;  // index of the unit for each place
};

}  // namespace cc

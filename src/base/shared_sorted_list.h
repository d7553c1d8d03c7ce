// An immutable list sorted by a name member, safe to read from any thread. Copying it takes constant time. A modified
// copy shares the unchanged items with the original, and so costs one pointer per item.
#pragma once

#include <algorithm>
#include <cstddef>
#include <functional>
#include <memory>
#include <span>
#include <string>
#include <string_view>
#include <utility>
#include <vector>

#include <boost/iterator/indirect_iterator.hpp>

namespace cc {

template <class T, std::string T::* NameMember>
class SharedSortedList {
  using Items = std::vector<std::shared_ptr<const T>>;

 public:
  using value_type = T;
  using const_iterator = boost::indirect_iterator<typename Items::const_iterator, const T>;

  SharedSortedList() = default;
  explicit SharedSortedList(std::vector<T> values) {
    std::ranges::stable_sort(values, {}, NameMember);
    Items items;
    items.reserve(values.size());
    for (T& value : values)
      items.push_back(std::make_shared<const T>(std::move(value)));
    items_ = std::make_shared<const Items>(std::move(items));
  }

  // Returns a copy with the items in `removed_names` removed and `added` inserted.
  // REQUIRES: `removed_names` includes the name of every item in `added`, even a new one.
  SharedSortedList with_changes(std::span<const std::string> removed_names, std::vector<T> added) const {
    if (removed_names.empty()) return *this;
    Items items = *items_;
    for (const std::string& name : removed_names) {
      const auto it = lower_bound(items, name);
      if (it != items.end() && item_name(*it) == name) items.erase(it);
    }
    for (T& value : added) {
      const auto it = lower_bound(items, value.*NameMember);
      items.insert(it, std::make_shared<const T>(std::move(value)));
    }
    SharedSortedList changed;
    changed.items_ = std::make_shared<const Items>(std::move(items));
    return changed;
  }

  // Returns the item, or null. The pointer is valid as long as any list contains the item.
  const T* find(std::string_view name) const {
    const auto it = lower_bound(*items_, name);
    return it != items_->end() && item_name(*it) == name ? it->get() : nullptr;
  }

  const_iterator begin() const { return const_iterator(items_->begin()); }
  const_iterator end() const { return const_iterator(items_->end()); }
  std::size_t size() const { return items_->size(); }
  bool empty() const { return items_->empty(); }
  const T& at(std::size_t index) const { return *items_->at(index); }

 private:
  static std::string_view item_name(const std::shared_ptr<const T>& item) { return (*item).*NameMember; }
  static typename Items::const_iterator lower_bound(const Items& items, std::string_view name) {
    return std::ranges::lower_bound(items, name, {}, item_name);
  }

  std::shared_ptr<const Items> items_ = std::make_shared<const Items>();
};

}  // namespace cc

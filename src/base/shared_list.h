// An immutable list in order of a name. A changed copy shares its other items with the original, so a change costs one
// pointer for each item, and a copy nothing. Any thread may use it.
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

template <class T, std::string T::* Name>
class SharedList {
  using Items = std::vector<std::shared_ptr<const T>>;

 public:
  using value_type = T;
  using const_iterator = boost::indirect_iterator<typename Items::const_iterator, const T>;

  SharedList() = default;
  explicit SharedList(std::vector<T> all) {
    std::ranges::stable_sort(all, {}, Name);
    Items items;
    items.reserve(all.size());
    for (T& each : all)
      items.push_back(std::make_shared<const T>(std::move(each)));
    items_ = std::make_shared<const Items>(std::move(items));
  }

  // The list without the items of these `names`, and with `added`. requires: `names` has the names of `added`
  SharedList replacing(std::span<const std::string> names, std::vector<T> added) const {
    if (names.empty()) return *this;
    Items items = *items_;
    for (const std::string& name : names) {
      const auto at = place_of(items, name);
      if (at != items.end() && name_of(*at) == name) items.erase(at);
    }
    for (T& each : added) {
      const auto at = place_of(items, each.*Name);
      items.insert(at, std::make_shared<const T>(std::move(each)));
    }
    SharedList changed;
    changed.items_ = std::make_shared<const Items>(std::move(items));
    return changed;
  }

  // Null if there is none. Valid as long as a list has the item.
  const T* find(std::string_view name) const {
    const auto at = place_of(*items_, name);
    return at != items_->end() && name_of(*at) == name ? at->get() : nullptr;
  }

  const_iterator begin() const { return const_iterator(items_->begin()); }
  const_iterator end() const { return const_iterator(items_->end()); }
  std::size_t size() const { return items_->size(); }
  bool empty() const { return items_->empty(); }
  const T& at(std::size_t index) const { return *items_->at(index); }

 private:
  static std::string_view name_of(const std::shared_ptr<const T>& item) { return (*item).*Name; }
  static typename Items::const_iterator place_of(const Items& items, std::string_view name) {
    return std::ranges::lower_bound(items, name, {}, name_of);
  }

  std::shared_ptr<const Items> items_ = std::make_shared<const Items>();
};

}  // namespace cc

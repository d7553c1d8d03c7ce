// What commits have changed, roughly: enough for a page to tell whether it must ask again.
#pragma once

#include <algorithm>
#include <cstddef>
#include <string>
#include <string_view>
#include <vector>

namespace cc {

struct ChangedResource {
  std::string kind;                          // the first part of an audit action: "config", "user"
  std::string environment{}, application{};  // only for the kinds that concern one config
  bool operator==(const ChangedResource&) const = default;
};

class ChangedResourceSet {
 public:
  void add(std::string_view kind, std::string_view environment, std::string_view application) {
    const auto is_same = [&](const ChangedResource& item) {
      return item.application == application && item.environment == environment && item.kind == kind;
    };
    if (all_changed_ || std::ranges::any_of(items_, is_same)) return;
    if (items_.size() == kMaxItems) return mark_all_changed();
    items_.push_back({std::string(kind), std::string(environment), std::string(application)});
  }
  void mark_all_changed() {
    all_changed_ = true;
    items_.clear();
  }

  bool is_all_changed() const { return all_changed_; }  // anything may have changed
  const std::vector<ChangedResource>& items() const { return items_; }

 private:
  static constexpr std::size_t kMaxItems = 64;
  std::vector<ChangedResource> items_;
  bool all_changed_ = false;
};

}  // namespace cc

// A coarse summary of what commits have changed, which lets a console page decide whether to reload its data.
#pragma once

#include <algorithm>
#include <cstddef>
#include <string>
#include <string_view>
#include <vector>

namespace cc {

struct ChangedResource {
  std::string kind;                          // The first component of the audit action, such as "config" or "user".
  std::string environment{}, application{};  // Set only for kinds that concern a single config.
  bool operator==(const ChangedResource&) const = default;
};

// A bounded set. When it overflows, it drops its items and reports that anything may have changed.
class ChangedResourceSet {
 public:
  void add(std::string_view kind, std::string_view environment, std::string_view application) {
    const auto is_same = [&](const ChangedResource& item) {
      return item.application == application && item.environment == environment && item.kind == kind;
    };
    if (all_changed_ || std::ranges::any_of(items_, is_same)) return;
    if (items_.size() == kMaxItems) return mark_everything_changed();
    items_.push_back({std::string(kind), std::string(environment), std::string(application)});
  }
  void mark_everything_changed() {
    all_changed_ = true;
    items_.clear();
  }

  bool has_everything_changed() const { return all_changed_; }
  const std::vector<ChangedResource>& items() const { return items_; }

 private:
  static constexpr std::size_t kMaxItems = 64;
  std::vector<ChangedResource> items_;
  bool all_changed_ = false;
};

}  // namespace cc

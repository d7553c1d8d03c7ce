// What commits have changed, roughly: enough for a page to tell whether it must ask again.
#pragma once

#include <algorithm>
#include <cstddef>
#include <string>
#include <string_view>
#include <vector>

namespace cc {

struct Touched {
  std::string kind;                          // the first part of an audit action: "config", "user"
  std::string environment{}, application{};  // only for the kinds that concern one config
  bool operator==(const Touched&) const = default;
};

class TouchedSet {
 public:
  void add(std::string_view kind, std::string_view environment, std::string_view application) {
    const auto is_same = [&](const Touched& one) {
      return one.application == application && one.environment == environment && one.kind == kind;
    };
    if (is_unknown_ || std::ranges::any_of(items_, is_same)) return;
    if (items_.size() == kMaxItems) return set_unknown();
    items_.push_back({std::string(kind), std::string(environment), std::string(application)});
  }
  void set_unknown() {
    is_unknown_ = true;
    items_.clear();
  }

  bool is_unknown() const { return is_unknown_; }  // anything may have changed
  const std::vector<Touched>& items() const { return items_; }

 private:
  static constexpr std::size_t kMaxItems = 64;
  std::vector<Touched> items_;
  bool is_unknown_ = false;
};

}  // namespace cc

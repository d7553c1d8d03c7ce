// The violations that evaluate() finds, with the path to the current value. Internal to this folder.
#pragma once

#include <algorithm>
#include <cstdint>
#include <string>
#include <string_view>
#include <utility>
#include <vector>

#include <fmt/format.h>

#include "base/text/text.h"
#include "documents/schema/describe.h"
#include "documents/schema/evaluate.h"

namespace cc::schema {

// A value of the document, and the position of its key, which is used for errors about missing members.
struct Instance {
  const TreeNode* node = nullptr;
  std::uint64_t key_place = 0;
  bool is_settled = false;  // for properties: the type of the text has been selected
};

using Violations = std::vector<Violation>;

// The base class of the evaluator. Violations are collected only while found_ is set.
class ViolationReport {
 protected:
  static constexpr std::size_t kMostViolations = 100;
  // Writing so many bytes of a message counts as a step. In deeply nested documents, messages have long paths, and
  // those of an alternative are dropped if another one matches.
  static constexpr std::uint64_t kBytesOfMessage = 8;

  ViolationReport(bool quotes_values, std::uint64_t& steps) : quotes_(quotes_values), steps_(steps) {}

  std::string path(std::string_view last = {}) const {
    std::string out;
    const auto add = [&](std::string_view part) {
      if (!out.empty() && !part.starts_with('[')) out += '.';
      out += printable(part, 100);
    };
    for (const std::string& part : path_)
      add(part);
    if (!last.empty()) add(last);
    return out.empty() ? "the document" : out;
  }

  std::uint64_t place_of(const Instance& instance) const {
    const TreeNode& node = *instance.node;
    const bool is_scalar = node.kind == TreeKind::text || node.kind == TreeKind::value;
    // Values of an alias are located before its key.
    return is_scalar && node.place > instance.key_place ? node.place : instance.key_place;
  }

  void spend(std::uint64_t steps) { steps_ += steps; }

  // Adds a violation. Always returns false, the result of the failed check. requires: tells()
  bool tell(std::uint64_t place, std::string message) {
    spend(message.size() / kBytesOfMessage);
    found_->push_back({.place = place, .message = std::move(message), .depth = path_.size()});
    return false;
  }
  // `wants`: "must be at least 1"
  bool tell_value(const Instance& instance, std::string_view wants) {
    const std::string is = quotes_ ? ", not " + describe(*instance.node) : "";
    return tell(place_of(instance), fmt::format("{} {}{}", path(), wants, is));
  }
  // Adds a violation that another type or value would solve. `types`: the allowed types; 0: the type is correct, but
  // the value is not.
  bool tell_wrong_value(const Instance& instance, std::string_view wants, std::uint8_t types) {
    tell_value(instance, wants);
    found_->back().types = types;
    found_->back().is_wrong_value = true;
    return false;
  }
  // Whether more violations are collected. If not, the caller can stop at the first one.
  bool tells() const { return found_ != nullptr && found_->size() < kMostViolations; }

  void add(Violations violations) {
    for (Violation& each : violations) {
      if (found_->size() < kMostViolations) found_->push_back(std::move(each));
    }
  }

  // If all alternatives fail, reports the violations of those that the value probably belongs to.
  void tell_alternatives(std::vector<Violations> failures, const Instance& instance) {
    const auto is_other_type = [&](const Violations& one) {
      return !one.empty() && one.front().types != 0 && one.front().depth == path_.size();
    };
    std::uint8_t types = 0;
    for (const Violations& one : failures) {
      if (is_other_type(one)) types |= one.front().types;
    }
    const std::size_t alternatives = failures.size();
    std::erase_if(failures, is_other_type);
    if (failures.empty()) {
      tell_wrong_value(instance, "must be " + describe_types(types), types);
      return;
    }
    Violations& nearest_one = *std::ranges::min_element(failures, {}, &Violations::size);
    if (failures.size() > 1) {
      for (Violation& each : nearest_one)
        each.message += fmt::format(" (in the nearest of {} alternatives)", alternatives);
    }
    add(std::move(nearest_one));
  }

  const bool quotes_;
  std::vector<std::string> path_;
  Violations own_;
  Violations* found_ = &own_;  // null: violations are not collected
  std::uint64_t& steps_;       // of the budget
};

}  // namespace cc::schema

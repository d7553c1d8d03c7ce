// The violations that evaluate() finds, with the path to the current value. Internal to this folder.
#pragma once

#include <algorithm>
#include <cstdint>
#include <functional>
#include <optional>
#include <string>
#include <string_view>
#include <utility>
#include <vector>

#include "base/text/text.h"
#include "documents/schema/describe.h"
#include "documents/schema/errors.h"
#include "documents/schema/evaluate.h"

namespace cc::schema {

// A value of the document, and the position of its key, which is used for errors about missing members.
struct Instance {
  const TreeNode* node = nullptr;
  std::uint64_t key_place = 0;
  bool is_settled = false;  // for properties: the type of the text has been selected
};

// Makes the sentence of a violation about a subject. It may refer to the schema, but not to the document.
using Wording = std::function<Error(const ErrorValue& subject)>;

// `values`: the fields of the reason that follow its subject.
template <class Declared, class... Values>
Wording wording(Values... values) {
  return [... values = std::move(values)](const ErrorValue& subject) -> Error { return Declared{subject, values...}; };
}

inline Wording must_have_type(std::uint8_t types) {
  return [types](const ErrorValue& subject) -> Error {
    return errors::ViolationWrongValue{.subject = subject, .expected = describe_types(types)};
  };
}

// A violation without its sentence. That is made last, because most violations of alternatives are dropped.
struct Finding {
  std::uint64_t place = 0;
  std::string path;
  Wording words;
  std::size_t depth = 0;                  // levels below the root of the document
  std::optional<Excerpt> actual{};        // only if messages may quote values
  std::uint8_t types = 0;                 // allowed types; 0: the type is not the problem
  bool is_wrong_value = false;            // another type or value would be valid
  std::vector<std::size_t> nearest_of{};  // the numbers of alternatives among which it was chosen, innermost first
};
using Findings = std::vector<Finding>;

inline Violation violation_of(const Finding& finding) {
  Error error = finding.words(describe_path(finding.path));
  if (finding.actual) error = std::move(error).with_advice(errors::ViolatingValue{.value = describe(*finding.actual)});
  for (const std::size_t count : finding.nearest_of)
    error = std::move(error).with_advice(errors::InNearestAlternative{.count = count});
  return {.place = finding.place, .error = std::move(error)};
}

// The base class of the evaluator. Violations are collected only while found_ is set.
class ViolationReport {
 protected:
  static constexpr std::size_t kMaxViolations = 100;
  // Writing so many bytes of a finding counts as a step. In deeply nested documents, findings have long paths, and
  // those of an alternative are dropped if another one matches.
  static constexpr std::uint64_t kBytesOfFinding = 8;
  static constexpr std::uint64_t kStepsOfFinding = 2;  // without its texts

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
    return out;
  }

  std::uint64_t place_of(const Instance& instance) const {
    const TreeNode& node = *instance.node;
    const bool is_scalar = node.kind == TreeKind::text || node.kind == TreeKind::value;
    // Values of an alias are located before its key.
    return is_scalar && node.place > instance.key_place ? node.place : instance.key_place;
  }

  void spend(std::uint64_t steps) { steps_ += steps; }

  // Adds a violation. Always returns false, the result of the failed check. requires: tells()
  // `member`: the subject is this member of the current value.
  bool tell(std::uint64_t place, Wording words, std::string_view member = {}) {
    found_->push_back({.place = place, .path = path(member), .words = std::move(words), .depth = path_.size()});
    spend(kStepsOfFinding + found_->back().path.size() / kBytesOfFinding);
    return false;
  }
  // The same, with the value that was found instead.
  bool tell_value(const Instance& instance, Wording words, Excerpt actual) {
    tell(place_of(instance), std::move(words));
    spend(actual.text.size() / kBytesOfFinding);
    if (quotes_) found_->back().actual = std::move(actual);
    return false;
  }
  bool tell_value(const Instance& instance, Wording words) {
    return tell_value(instance, std::move(words), excerpt_of(*instance.node));
  }
  // Adds a violation that another type or value would solve. `types`: the allowed types; 0: the type is correct, but
  // the value is not.
  bool tell_wrong_value(const Instance& instance, Wording words, std::uint8_t types) {
    tell_value(instance, std::move(words));
    found_->back().types = types;
    found_->back().is_wrong_value = true;
    return false;
  }
  // Whether more violations are collected. If not, the caller can stop at the first one.
  bool tells() const { return found_ != nullptr && found_->size() < kMaxViolations; }

  void add(Findings violations) {
    for (Finding& each : violations) {
      if (found_->size() < kMaxViolations) found_->push_back(std::move(each));
    }
  }

  // If all alternatives fail, reports the violations of those that the value probably belongs to.
  void tell_alternatives(std::vector<Findings> failures, const Instance& instance) {
    const auto is_other_type = [&](const Findings& one) {
      return !one.empty() && one.front().types != 0 && one.front().depth == path_.size();
    };
    std::uint8_t types = 0;
    for (const Findings& one : failures) {
      if (is_other_type(one)) types |= one.front().types;
    }
    const std::size_t alternatives = failures.size();
    std::erase_if(failures, is_other_type);
    if (failures.empty()) {
      tell_wrong_value(instance, must_have_type(types), types);
      return;
    }
    Findings& nearest_one = *std::ranges::min_element(failures, {}, &Findings::size);
    if (failures.size() > 1) {
      for (Finding& each : nearest_one)
        each.nearest_of.push_back(alternatives);
    }
    add(std::move(nearest_one));
  }

  const bool quotes_;
  std::vector<std::string> path_;
  Findings own_;
  Findings* found_ = &own_;  // null: violations are not collected
  std::uint64_t& steps_;     // of the budget
};

}  // namespace cc::schema

// The violations that find_violations() finds, with the path to the current value. Internal to this directory.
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
struct DocumentValue {
  const DocumentNode* node = nullptr;
  std::uint64_t key_position = 0;
  bool is_type_resolved = false;  // for properties: the type of the text has been selected
};

// Builds the error of a violation about a subject. It may refer to the schema, but not to the document.
using ErrorFactory = std::function<Error(const MessageArg& subject)>;

// `values`: the fields of the reason that follow its subject.
template <class ErrorType, class... Values>
ErrorFactory make_error_factory(Values... values) {
  return [... values = std::move(values)](const MessageArg& subject) -> Error { return ErrorType{subject, values...}; };
}

inline ErrorFactory make_type_error_factory(std::uint8_t type_mask) {
  return [type_mask](const MessageArg& subject) -> Error {
    return errors::ViolationWrongValue{.subject = subject, .expected = describe_types(type_mask)};
  };
}

// A violation whose message is not built yet, because most violations inside alternatives are discarded.
struct UnformattedViolation {
  std::uint64_t position = 0;
  std::string path;
  ErrorFactory make_error;
  std::size_t depth = 0;                 // levels below the root of the document
  std::optional<ValueExcerpt> actual{};  // only if messages may quote values
  std::uint8_t allowed_type_mask = 0;    // allowed types; 0: the type is not the problem
  bool is_value_mismatch = false;        // another type or value would be valid
  // The numbers of alternatives among which it was chosen, innermost first.
  std::vector<std::size_t> alternative_counts{};
};
using UnformattedViolations = std::vector<UnformattedViolation>;

inline Violation to_violation(const UnformattedViolation& violation) {
  Error error = violation.make_error(describe_path(violation.path));
  if (violation.actual)
    error = std::move(error).with_advice(errors::ViolatingValue{.value = describe_excerpt(*violation.actual)});
  for (const std::size_t count : violation.alternative_counts)
    error = std::move(error).with_advice(errors::InNearestAlternative{.count = count});
  return {.position = violation.position, .error = std::move(error)};
}

// The base class of the evaluator. Violations are collected only while sink_ is set.
class ViolationCollector {
 protected:
  static constexpr std::size_t kMaxViolations = 100;
  // Writing so many bytes of a finding counts as a step. In deeply nested documents, findings have long paths, and
  // those of an alternative are dropped if another one matches.
  static constexpr std::uint64_t kViolationBytesPerStep = 8;
  static constexpr std::uint64_t kStepsPerViolation = 2;  // without its texts

  ViolationCollector(bool include_values, std::uint64_t& steps) : include_values_(include_values), steps_used_(steps) {}

  std::string format_path(std::string_view last_segment = {}) const {
    std::string out;
    const auto add = [&](std::string_view part) {
      if (!out.empty() && !part.starts_with('[')) out += '.';
      out += escape_unprintable(part, 100);
    };
    for (const std::string& part : path_segments_)
      add(part);
    if (!last_segment.empty()) add(last_segment);
    return out;
  }

  std::uint64_t error_position(const DocumentValue& instance) const {
    const DocumentNode& node = *instance.node;
    const bool is_scalar = node.kind == NodeKind::string || node.is_number_or_boolean();
    // Values of an alias are located before its key.
    return is_scalar && node.offset > instance.key_position ? node.offset : instance.key_position;
  }

  void charge_steps(std::uint64_t steps) { steps_used_ += steps; }

  // Adds a violation. Always returns false, the result of the failed check. requires: is_collecting()
  // `member`: the subject is this member of the current value.
  bool report(std::uint64_t position, ErrorFactory make_error, std::string_view member = {}) {
    sink_->push_back({.position = position,
                      .path = format_path(member),
                      .make_error = std::move(make_error),
                      .depth = path_segments_.size()});
    charge_steps(kStepsPerViolation + sink_->back().path.size() / kViolationBytesPerStep);
    return false;
  }
  // Like report(), but also records the actual value.
  bool report_invalid_value(const DocumentValue& instance, ErrorFactory make_error, ValueExcerpt actual) {
    report(error_position(instance), std::move(make_error));
    charge_steps(actual.text.size() / kViolationBytesPerStep);
    if (include_values_) sink_->back().actual = std::move(actual);
    return false;
  }
  bool report_invalid_value(const DocumentValue& instance, ErrorFactory make_error) {
    return report_invalid_value(instance, std::move(make_error), make_excerpt(*instance.node));
  }
  // Adds a violation that another type or value would solve. `types`: the allowed types; 0: the type is correct, but
  // the value is not.
  bool report_mismatch(const DocumentValue& instance, ErrorFactory make_error, std::uint8_t types) {
    report_invalid_value(instance, std::move(make_error));
    sink_->back().allowed_type_mask = types;
    sink_->back().is_value_mismatch = true;
    return false;
  }
  // Whether more violations are collected. If not, the caller can stop at the first one.
  bool is_collecting() const { return sink_ != nullptr && sink_->size() < kMaxViolations; }

  void add_violations(UnformattedViolations violations) {
    for (UnformattedViolation& violation : violations) {
      if (sink_->size() < kMaxViolations) sink_->push_back(std::move(violation));
    }
  }

  // If all alternatives fail, reports the violations of those that the value probably belongs to.
  void report_alternatives(std::vector<UnformattedViolations> failures, const DocumentValue& instance) {
    const auto is_other_type = [&](const UnformattedViolations& violations) {
      return !violations.empty() && violations.front().allowed_type_mask != 0 &&
             violations.front().depth == path_segments_.size();
    };
    std::uint8_t types = 0;
    for (const UnformattedViolations& violations : failures) {
      if (is_other_type(violations)) types |= violations.front().allowed_type_mask;
    }
    const std::size_t alternatives = failures.size();
    std::erase_if(failures, is_other_type);
    if (failures.empty()) {
      report_mismatch(instance, make_type_error_factory(types), types);
      return;
    }
    UnformattedViolations& closest = *std::ranges::min_element(failures, {}, &UnformattedViolations::size);
    if (failures.size() > 1) {
      for (UnformattedViolation& violation : closest)
        violation.alternative_counts.push_back(alternatives);
    }
    add_violations(std::move(closest));
  }

  const bool include_values_;
  std::vector<std::string> path_segments_;
  UnformattedViolations violations_;
  UnformattedViolations* sink_ = &violations_;  // null: violations are not collected
  std::uint64_t& steps_used_;                   // refers to EvaluationBudget::steps_used
};

}  // namespace cc::schema

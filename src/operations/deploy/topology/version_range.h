// A version range such as ">=15 <18", "12" or "". Conditions are separated by spaces and must all hold. A bare version
// means "=", and matches by prefix: "12" matches 12.11.
#pragma once

#include <string>
#include <string_view>
#include <vector>

#include "base/result.h"

namespace cc::deploy {

class VersionRange {
 public:
  VersionRange() = default;  // Matches any version.
  // Returns invalid_argument with the invalid condition.
  static Result<VersionRange> parse(std::string_view text);

  // Accepts versions of packages: "15.20-0+deb12u1", "7:7.0.15-1", "6.18.44-fc". Compares number by number. Ignores an
  // epoch ("7:"), and everything from the first character that is neither digit nor dot.
  bool contains(std::string_view version) const;
  // Whether it contains a version that begins with these numbers: ">=15.4" allows "15".
  bool allows_version_prefix(std::string_view version_prefix) const;
  bool is_unconstrained() const { return conditions_.empty(); }
  const std::string& to_string() const { return text_; }

 private:
  enum class Relation { equal, less, less_equal, greater, greater_equal };
  struct Condition {
    Relation relation;
    std::vector<unsigned long> version;
  };
  std::string text_;
  std::vector<Condition> conditions_;
};

// The first number of the version of a package: 7 of "5:7.0.15-1". 0 if it has none.
unsigned long major_version(std::string_view version);

}  // namespace cc::deploy

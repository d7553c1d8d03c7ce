// The output of a verification: each cause with its remedy and a few examples, the counts, and what was not checked.
#pragma once

#include <set>
#include <string>

#include <boost/json/object.hpp>

#include "importers/verification/verify.h"

namespace cc::cli {

struct VerificationReport {
  boost::json::object json;
  std::string text;     // for people
  bool passed = false;  // each request was compared, and nothing differs
};

// Lists the first few names, and counts the others.
std::string format_name_sample(const std::set<std::string>& names);
VerificationReport build_verification_report(const verification::VerificationResults& results);

}  // namespace cc::cli

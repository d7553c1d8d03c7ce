// The output of a verification: each cause with its remedy and a few examples, the counts, and what was not checked.
#pragma once

#include <cstddef>
#include <string>
#include <vector>

#include <boost/json/array.hpp>
#include <boost/json/object.hpp>

#include "importers/verification/finding.h"

namespace cc::cli {

struct VerificationResults {
  std::vector<verification::Finding> findings{};
  verification::CoverageGaps limitations{};
  boost::json::array requests{};
  std::size_t content_count = 0, key_count = 0;  // totals in the old server's responses
};

struct VerificationReport {
  boost::json::object json;
  std::string text;     // for people
  bool passed = false;  // each request was compared, and nothing differs
};

VerificationReport build_verification_report(VerificationResults results);

}  // namespace cc::cli

// The output of a verification: each cause with its cure and a few examples, the counts, and what was not checked.
#pragma once

#include <cstddef>
#include <string>
#include <vector>

#include <boost/json/array.hpp>
#include <boost/json/object.hpp>

#include "client/importers/verification/finding.h"

namespace cc::cli {

struct Evidence {
  std::vector<verification::Finding> findings{};
  verification::Limits limits{};
  boost::json::array requests{};
  std::size_t contents = 0, keys = 0;  // that the old server has for the requests
};

struct Verification {
  boost::json::object json;
  std::string text;    // for people
  bool equal = false;  // each request was compared, and nothing differs
};

Verification report_of(Evidence evidence);

}  // namespace cc::cli

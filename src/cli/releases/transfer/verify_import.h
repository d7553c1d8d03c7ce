// apply --verify: compares what applications read from the old server and from this one.
#pragma once

#include <string>

#include <boost/json/object.hpp>

#include "base/result.h"
#include "cli/releases/transfer/import_source.h"
#include "cli/session.h"

namespace cc::cli {

struct Verification {
  boost::json::object json;
  std::string text;    // for people
  bool equal = false;  // everything was compared, and nothing differs
};

// Returns a usage error if the options do not name the server that applications use. Reads nothing.
Result<> check_verifiable(const SourceOption& option, const std::string& from);
// Changes nothing on either server. Fails if one cannot be reached, or if there is nothing to compare.
Result<Verification> verify_import(Session& session, const SourceOption& option, const ThirdPartySource& source);

}  // namespace cc::cli

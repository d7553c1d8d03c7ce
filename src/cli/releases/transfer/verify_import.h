// apply --verify: compares what applications read from the old server and from this one.
#pragma once

#include <string>
#include <vector>

#include "base/result.h"
#include "cli/releases/transfer/import_source.h"
#include "cli/releases/transfer/verification_report.h"
#include "cli/session.h"

namespace cc::cli {

// One environment of a move. For a running Apollo or Nacos, `source.found` can be empty.
struct MovedSource {
  SourceOption option;
  ThirdPartySource source;
};

// Returns a usage error if the options do not name the server that applications use. Reads nothing.
Result<> check_verifiable(const SourceOption& option, const std::string& from);
// Changes no config on either server. Fails if one cannot be reached, or if there is nothing to compare.
Result<Verification> verify_import(Session& session, const SourceOption& option, const ThirdPartySource& source);
// The same for a whole server. A namespace of Nacos with configs must be one of `sources`, or in `left_behind`.
Result<Verification> verify_move(Session& session, const std::vector<MovedSource>& sources,
                                 const std::vector<std::string>& left_behind = {});

}  // namespace cc::cli

// Encodes a planned change as requests of the API.
#pragma once

#include <vector>

#include "cli/access/directory_writer.h"
#include "cli/access/plan.h"

namespace cc::access_files {

struct EncodedChange {
  std::vector<http::ClientRequest> requests{};
  std::vector<std::string> secrets{};  // The values in the requests that no message may show.
};

// An update names only the members that it changes. Fails with invalid_argument if a secret that it needs is missing.
Result<EncodedChange> encode_change(const PlannedChange& change, const Path& secrets_directory,
                                    const JsonFormatter& format_json);

}  // namespace cc::access_files

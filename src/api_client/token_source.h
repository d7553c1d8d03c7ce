// Tokens that are replaced while a client runs: those of pods and of CI jobs.
#pragma once

#include <functional>
#include <span>
#include <string>
#include <string_view>
#include <vector>

#include "base/result.h"
#include "base/system/file.h"

namespace cc::api_client {

// Returns the current token or access key. Not thread-safe.
using TokenSource = std::function<Result<std::string>()>;

// invalid_argument for a JWT with audiences, unless one of them is the URL of one of the servers or begins with
// "config-center". A server could otherwise use the token at the service that it is meant for.
Result<> validate_token_audience(std::string_view token, std::span<const std::string> server_urls);

// Reads the file each time, and checks its content with validate_token_audience().
TokenSource make_file_token_source(Path file, std::vector<std::string> server_urls);

// Requests the OIDC token of the running job, and a new one after half of its lifetime. invalid_argument outside of a
// job with the permission `id-token: write`.
Result<TokenSource> make_github_actions_token_source(const std::string& audience);

}  // namespace cc::api_client

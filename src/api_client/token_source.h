// Sources for tokens that rotate while a client runs, such as those of pods and CI jobs.
#pragma once

#include <functional>
#include <span>
#include <string>
#include <string_view>
#include <vector>

#include "base/result.h"
#include "base/system/file.h"

namespace cc::api_client {

// Returns the current token or access key, and may block. The sources created below are thread-safe.
using TokenSource = std::function<Result<std::string>()>;

// Fails with invalid_argument if `token` is a JWT with audiences, none of which is in `server_urls` or starts with
// "config-center". Otherwise a server could replay the token against the service that it was issued for.
Result<> validate_token_audience(std::string_view token, std::span<const std::string> server_urls);

// Returns a source that rereads `file` on every call and checks the token with validate_token_audience().
TokenSource make_file_token_source(Path file, std::vector<std::string> server_urls);

// Returns a source that fetches the running job's OIDC token and renews it halfway through its lifetime. Fails with
// invalid_argument unless called in a job with the `id-token: write` permission.
Result<TokenSource> make_github_actions_token_source(const std::string& audience);

}  // namespace cc::api_client

// `login` with single sign-on: the user logs in with a browser, which gets a code for this process (decision 0077).
#pragma once

#include "base/result.h"
#include "cli/session.h"
#include "contract/identity/login.h"
#include "net/http/client/client.h"

namespace cc::cli {

// Returns the request that redeems the code; its response is that of contract::kLogIn. Opens a browser and waits for
// it. With `use_device_code`, or without a browser, it prints a link and reads the code from standard input.
Result<http::ClientRequest> run_sso_flow(Session& session, const contract::SsoProvider& provider, bool use_device_code);

}  // namespace cc::cli

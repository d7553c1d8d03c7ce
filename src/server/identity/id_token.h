// Verification of ID tokens (OpenID Connect Core 1.0, section 3.1.3.7).
#pragma once

#include <string>
#include <string_view>

#include <boost/json.hpp>

#include "base/clock.h"
#include "base/result.h"

namespace cc::identity {

struct IdTokenExpectations {
  std::string issuer;     // from the settings
  std::string client_id;  // the id of this installation at the provider
  std::string nonce;      // from the login request
  Timestamp now{};
};

// Returns the claims of a token signed by the provider (RS256, PS256, ES256 and longer variants). `jwks`: the
// provider's JWK set. not_found if it does not contain the token's key: the provider may have a new one.
// unauthenticated, with the reason, for any other invalid token.
Result<boost::json::object> verify_id_token(std::string_view token, std::string_view jwks,
                                            const IdTokenExpectations& expected);

}  // namespace cc::identity

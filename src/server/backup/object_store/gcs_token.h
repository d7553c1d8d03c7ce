// Authentication of a Google service account: it signs a claim, and gets a token for an hour. Internal to
// src/server/backup.
#pragma once

#include <string>
#include <string_view>

#include "base/clock.h"
#include "base/result.h"

namespace cc::backup {

struct GcsServiceAccount {
  std::string email, key_id, private_key;  // private_key in PEM format
  std::string token_uri;
};
// Parses the key file from Google: JSON with "client_email", "private_key", "private_key_id" and "token_uri".
Result<GcsServiceAccount> parse_service_account(std::string_view json);

// A JSON Web Token (RS256) that requests permission to read and write objects.
Result<std::string> make_jwt_assertion(const GcsServiceAccount& account, Timestamp now);

}  // namespace cc::backup

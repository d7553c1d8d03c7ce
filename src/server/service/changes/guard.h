// Validates steps, and keeps the addresses and credentials of their guards encrypted. These are never shown again.
#pragma once

#include <optional>
#include <string>
#include <string_view>

#include "base/result.h"
#include "model/changes/steps.h"
#include "server/service/context.h"
#include "store/encryption/keyring.h"

namespace cc::service {

struct GuardCredentials {
  std::string url;      // It can contain a user name and a password.
  std::string token{};  // For "Authorization: Bearer", or empty.
};

// Fails with permission_denied unless `hosts`, the setting notifications.guard_hosts, is empty or has the server of
// `url`.
Result<> check_guard_host(std::string_view hosts, const std::string& url);

// Validates the result of contract::to_steps() and encrypts the URL and the token of its guard. Only the server stays
// in clear: "https://host:port", followed by "/…" if there was more. A URL in this short form keeps the credentials of
// the guard that has it in `before`, the steps that are replaced. Check permissions first, because the errors show
// which hosts are allowed.
Result<> prepare_steps(const ServiceContext& services, const std::optional<Steps>& before, Steps& steps);

// Fails with corruption if the keyring does not have its key.
Result<GuardCredentials> decrypt_guard(const encryption::Keyring& keyring, const Guard& guard);

// Removes the encrypted credentials and, unless `may_see` is set, also the servers and queries.
void redact_guards(std::optional<Steps>& steps, bool may_see);

}  // namespace cc::service

// Validates steps, and keeps the addresses and credentials of their guards encrypted. These are never shown again.
#pragma once

#include <optional>
#include <span>
#include <string>
#include <string_view>

#include "base/result.h"
#include "contract/changes/steps.h"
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

// Validates the result of contract::merge_steps(), and merges the guard of `request` with the first guard of `steps`.
// The URL and the token are encrypted. Only the server stays in clear: "https://host:port", followed by "/…" if there
// was more. `policy_guards` are those that the stored steps have from a policy: the request cannot alter them, but
// starts from a copy if it names one by its short URL, or if there is no other guard. Check permissions first, because
// the errors show which hosts are allowed.
Result<> prepare_steps(const ServiceContext& services, const contract::StepsRequest& request, Steps& steps,
                       std::span<const Guard> policy_guards = {});

// Fails with corruption if the keyring does not have its key.
Result<GuardCredentials> decrypt_guard(const encryption::Keyring& keyring, const Guard& guard);

// Removes the encrypted credentials and, unless `may_see` is set, also the servers and queries.
void redact_guards(std::optional<Steps>& steps, bool may_see);

}  // namespace cc::service

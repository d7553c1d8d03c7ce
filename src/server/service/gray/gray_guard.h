// The address and the credentials of the guard of a gray release. They are stored encrypted, and never shown again.
#pragma once

#include <string>
#include <string_view>

#include "base/result.h"
#include "model/gray.h"
#include "server/service/context.h"
#include "store/encryption/keyring.h"

namespace cc::service {

struct GuardCredentials {
  std::string url;      // can contain a user name and a password
  std::string token{};  // for "Authorization: Bearer"; empty: none
};

// permission_denied unless `hosts` is empty or contains the server of `url`. `hosts`: the setting
// notifications.guard_hosts.
Result<> check_guard_host(std::string_view hosts, const std::string& url);

// Encrypts the address of the guard in `steps` and `token`, and leaves only the server in clear: "https://host:port",
// followed by "/…" if more was given. An address in this short form keeps the guard of `before`, the current steps of
// the gray release. Does nothing for steps without a guard.
Result<> encrypt_guard(const ServiceContext& services, const GraySteps& before, const std::string& token,
                       GraySteps& steps);

// corruption if the keyring does not have its key. requires: steps.has_guard()
Result<GuardCredentials> decrypt_guard(const encryption::Keyring& keyring, const GraySteps& steps);

}  // namespace cc::service

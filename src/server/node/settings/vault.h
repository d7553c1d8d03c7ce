// Secret settings that are encrypted with a key in the transit engine of Vault: docs/operators/vault.md.
//
// They are decrypted once, when a program starts, and then exist only in its memory. So a running node does not depend
// on Vault, and no other code knows of it.
#pragma once

#include <string_view>

#include "base/result.h"

namespace cc::node {

struct Settings;

// These validate vault.url, which may be empty, and vault.key.
Result<> validate_vault_url(std::string_view url);
Result<> validate_vault_key_name(std::string_view key);
// Rejects encrypted secrets without vault.url, and a role without a token. Sends no request.
Result<> validate_vault_settings(const Settings& settings);

// Decrypts the encrypted secrets in place, contacting Vault only if there are any. Blocks. Fails with unavailable or
// timeout if a retry may succeed: Vault is unreachable or sealed, or the token file is missing.
Result<> decrypt_secrets_with_vault(Settings& settings);

}  // namespace cc::node

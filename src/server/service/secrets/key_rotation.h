// The keys that encrypt secret configs and drafts: status and rotation.
#pragma once

#include <cstddef>
#include <string>

#include "base/async/task.h"
#include "base/result.h"
#include "server/service/context.h"

namespace cc::service {

struct EncryptionStatus {
  std::size_t keys = 0;  // number of keys in the keyring; 0: see no_encryption_yet()
  bool current = false;  // the keyring is encrypted with this node's security.encryption_key only
};

// unavailable. After a restore with another encryption key, there is no keyring until the leader has created one.
Error no_encryption_yet();

// Both require the permission `operate`.
Task<Result<EncryptionStatus>> encryption_status(Context& context, const Call& call);
// Adds a new key for encryption. Afterwards only this node's security.encryption_key decrypts the keyring.
Task<Result<EncryptionStatus>> rotate_encryption(Context& context, const Call& call);

// The secret that encrypts new access keys: security.encryption_key. While it is being changed, this is its previous
// value until the rotation, because some nodes may not have the new one yet.
Task<Result<std::string>> secret_for_access_keys(Context& context, const Call& call);

}  // namespace cc::service

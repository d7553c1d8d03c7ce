// The keys that encrypt secret configs and drafts: status and rotation.
#pragma once

#include <string>

#include "base/async/task.h"
#include "base/result.h"
#include "contract/cluster/encryption.h"
#include "server/service/commit_result.h"
#include "server/service/context.h"

namespace cc::service {

// unavailable. After a restore with another encryption key, there is no keyring until the leader has created one.
Error no_encryption_yet();

// Both require the permission `operate`.
Task<Result<contract::EncryptionStatus>> encryption_status(Context& context, const Call& call);
// Adds a new key for encryption. Afterwards only this node's security.encryption_key decrypts the keyring.
Task<Result<PutResult<contract::EncryptionStatus>>> rotate_encryption(Context& context, const Call& call);

// The secret that encrypts new access keys: security.encryption_key. While it is being changed, this is its previous
// value until the rotation, because some nodes may not have the new one yet.
Task<Result<std::string>> secret_for_access_keys(Context& context, const Call& call);

}  // namespace cc::service

// The keys that encrypt secret configs and drafts: status and rotation.
#pragma once

#include <string>
#include <string_view>

#include "base/async/task.h"
#include "base/result.h"
#include "contract/cluster/encryption.h"
#include "server/service/commit_result.h"
#include "server/service/context.h"

namespace cc::service {

// Both require the permission `operate`.
Task<Result<contract::EncryptionStatus>> read_encryption_status(ServiceContext& services, const RequestContext& ctx);
// Adds a new key for encryption. Afterwards only this node's security.encryption_key decrypts the keyring. The leader
// then encrypts everything again, and retires the older keys: server/node/leader/keyring_job.h.
Task<Result<PutResult<contract::EncryptionStatus>>> rotate_encryption_key(ServiceContext& services,
                                                                          const RequestContext& ctx);

// Encrypts a password hash or an access key for storage. See model/encrypted_content.h for `encryption_context`.
// Without a keyring it returns the plaintext, which the state rejects if the cluster has one.
std::string encrypt_credential(const ServiceContext& services, std::string_view encryption_context,
                               std::string_view plaintext);

}  // namespace cc::service

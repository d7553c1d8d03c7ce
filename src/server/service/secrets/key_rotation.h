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

// unavailable. After a restore with another encryption key, there is no keyring until the leader has created one.
Error no_encryption_yet();

// Both require the permission `operate`.
Task<Result<contract::EncryptionStatus>> encryption_status(Context& context, const Call& call);
// Adds a new key for encryption. Afterwards only this node's security.encryption_key decrypts the keyring. The leader
// then encrypts everything again, and retires the older keys: server/node/leader/maintain_keyring.h.
Task<Result<PutResult<contract::EncryptionStatus>>> rotate_encryption(Context& context, const Call& call);

// The hash of a password or the text of an access key, as it is stored. `place`: see model/sealed.h. Without a keyring
// it stays as it is, and the log refuses it.
std::string seal_credential(const Context& context, std::string_view place, std::string_view text);

}  // namespace cc::service

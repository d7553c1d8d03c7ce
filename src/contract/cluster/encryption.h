// The keys that encrypt secret configs and drafts.
#pragma once

#include <cstdint>
#include <optional>
#include <string>
#include <vector>

#include "contract/common.h"

namespace cc::contract {

struct EncryptionStatus {
  std::uint64_t keys = 0;
  bool current = false;
};
Record describe(Of<EncryptionStatus>);

inline constexpr Operation<Nothing, EncryptionStatus> kReadEncryption{
    {.path = "/v1/encryption",
     .id = "readEncryption",
     .tag = "Node",
     .summary = "Show the encryption of secret configs",
     .description = "Requires `operate`.",
     .accepts = kConsistency,
     .successes = {{{200, "The encryption of secret configs"}}}}};

inline constexpr Operation<Nothing, EncryptionStatus> kRotateEncryption{
    {.method = Method::post,
     .path = "/v1/encryption/rotate",
     .id = "rotateEncryption",
     .tag = "Node",
     .summary = "Use a new encryption key for secret configs",
     .description = "From now on, a new encryption key is used, and only this node's security.encryption_key can "
                    "decrypt the keyring. Before this, set it on all nodes, and the previous one as "
                    "security.previous_encryption_key. Requires `operate`.",
     .accepts = kIdempotencyKey,
     .successes = {{{200, "The encryption of secret configs"}}},
     .further_errors = {408, 413}}};

}  // namespace cc::contract

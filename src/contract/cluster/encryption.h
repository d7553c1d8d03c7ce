// The keys that encrypt secret configs and drafts.
#pragma once

#include <cstdint>
#include <optional>
#include <string>
#include <vector>

#include "contract/cluster/nodes.h"
#include "contract/common.h"
#include "model/node_id.h"

namespace cc::contract {

struct KeyUse {
  std::string id, state;
  std::uint64_t contents = 0, values = 0, credentials = 0, archived = 0;
};
Record describe(Of<KeyUse>);

struct ObserverKeys {
  NodeId node;
  std::vector<std::string> environments;
  bool has_key_of_voters = false;
};
Record describe(Of<ObserverKeys>);

struct EncryptionStatus {
  std::uint64_t keys = 0;
  bool current = false, retired = false;
  std::vector<KeyUse> uses{};
  std::string archive_error{};
  std::vector<ObserverKeys> observers{};
};
Record describe(Of<EncryptionStatus>);

inline constexpr Operation<Nothing, EncryptionStatus> kReadEncryption{
    {.path = "/v1/encryption",
     .id = "readEncryption",
     .tag = "Node",
     .summary = "Show the encryption of secret configs",
     .description = "Counts what each key encrypts, in the state and in the archive. Available only on voters. "
                    "Requires `operate`.",
     .accepts = kConsistency,
     .successes = {{{200, "The encryption of secret configs"}}}}};

inline constexpr Operation<Nothing, EncryptionStatus> kRotateEncryption{
    {.method = Method::post,
     .path = "/v1/encryption/rotate",
     .id = "rotateEncryption",
     .tag = "Node",
     .summary = "Use a new encryption key for secret configs",
     .description = "From now on, a new encryption key is used, and only this node's security.encryption_key can "
                    "decrypt the keyring. Before this, set it on all voters, and the previous one as "
                    "security.previous_encryption_key. The leader then encrypts everything again, and deletes the old "
                    "keys. Copies of SEALED(…) values outside config-center become invalid. Requires `operate`.",
     .accepts = kIdempotencyKey,
     .successes = {{{200, "The encryption of secret configs"}}},
     .further_errors = {408, 413}}};

}  // namespace cc::contract

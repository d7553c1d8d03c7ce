// The keys that encrypt secret configs and drafts.
#pragma once

#include <cstdint>
#include <string>
#include <vector>

#include "contract/cluster/nodes.h"
#include "contract/common.h"
#include "model/node_id.h"

namespace cc::contract {

struct EncryptionKeyUsage {
  std::string id, state;
  std::uint64_t content_count = 0, value_count = 0, credential_count = 0, archived_count = 0;
};
RecordDescriptor describe(TypeTag<EncryptionKeyUsage>);

struct ObserverKeyStatus {
  NodeId node;
  std::vector<std::string> environments;
  bool has_voter_key = false;
};
RecordDescriptor describe(TypeTag<ObserverKeyStatus>);

struct EncryptionStatus {
  std::uint64_t key_count = 0;
  bool uses_current_key = false, old_keys_retired = false;
  std::vector<EncryptionKeyUsage> key_usage{};
  std::string archive_error{};
  std::vector<ObserverKeyStatus> observers{};
};
RecordDescriptor describe(TypeTag<EncryptionStatus>);

inline constexpr Operation<Empty, EncryptionStatus> kReadEncryptionStatus{
    {.path = "/v1/encryption",
     .id = "readEncryption",
     .tag = "Node",
     .summary = "Show the encryption of secret configs",
     .description = "Counts what each key encrypts, in the state and in the archive. Available only on voters. "
                    "Requires `operate`.",
     .responses = {{{200, "The encryption of secret configs"}}}}};

inline constexpr Operation<Empty, EncryptionStatus> kRotateEncryptionKey{
    {.method = Method::post,
     .path = "/v1/encryption/rotate",
     .id = "rotateEncryption",
     .tag = "Node",
     .summary = "Use a new encryption key for secret configs",
     .description = "From now on, a new encryption key is used, and only this node's security.encryption_key can "
                    "decrypt the keyring. Before this, set it on all voters, and the previous one as "
                    "security.previous_encryption_key. The leader then encrypts everything again, and deletes the old "
                    "keys. SEALED(…) values in no config, draft or change become invalid. Requires `operate`.",
     .features = kAcceptsIdempotencyKey,
     .responses = {{{200, "The encryption of secret configs"}}},
     .extra_statuses = {408, 413}}};

}  // namespace cc::contract

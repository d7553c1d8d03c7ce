#include "contract/cluster/encryption.h"

namespace cc::contract {

Record describe(Of<EncryptionStatus> of) {
  using T = EncryptionStatus;
  return record(of, {.name = "Encryption", .example = R"({"keys": 2, "current": true})"},
                member<&T::keys>(
                    "keys",
                    "The number of keys that decrypt secret configs; the latest is used for encryption. 0 for a moment "
                    "after a restore with another security.encryption_key, until the leader has created new keys."),
                member<&T::current>("current",
                                    "Whether this node's security.encryption_key alone decrypts the keys. Then "
                                    "security.previous_encryption_key can be removed."));
}

}  // namespace cc::contract

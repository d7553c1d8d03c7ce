#include "contract/cluster/encryption.h"

namespace cc::contract {

Record describe(Of<EncryptionStatus> of) {
  using T = EncryptionStatus;
  return record(
      of, {.name = "Encryption", .example = R"({"keys": 2, "current": true})"},
      member<&T::keys>("keys",
                       "The number of encryption keys for secret configs; the latest encrypts. 0 for a moment "
                       "after a restore with another security.encryption_key, until the leader has created new ones."),
      member<&T::current>("current",
                          "Whether this node's security.encryption_key alone decrypts the encryption keys. Then "
                          "security.previous_encryption_key can be removed."));
}

}  // namespace cc::contract

#include "contract/cluster/encryption.h"

namespace cc::contract {

RecordDescriptor describe(TypeTag<EncryptionKeyUsage> tag) {
  using T = EncryptionKeyUsage;
  return make_descriptor(
      tag, {.name = "EncryptionKeyUse"}, member<&T::id>("id"),
      member<&T::state>("state",
                        "current: it encrypts; old: it is deleted when nothing needs it; missing: it was lost "
                        "in a restore, so what it has encrypted cannot be read")
          .with_schema(R"({"enum": ["current", "old", "missing"]})"),
      member<&T::content_count>("contents", "Secret releases, drafts, and the edits and comments of changes"),
      member<&T::value_count>("values", "SEALED(…) values in releases and edits that are not secret"),
      member<&T::credential_count>("credentials", "Hashes of passwords, access keys, receivers and guards"),
      member<&T::archived_count>("archived", "Contents and values in the archive"));
}

RecordDescriptor describe(TypeTag<ObserverKeyStatus> tag) {
  using T = ObserverKeyStatus;
  return make_descriptor(
      tag, {.name = "ObserverKeys"}, member<&T::node>("node"),
      member<&T::environments>("environments", "The environments whose data keys it receives; * means all"),
      member<&T::has_voter_key>("has_voter_key",
                                "It has the security.encryption_key of the voters, and so can decrypt "
                                "everything"));
}

RecordDescriptor describe(TypeTag<EncryptionStatus> tag) {
  using T = EncryptionStatus;
  return make_descriptor(
      tag,
      {.name = "Encryption",
       .example = R"({"keys": 1, "current": true, "retired": true, "uses": [{"id": "5f1c09aa", "state": "current",
          "contents": 12, "values": 3, "credentials": 7, "archived": 40}],
          "observers": [{"node": 4, "environments": ["prod"], "has_voter_key": false}]})"},
      member<&T::key_count>(
          "keys",
          "The number of encryption keys for secret configs; the latest is used to encrypt. 0 for a moment after a "
          "restore with another security.encryption_key, until the leader has created new ones."),
      member<&T::uses_current_key>(
          "current",
          "Whether this node's security.encryption_key alone decrypts the encryption keys. Then "
          "security.previous_encryption_key is only needed for older backups."),
      member<&T::old_keys_retired>(
          "retired",
          "Whether all old keys are deleted from the keyring, and from the log and the snapshots of "
          "this node"),
      member<&T::key_usage>("uses", "For each key, latest first"),
      member<&T::archive_error>("archive_error", "Why the archive was not counted completely; absent: it was")
          .omit_empty(),
      member<&T::observers>("observers"));
}

}  // namespace cc::contract

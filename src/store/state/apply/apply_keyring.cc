// Stores the keyring, replaces the ciphertexts of its older keys, and checks that secrets are encrypted.
#include "model/encrypted_content.h"
#include "store/state/apply/apply_context.h"
#include "store/state/apply/errors.h"
#include "store/state/tables/concealment_rows.h"
#include "store/state/tables/encrypted_items.h"

namespace cc::state {

void put_keyring(ApplyContext& context, const std::string& wrapped_keyring) {
  // Overwrite the old keyring. A stolen encryption key could otherwise decrypt a copy left in a free page.
  context.db.execute_script("PRAGMA secure_delete = ON; DELETE FROM keyring; PRAGMA secure_delete = FAST");
  context.db.execute("INSERT INTO keyring VALUES (?, ?)", ++context.apply_state.keyring_generation,
                     Blob{wrapped_keyring});
  context.apply_state.keyring_key_ids = extract_packed_key_ids(wrapped_keyring);
  context.apply_state.pending_changes.keyring_changed = true;
}

Result<> check_encryption_key_active(ApplyContext& context) {
  const std::string& id = context.command.encryption_key_id();
  if (id.empty() || has_key_id(context.apply_state.keyring_key_ids, id)) return {};
  context.is_command_outdated = true;  // the same request can be made again
  return fail(errors::KeyRetiredMeanwhile{});
}

void record_encryption_key_use(ApplyContext& context) {
  const log::Command& command = context.command;
  if (command.encryption_key_id().empty() || command.has_put_keyring() ||
      context.apply_state.keyring_key_ids.ends_with(command.encryption_key_id()))
    return;
  context.db.execute("UPDATE keyring SET number = ?", ++context.apply_state.keyring_generation);
}

Result<> check_credential_is_encrypted(ApplyContext& context, std::string_view credential) {
  if (context.apply_state.keyring_generation == 0 || credential.empty() || is_encrypted(credential)) return {};
  context.is_command_outdated = true;
  return fail(errors::CredentialNotEncrypted{});
}

Result<> check_content_encryption(ApplyContext& context, const std::string& address, std::string_view content,
                                  bool expect_encrypted) {
  if (context.apply_state.keyring_generation == 0 || is_encrypted(content) == expect_encrypted) return {};
  if (expect_encrypted) return context.reject_as_outdated(errors::ConfigBecameSecret{.key = address});
  return context.reject_as_outdated(errors::ConfigBecamePlain{.key = address});
}

Result<> apply(ApplyContext& context, const log::PutKeyring& op) {
  context.set_audit_action(find_audit_action(op.action()).value_or(AuditAction::encryption_begin), "");
  if (op.expected_generation() != context.apply_state.keyring_generation) {
    // The leader tries again, without a record.
    context.is_command_outdated = context.audit_action() != AuditAction::encryption_rotate;
    return fail(errors::KeyringChangedMeanwhile{});
  }
  put_keyring(context, op.wrapped_keyring());
  context.audit_change("", op.details());
  return {};
}

Result<> apply(ApplyContext& context, const log::Reencrypt& op) {
  using Kind = EncryptedItem::Kind;
  ApplyState& apply_state = context.apply_state;
  EncryptedItemWriter writer(context.db);
  for (const log::Reencrypt::Item& item : op.items()) {
    const auto kind = static_cast<Kind>(item.kind());
    writer.replace({.kind = kind,
                    .key = item.address(),
                    .name = item.name(),
                    .number = item.number(),
                    .encryption_context = "",
                    .bytes = item.content()},
                   item.old_sha256());
    // The views have encrypted values as they are stored, also those within a secret content.
    if (kind == Kind::edit ||
        (kind == Kind::release &&
         context.db.has_row("SELECT 1 FROM config WHERE key = ? AND release = ?", item.address(), item.number())))
      apply_state.pending_changes.reencrypted_configs.insert(item.address());
    // The policies, here and in the memory of the node, have the credentials of their guards.
    if (kind == Kind::environment_guard || kind == Kind::team_guard) {
      apply_state.policies = {};
      apply_state.pending_changes.identity_changed = true;
    }
  }
  bool has_concealed = false;
  for (const log::Reencrypt::Item& item : op.concealed()) {
    has_concealed |= replace_past_content(context.db,
                                          {.kind = static_cast<Kind>(item.kind()),
                                           .key = item.address(),
                                           .name = "",
                                           .number = item.number(),
                                           .encryption_context = "",
                                           .bytes = item.content()},
                                          item.old_sha256());
  }
  if (has_concealed || op.concealed_release_id() != 0) {
    context.db.execute("UPDATE concealment SET release = max(release, ?), generation = generation + ?",
                       std::min(op.concealed_release_id(), apply_state.last_release_id), has_concealed);
  }
  apply_state.latest_releases = {};  // it caches checksums of the replaced bytes
  return {};
}

}  // namespace cc::state

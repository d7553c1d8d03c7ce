// Stores the keyring, replaces the ciphertexts of its older keys, and checks that secrets are encrypted.

#include "model/sealed.h"
#include "store/state/apply/apply_context.h"
#include "store/state/apply/encrypted_items.h"
#include "store/state/apply/errors.h"

namespace cc::state {

void put_keyring(ApplyContext& context, const std::string& wrapped) {
  // A stolen encryption key would open a copy of the previous keyring in a free page.
  context.db.execute("PRAGMA secure_delete = ON; DELETE FROM keyring; PRAGMA secure_delete = FAST");
  context.db.run("INSERT INTO keyring VALUES (?, ?)", ++context.cursor.keyring, Blob{wrapped});
  context.cursor.key_ids = key_ids_in(wrapped);
  context.cursor.changes.keyring = true;
}

Result<> check_key_of_command(ApplyContext& context) {
  const std::string& id = context.command.key_id();
  if (id.empty() || has_key_id(context.cursor.key_ids, id)) return {};
  context.outdated = true;  // the same request can be made again
  return fail(errors::KeyRetiredMeanwhile{});
}

void note_key_of_command(ApplyContext& context) {
  const log::Command& command = context.command;
  if (command.key_id().empty() || command.has_put_keyring() || context.cursor.key_ids.ends_with(command.key_id()))
    return;
  context.db.run("UPDATE keyring SET number = ?", ++context.cursor.keyring);
}

Result<> check_credential_is_sealed(ApplyContext& context, std::string_view bytes) {
  if (context.cursor.keyring == 0 || bytes.empty() || is_sealed(bytes)) return {};
  context.outdated = true;
  return fail(errors::CredentialNotEncrypted{});
}

Result<> check_sealed(ApplyContext& context, const std::string& key, std::string_view content, bool wanted) {
  if (context.cursor.keyring == 0 || is_sealed(content) == wanted) return {};
  if (wanted) return context.refuse_outdated(errors::ConfigBecameSecret{.key = key});
  return context.refuse_outdated(errors::ConfigBecamePlain{.key = key});
}

Result<> apply(ApplyContext& context, const log::PutKeyring& what) {
  context.set_action(find_audit_action(what.action()).value_or(AuditAction::encryption_begin), "");
  if (what.after() != context.cursor.keyring) {
    context.outdated = context.action() != AuditAction::encryption_rotate;  // the leader tries again, without a record
    return fail(errors::KeyringChangedMeanwhile{});
  }
  put_keyring(context, what.wrapped());
  context.audit_change("", what.details());
  return {};
}

Result<> apply(ApplyContext& context, const log::Reencrypt& what) {
  for (const log::Reencrypt::One& one : what.items()) {
    replace_encrypted_item(context.db,
                           {.kind = static_cast<EncryptedItem::Kind>(one.kind()),
                            .key = one.key(),
                            .name = one.name(),
                            .number = one.number(),
                            .place = "",
                            .bytes = one.content()},
                           one.before());
  }
  context.cursor.configs = {};  // it has checksums of the replaced bytes
  return {};
}

}  // namespace cc::state

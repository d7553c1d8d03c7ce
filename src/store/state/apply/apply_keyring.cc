// Stores the keyring, and checks that secret contents are encrypted.

#include "model/sealed.h"
#include "store/state/apply/apply_context.h"
#include "store/state/apply/errors.h"

namespace cc::state {

void put_keyring(ApplyContext& context, const std::string& wrapped) {
  context.db.run("DELETE FROM keyring");
  context.db.run("INSERT INTO keyring VALUES (?, ?)", ++context.cursor.keyring, Blob{wrapped});
  context.cursor.changes.keyring = true;
}

Result<> check_sealed(ApplyContext& context, const std::string& key, std::string_view content, bool wanted) {
  if (context.cursor.keyring == 0 || is_sealed(content) == wanted) return {};
  if (wanted) return context.refuse_outdated(errors::ConfigBecameSecret{.key = key});
  return context.refuse_outdated(errors::ConfigBecamePlain{.key = key});
}

Result<> apply(ApplyContext& context, const log::PutKeyring& what) {
  context.set_action(find_audit_action(what.action()).value_or(AuditAction::encryption_begin), "");
  if (what.after() != context.cursor.keyring) return fail(errors::KeyringChangedMeanwhile{});
  put_keyring(context, what.wrapped());
  for (const auto& key : what.access_keys())
    context.db.run("UPDATE access_key SET sealed = ? WHERE id = ?", Blob{key.sealed()}, key.id());
  if (!what.access_keys().empty()) context.cursor.changes.identity = true;
  context.audit_change("", "");
  return {};
}

}  // namespace cc::state

#include "server/service/secrets/key_rotation.h"

#include <ranges>
#include <utility>

#include "server/identity/token.h"
#include "server/service/authorization.h"
#include "server/service/on_worker.h"
#include "server/service/propose.h"
#include "server/service/secrets/errors.h"
#include "store/proto/command.pb.h"
#include "store/sealing/sealed_values_in_text.h"

namespace cc::service {
namespace {

Task<Result<state::Sealing>> read_sealing(Context& context, const Call& call) {
  co_return co_await query_state(context, call, Work::query,
                                 [](const state::Queries& queries) { return queries.sealing(); });
}

contract::EncryptionStatus status_of(const Context& context, const state::Sealing& sealing) {
  return {.keys = context.keyring ? context.keyring->size() : 0,
          .current = sealing::can_unwrap(sealing.wrapped, context.encryption_key) &&
                     sealing::count_wraps(sealing.wrapped) == 1};
}

}  // namespace

Error no_encryption_yet() {
  return errors::EncryptionNotReady{};
}

Task<Result<contract::EncryptionStatus>> encryption_status(Context& context, const Call& call) {
  CO_TRYV(authorize(context, call, Permission::operate, AuditAction::encryption_status, ""));
  CO_TRY(const state::Sealing now, co_await read_sealing(context, call));
  co_return status_of(context, now);
}

Task<Result<PutResult<contract::EncryptionStatus>>> rotate_encryption(Context& context, const Call& call) {
  CO_TRYV(authorize(context, call, Permission::operate, AuditAction::encryption_rotate, ""));
  CO_TRY(const state::Sealing now, co_await read_sealing(context, call));
  if (!context.keyring) {
    co_return fail(no_encryption_yet());
  }
  if (const auto others = context.group->status().other_settings; !others.empty()) {
    co_return fail(errors::RotationNodesNotReady{.nodes = others | std::views::transform(&NodeId::text)});
  }
  log::Command command;
  log::PutKeyring& what = *command.mutable_put_keyring();
  what.set_wrapped(context.keyring->with_new_key().wrap(std::vector{context.encryption_key}));
  what.set_after(now.number);
  what.set_action(std::string(to_string(AuditAction::encryption_rotate)));
  for (const AccessKey& key : context.directory->keys()) {
    const auto text = identity::text_of_access_key(context.directory->policy().key_secrets, key);
    if (!text) continue;  // encrypted with a secret that no longer exists
    auto& one = *what.add_access_keys();
    one.set_id(key.id);
    one.set_sealed(identity::seal_access_key(context.encryption_key, key.id, *text));
  }
  CO_TRY(const log::Outcome outcome, co_await propose(context, call, std::move(command)));
  CO_TRY(const state::Sealing after, co_await read_sealing(context, call));
  co_return PutResult<contract::EncryptionStatus>{.item = status_of(context, after),
                                                  .repeated = outcome.repeated_request()};
}

Task<Result<std::string>> secret_for_access_keys(Context& context, const Call& call) {
  if (context.directory->policy().key_secrets.size() > 1) {
    CO_TRY(const state::Sealing now, co_await read_sealing(context, call));
    if (status_of(context, now).current) co_return context.encryption_key;
  }
  co_return context.directory->policy().key_secrets.back();
}

}  // namespace cc::service

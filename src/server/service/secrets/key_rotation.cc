#include "server/service/secrets/key_rotation.h"

#include <algorithm>
#include <utility>
#include <vector>

#include "base/crypto/crypto.h"
#include "model/sealed.h"
#include "server/archive/archive.h"
#include "server/service/authorization.h"
#include "server/service/on_worker.h"
#include "server/service/propose.h"
#include "server/service/secrets/errors.h"
#include "store/proto/command.pb.h"
#include "store/state/apply/errors.h"

namespace cc::service {
namespace {

std::vector<contract::ObserverKeys> keys_of_observers(const Context& context, const sealing::Keyring& keyring) {
  const std::string of_voters = sealing::public_key_of(context.encryption_key);
  std::vector<contract::ObserverKeys> all;
  for (const consensus::Status::Server& server : context.group->status().servers) {
    if (server.membership != consensus::Membership::observer) continue;
    contract::ObserverKeys& one = all.emplace_back();
    one.node = server.id;
    one.has_key_of_voters = server.settings_id == of_voters;
    const auto known = std::ranges::find(keyring.observers(), server.id.text(), &sealing::Observer::node);
    if (known != keyring.observers().end()) one.environments = known->environments;
  }
  return all;
}

// Blocks.
Result<contract::EncryptionStatus> count_uses(const Context& context, const sealing::Keyring& keyring,
                                              const Deadline& until) {
  const state::Queries queries = context.queries.until(until);
  TRY(const state::Sealing stored, queries.sealing());
  // A key that is not in the keyring is listed, too: what needs it is lost.
  const std::string_view ids = key_ids_in(stored.wrapped);
  contract::EncryptionStatus status;
  const auto use_of = [&](std::string_view id) -> contract::KeyUse& {
    const std::string hex = to_hex(id);
    const auto found = std::ranges::find(status.uses, hex, &contract::KeyUse::id);
    if (found != status.uses.end()) return *found;
    const char* const state = ids.ends_with(id) ? "current" : has_key_id(ids, id) ? "old" : "missing";
    return status.uses.emplace_back(contract::KeyUse{.id = hex, .state = state});
  };
  for (std::size_t at = ids.size(); at > 0; at -= kKeyIdSize)
    use_of(ids.substr(at - kKeyIdSize, kKeyIdSize));
  TRYV(queries.encrypted_items([&](const EncryptedItem& item) {
    const bool is_content = item.kind <= EncryptedItem::Kind::quote;
    for (const std::string& id : keyring.ids_needed_by(item)) {
      contract::KeyUse& use = use_of(id);
      ++(!is_sealed(item.bytes) ? use.values : is_content ? use.contents : use.credentials);
    }
    return Result<>();
  }));
  if (context.archive != nullptr) {
    const auto count = [&](const EncryptedItem& item) {
      for (const std::string& id : keyring.ids_needed_by(item))
        ++use_of(id).archived;
      return Result<>();
    };
    if (const auto counted = context.archive->encrypted_items(count, false, until); !counted)
      status.archive_error = counted.error().message;
  }
  status.keys = ids.size() / kKeyIdSize;
  status.current = sealing::is_wrapped_only_by(stored.wrapped, context.encryption_key);
  status.retired = status.keys == 1 && keyring.size() == 1 && !(context.has_retired_keys && context.has_retired_keys());
  return status;
}

Task<Result<contract::EncryptionStatus>> status_of_encryption(Context& context, const Call& call) {
  const sealing::KeyringPtr keyring = context.keyring;
  if (!keyring) co_return contract::EncryptionStatus{};
  if (!keyring->is_complete()) co_return fail(errors::EncryptionStatusAtObserver{});
  // The rest of the time is for the answer, if the archive is too large to be counted.
  const Mono end = call.deadline - (call.deadline - context.clock.now()) / 4;
  CO_TRY(contract::EncryptionStatus status, co_await on_worker(context, call, Work::scan, [&](const Deadline&) {
           return count_uses(context, *keyring, Deadline(context.clock, end));
         }));
  status.observers = keys_of_observers(context, *keyring);
  co_return status;
}

// Those that could not decrypt a keyring that only this node's encryption key wraps.
std::vector<std::string> nodes_with_other_key(const Context& context, const sealing::Keyring& keyring) {
  const std::string own = sealing::public_key_of(context.encryption_key);
  std::vector<std::string> nodes;
  for (const consensus::Status::Server& server : context.group->status().servers) {
    const bool has_part = server.membership == consensus::Membership::observer &&
                          std::ranges::count(keyring.observers(), server.id.text(), &sealing::Observer::node) != 0;
    if (!has_part && server.settings_id != own) nodes.push_back(server.id.text());
  }
  return nodes;
}

}  // namespace

Error no_encryption_yet() {
  return errors::EncryptionNotReady{};
}

Task<Result<contract::EncryptionStatus>> encryption_status(Context& context, const Call& call) {
  CO_TRYV(authorize(context, call, Permission::operate, AuditAction::encryption_status, ""));
  co_return co_await status_of_encryption(context, call);
}

Task<Result<PutResult<contract::EncryptionStatus>>> rotate_encryption(Context& context, const Call& call) {
  CO_TRYV(authorize(context, call, Permission::operate, AuditAction::encryption_rotate, ""));
  CO_TRY(const state::Sealing stored,
         co_await query_state(context, call, Work::query,
                              [](const state::Queries& queries) { return queries.sealing(); }));
  const sealing::KeyringPtr keyring = context.keyring;
  if (!keyring) co_return fail(no_encryption_yet());
  if (!keyring->is_complete()) co_return fail(errors::EncryptionStatusAtObserver{});
  // An older keyring than the stored one would lose a key. For a newer one, the log refuses the command.
  if (!key_ids_in(stored.wrapped).ends_with(keyring->newest_id())) co_return fail(errors::KeyringChangedMeanwhile{});
  if (keyring->size() >= sealing::Keyring::kMaxKeys) co_return fail(errors::TooManyOldKeys{.count = keyring->size()});
  if (const auto others = nodes_with_other_key(context, *keyring); !others.empty())
    co_return fail(errors::RotationNodesNotReady{.nodes = others});
  log::Command command;
  log::PutKeyring& what = *command.mutable_put_keyring();
  what.set_wrapped(keyring->with_new_key().wrap(std::vector{context.encryption_key}));
  what.set_after(stored.number);
  what.set_action(std::string(to_string(AuditAction::encryption_rotate)));
  CO_TRY(const log::Outcome outcome, co_await propose(context, call, std::move(command)));
  // The rotation has happened, also if the state is too large to be counted now.
  auto status = co_await status_of_encryption(context, call);
  co_return PutResult<contract::EncryptionStatus>{
      .item = std::move(status).value_or(contract::EncryptionStatus{.keys = keyring->size() + 1, .current = true}),
      .repeated = outcome.repeated_request()};
}

std::string seal_credential(const Context& context, std::string_view place, std::string_view text) {
  return context.keyring ? context.keyring->seal(place, text) : std::string(text);
}

}  // namespace cc::service

#include "server/service/secrets/key_rotation.h"

#include <algorithm>
#include <utility>
#include <vector>

#include "base/crypto/crypto.h"
#include "model/encrypted_content.h"
#include "server/archive/archive.h"
#include "server/service/authorization.h"
#include "server/service/propose.h"
#include "server/service/run_on_worker.h"
#include "server/service/secrets/errors.h"
#include "store/proto/command.pb.h"
#include "store/state/apply/errors.h"

namespace cc::service {
namespace {

std::vector<contract::ObserverKeyStatus> list_observer_keys(const ServiceContext& services,
                                                            const encryption::Keyring& keyring) {
  const std::string voter_key = encryption::derive_public_key(services.encryption_key);
  std::vector<contract::ObserverKeyStatus> result;
  for (const consensus::Status::MemberStatus& server : services.raft_cluster->status().members) {
    if (server.type != consensus::MemberType::observer) continue;
    contract::ObserverKeyStatus& entry = result.emplace_back();
    entry.node = server.id;
    entry.has_voter_key = server.encryption_public_key == voter_key;
    const auto observer =
        std::ranges::find(keyring.observer_grants(), server.id.text(), &encryption::ObserverKeyGrant::node_id);
    if (observer != keyring.observer_grants().end()) entry.environments = observer->environments;
  }
  return result;
}

// Blocks.
Result<contract::EncryptionStatus> count_key_usage(const ServiceContext& services, const encryption::Keyring& keyring,
                                                   const Deadline& deadline) {
  const state::Queries queries = services.queries.with_deadline(deadline);
  TRY(const state::StoredKeyring stored, queries.get_keyring());
  // A key that is not in the keyring is listed, too: what needs it is lost.
  const std::string_view ids = extract_packed_key_ids(stored.wrapped_keyring);
  contract::EncryptionStatus status;
  const auto find_or_add_usage = [&](std::string_view id) -> contract::EncryptionKeyUsage& {
    const std::string hex = to_hex(id);
    const auto found = std::ranges::find(status.key_usage, hex, &contract::EncryptionKeyUsage::id);
    if (found != status.key_usage.end()) return *found;
    const char* const state = ids.ends_with(id) ? "current" : has_key_id(ids, id) ? "old" : "missing";
    return status.key_usage.emplace_back(contract::EncryptionKeyUsage{.id = hex, .state = state});
  };
  for (std::size_t offset = ids.size(); offset > 0; offset -= kEncryptionKeyIdBytes)
    find_or_add_usage(ids.substr(offset - kEncryptionKeyIdBytes, kEncryptionKeyIdBytes));
  TRYV(queries.for_each_encrypted_item([&](const EncryptedItem& item) {
    const bool is_content = item.kind <= EncryptedItem::Kind::quote;
    for (const std::string& id : keyring.required_key_ids(item)) {
      contract::EncryptionKeyUsage& use = find_or_add_usage(id);
      ++(!is_encrypted(item.bytes) ? use.value_count : is_content ? use.content_count : use.credential_count);
    }
    return Result<>();
  }));
  if (services.archive != nullptr) {
    const auto count = [&](const EncryptedItem& item) {
      for (const std::string& id : keyring.required_key_ids(item))
        ++find_or_add_usage(id).archived_count;
      return Result<>();
    };
    if (const auto counted = services.archive->for_each_encrypted_item(count, false, deadline); !counted)
      status.archive_error = counted.error().message;
  }
  status.key_count = ids.size() / kEncryptionKeyIdBytes;
  status.uses_current_key = encryption::is_wrapped_only_by(stored.wrapped_keyring, services.encryption_key);
  status.old_keys_retired = status.key_count == 1 && keyring.key_count() == 1 &&
                            !(services.has_retired_encryption_keys && services.has_retired_encryption_keys());
  return status;
}

Task<Result<contract::EncryptionStatus>> compute_encryption_status(ServiceContext& services,
                                                                   const RequestContext& ctx) {
  const encryption::KeyringPtr keyring = services.keyring;
  if (!keyring) co_return contract::EncryptionStatus{};
  if (!keyring->has_root_keys()) co_return fail(errors::EncryptionStatusAtObserver{});
  // Leave time to respond, in case the archive is too large to count.
  const SteadyTime end = ctx.deadline - (ctx.deadline - services.clock.now()) / 4;
  CO_TRY(contract::EncryptionStatus status, co_await run_on_worker(services, ctx, WorkKind::scan, [&](const Deadline&) {
           return count_key_usage(services, *keyring, Deadline(services.clock, end));
         }));
  status.observers = list_observer_keys(services, *keyring);
  co_return status;
}

// Returns the nodes that could not decrypt a keyring wrapped only by this node's encryption key.
std::vector<std::string> nodes_with_other_key(const ServiceContext& services, const encryption::Keyring& keyring) {
  const std::string local_key = encryption::derive_public_key(services.encryption_key);
  std::vector<std::string> nodes;
  for (const consensus::Status::MemberStatus& server : services.raft_cluster->status().members) {
    const bool has_part =
        server.type == consensus::MemberType::observer &&
        std::ranges::count(keyring.observer_grants(), server.id.text(), &encryption::ObserverKeyGrant::node_id) != 0;
    if (!has_part && server.encryption_public_key != local_key) nodes.push_back(server.id.text());
  }
  return nodes;
}

}  // namespace

Task<Result<contract::EncryptionStatus>> read_encryption_status(ServiceContext& services, const RequestContext& ctx) {
  CO_TRYV(authorize(services, ctx, Permission::operate, AuditAction::encryption_status, ""));
  co_return co_await compute_encryption_status(services, ctx);
}

Task<Result<PutResult<contract::EncryptionStatus>>> rotate_encryption_key(ServiceContext& services,
                                                                          const RequestContext& ctx) {
  CO_TRYV(authorize(services, ctx, Permission::operate, AuditAction::encryption_rotate, ""));
  CO_TRY(const state::StoredKeyring stored,
         co_await query_state(services, ctx, WorkKind::sql_query, &state::Queries::get_keyring));
  const encryption::KeyringPtr keyring = services.keyring;
  if (!keyring) co_return fail(errors::EncryptionNotReady{});
  if (!keyring->has_root_keys()) co_return fail(errors::EncryptionStatusAtObserver{});
  // A keyring older than the stored one would lose a key. With a newer one, the state rejects the command.
  if (!extract_packed_key_ids(stored.wrapped_keyring).ends_with(keyring->latest_key_id()))
    co_return fail(errors::KeyringChangedMeanwhile{});
  if (keyring->key_count() >= encryption::Keyring::kMaxKeys)
    co_return fail(errors::TooManyOldKeys{.count = keyring->key_count()});
  if (const auto others = nodes_with_other_key(services, *keyring); !others.empty())
    co_return fail(errors::RotationNodesNotReady{.nodes = others});
  log::Command command;
  log::PutKeyring& payload = *command.mutable_put_keyring();
  payload.set_wrapped_keyring(keyring->with_new_key().wrap(std::vector{services.encryption_key}));
  payload.set_expected_generation(stored.generation);
  payload.set_action(std::string(to_string(AuditAction::encryption_rotate)));
  CO_TRY(const log::Outcome outcome, co_await propose(services, ctx, std::move(command)));
  // The rotation has happened, also if the state is too large to be counted now.
  auto status = co_await compute_encryption_status(services, ctx);
  co_return PutResult<contract::EncryptionStatus>{.item = std::move(status).value_or(contract::EncryptionStatus{
                                                      .key_count = keyring->key_count() + 1, .uses_current_key = true}),
                                                  .replayed = outcome.is_duplicate()};
}

std::string encrypt_credential(const ServiceContext& services, std::string_view encryption_context,
                               std::string_view plaintext) {
  return services.keyring ? services.keyring->encrypt(encryption_context, plaintext) : std::string(plaintext);
}

}  // namespace cc::service

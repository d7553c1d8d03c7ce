#include "server/node/leader/keyring_job.h"

#include <algorithm>
#include <chrono>
#include <cstdint>
#include <string>
#include <utility>
#include <vector>

#include <boost/json.hpp>

#include "base/async/interruptible_sleep.h"
#include "base/crypto/crypto.h"
#include "model/audit_action.h"
#include "model/encrypted_content.h"
#include "server/node/leader/history_concealment.h"
#include "server/node/logger.h"
#include "server/node/raft_future.h"
#include "server/node/settings/peers.h"
#include "store/encryption/keyring.h"
#include "store/proto/command.pb.h"

namespace cc::node {
namespace {

constexpr std::chrono::seconds kKeyringTimeout{10};
constexpr std::chrono::milliseconds kKeyringInterval{200};  // bounds how long a new observer waits for its keys
// Requests that started before a rotation are rejected once the old key is retired. Nearly all finish within this time.
constexpr std::chrono::seconds kKeyRetirementDelay{1};
constexpr std::chrono::seconds kKeyringRetryDelay{2};
constexpr std::size_t kReencryptBatchBytes = 128u << 10;
// Each batch is followed by a pause this many times as long, which leaves the log to publishes.
constexpr int kReencryptPauseFactor = 4;

class KeyringJob {
 public:
  KeyringJob(const LeaderJobContext& context, const std::stop_token& stop) : context_(context), stop_(stop) {
    for (const std::string& key : encryption_keys_)
      voter_public_keys_.push_back(encryption::derive_public_key(key));
  }

  // Costs nearly nothing while there is nothing to do.
  Result<> step() {
    const encryption::KeyringPtr known = context_.get_keyring();
    if (known && known->key_count() == 1 && known->observer_grants() == desired_observers(*known))
      return concealment_.step(*known);
    RaftFuture<void> barrier;  // waits for the commands of earlier leaders
    context_.log.read_barrier(kKeyringTimeout, barrier.make_completion_callback());
    TRYV(barrier.get(stop_));
    TRY(const state::StoredKeyring stored, context_.queries.get_keyring());
    if (stored.generation == 0) return {};  // the first command of the cluster contains the keyring
    if (stored.wrapped_keyring.empty())
      return store_keyring(stored, encryption::Keyring::generate(), AuditAction::encryption_begin, {});
    TRY(const encryption::Keyring keyring, encryption::Keyring::unwrap(stored.wrapped_keyring, encryption_keys_));
    if (const auto observers = desired_observers(keyring); observers != keyring.observer_grants()) {
      boost::json::object details;
      for (const encryption::ObserverKeyGrant& observer : observers)
        details[observer.node_id] = boost::json::array(observer.environments.begin(), observer.environments.end());
      return store_keyring(stored, keyring.with_observer_grants(observers), AuditAction::encryption_share,
                           {{"observers", details}});
    }
    return keyring.key_count() > 1 ? retire_old_keys(stored, keyring) : Result<>();
  }

 private:
  // A disconnected observer keeps its public key.
  std::vector<encryption::ObserverKeyGrant> desired_observers(const encryption::Keyring& keyring) const {
    std::vector<encryption::ObserverKeyGrant> observers;
    for (const consensus::Status::MemberStatus& server : context_.log.status().members) {
      if (server.type != consensus::MemberType::observer) continue;
      const auto known =
          std::ranges::find(keyring.observer_grants(), server.id.text(), &encryption::ObserverKeyGrant::node_id);
      const std::string key = server.encryption_public_key.empty() && known != keyring.observer_grants().end()
                                  ? known->public_key
                                  : server.encryption_public_key;
      // A part for a previous key of the voters would outlast its retirement.
      if (key.size() != voter_public_keys_.front().size() || std::ranges::count(voter_public_keys_, key) != 0) continue;
      observers.push_back(
          {.node_id = server.id.text(),
           .public_key = key,
           .environments = parse_observer_environments(context_.settings.raft.observer_environments, server.id)});
    }
    return observers;
  }

  // Keys are deleted only after a pass finds nothing that needs them. If a command with an old key is applied during
  // that pass, the keyring's generation changes and the deletion is rejected.
  Result<> retire_old_keys(const state::StoredKeyring& stored, const encryption::Keyring& keyring) const {
    TRY(const std::uint64_t replaced, reencrypt_state(keyring));
    if (replaced != 0) {
      kLog.info("encrypted stored data with the new key", {{"items", replaced}});
      interruptible_sleep(kKeyRetirementDelay, stop_);
      return {};
    }
    if (context_.archive != nullptr) {
      const auto renew = [&](EncryptedItem& item) -> Result<> {
        TRY(auto bytes, keyring.reencrypt(item));
        if (bytes) item.bytes = *std::move(bytes);
        return {};
      };
      TRYV(context_.archive->for_each_encrypted_item(renew, true, stop_deadline()));
    }
    boost::json::array retired;
    for (std::size_t i = 0; i + 1 < keyring.key_count(); ++i)
      retired.emplace_back(to_hex(keyring.key_id(i)));
    return store_keyring(stored, keyring.without_old_keys(), AuditAction::encryption_retire, {{"keys", retired}});
  }

  // One pass over one state. Returns the number of items that needed an old key.
  Result<std::uint64_t> reencrypt_state(const encryption::Keyring& keyring) const {
    std::uint64_t count = 0;
    std::size_t bytes = 0;
    log::Command batch;
    const auto send = [&]() -> Result<> {
      bytes = 0;
      return propose_batch(std::exchange(batch, {}));
    };
    TRYV(context_.queries.with_deadline(stop_deadline())
             .for_each_encrypted_item([&](const EncryptedItem& item) -> Result<> {
               TRY(auto renewed, keyring.reencrypt(item));
               if (!renewed) return {};
               ++count;
               bytes += renewed->size();
               log::Reencrypt::Item& entry = *batch.mutable_reencrypt()->add_items();
               entry.set_kind(std::to_underlying(item.kind));
               entry.set_address(item.key);
               entry.set_name(item.name);
               entry.set_number(item.number);
               entry.set_old_sha256(sha256(item.bytes));
               entry.set_content(*std::move(renewed));
               return bytes >= kReencryptBatchBytes ? send() : Result<>();
             }));
    if (batch.has_reencrypt()) TRYV(send());
    return count;
  }

  // Only a rotation changes which encryption keys unwrap it.
  Result<> store_keyring(const state::StoredKeyring& before, const encryption::Keyring& keyring, AuditAction action,
                         const boost::json::object& details) const {
    std::vector<std::string> keys = encryption_keys_;
    if (!before.wrapped_keyring.empty())
      std::erase_if(
          keys, [&](const std::string& key) { return !encryption::can_unwrap_keyring(before.wrapped_keyring, key); });
    log::Command command;
    log::PutKeyring& operation = *command.mutable_put_keyring();
    operation.set_wrapped_keyring(keyring.wrap(keys));
    operation.set_expected_generation(before.generation);
    operation.set_action(std::string(to_string(action)));
    if (!details.empty()) operation.set_details(boost::json::serialize(details));
    return propose(std::move(command));
  }

  Result<> propose(log::Command command) const {
    command.set_request_id(random_id());
    command.set_time_ms(context_.clock.wall_time().time_since_epoch().count());
    command.set_actor("system");
    return propose_and_wait(context_.log, command.SerializeAsString(), kKeyringTimeout, stop_);
  }

  Result<> propose_batch(log::Command batch) const {
    const SteadyTime started_at = context_.clock.now();
    TRYV(propose(std::move(batch)));
    const auto elapsed = std::chrono::ceil<std::chrono::milliseconds>(context_.clock.now() - started_at);
    interruptible_sleep(std::min(kReencryptPauseFactor * elapsed, kKeyringInterval), stop_);
    return {};
  }

  Deadline stop_deadline() const { return {context_.clock, SteadyTime::max(), stop_}; }

  const LeaderJobContext& context_;
  const std::stop_token stop_;
  const std::vector<std::string> encryption_keys_ = encryption_keys(context_.settings);
  std::vector<std::string> voter_public_keys_;  // the public keys of encryption_keys_
  HistoryConcealment concealment_{context_, stop_,
                                  [this](log::Command batch) { return propose_batch(std::move(batch)); }};
};

}  // namespace

void run_keyring_maintenance(const LeaderJobContext& context, const std::stop_token& stop) {
  KeyringJob job(context, stop);
  std::string reported;
  while (!stop.stop_requested()) {
    const Result<> result = job.step();
    const std::string reason = result ? "" : result.error().message;
    if (std::exchange(reported, reason) != reason && !result && !stop.stop_requested())
      kLog.warn("cannot update the keyring or encrypt earlier releases yet; retrying", {{"reason", result.error()}});
    interruptible_sleep(result ? kKeyringInterval : kKeyringRetryDelay, stop);
  }
}

}  // namespace cc::node

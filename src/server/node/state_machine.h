// Applies the log on a node: first to the state, then to the I/O threads. Used on the log thread only.
//
// deliver() posts the events of a batch to every I/O thread, and answers the proposers when the last thread has
// applied the batch. So a client that reads after its own publish sees it on every thread of the node.
#pragma once

#include <functional>
#include <memory>
#include <mutex>
#include <optional>
#include <string>
#include <vector>

#include "base/async/event_notifier.h"
#include "model/event.h"
#include "server/identity/user_directory.h"
#include "server/node/monitoring/counters.h"
#include "store/consensus/log.h"
#include "store/sealing/keyring.h"
#include "store/state/apply/full_disk_commands.h"
#include "store/state/apply/leader_time.h"
#include "store/state/apply/observer_commands.h"
#include "store/state/state.h"
#include "store/view/packed_release.h"
#include "store/view/release_parts.h"

namespace cc::node {

// A message to every I/O thread, in order. Contents are in plain text. Immutable, and shared between the threads.
struct Message {
  std::vector<view::PackedPtr> releases;      // the changed releases and tombstones, or all releases
  bool everything = false;                    // replaces the whole view by `releases`
  std::shared_ptr<view::ReleaseParts> parts;  // with `everything`, in place of `releases`: only in the first message
  std::vector<state::ForgottenConfig> forgotten;  // their tombstones go, after `releases`
  std::optional<Revision> forgotten_until;        // Forgotten::revision, if it has changed
  std::shared_ptr<const TouchedSet> touched;      // by the commits since the last message; null with `everything`
  identity::UserDirectoryPtr directory;           // set if it has changed
  sealing::KeyringPtr keyring;                    // set if it has changed
  std::shared_ptr<const state::Schemas> schemas;  // set if they have changed
  std::shared_ptr<const NameMappings> mappings;   // set if they have changed
  identity::RevokedTokens revoked_tokens;         // tokens revoked since the newest directory
  std::vector<state::LoginAddress> logins;        // see state::Changes, here and below
  std::vector<std::string> unlocked_users, deleted_environments;
  std::vector<std::string> probes;
  Revision revision = 0;
  std::uint32_t version = 0;            // version of the commands that the group may use
  std::string cluster_id;               // set when the state belongs to this cluster and may be served
  std::optional<std::string> timeline;  // State::timeline()
};
using MessagePtr = std::shared_ptr<const Message>;

// Sends a message to all I/O threads. `then` (may be empty) runs once, after the last of them has handled it.
using Broadcast = std::function<void(MessagePtr, std::move_only_function<void()> then)>;

class StateMachine final : public consensus::StateMachine {
 public:
  // `committed` is notified when the state file has new changes. The node gets no cluster id, and so does not
  // serve, until one of the `encryption_keys` decrypts the keyring, or the first decrypts the part for an observer.
  StateMachine(state::State& state, Counters& counters, EventNotifier& committed, identity::Policy policy,
               std::vector<std::string> encryption_keys = {})
      : state_(state),
        counters_(counters),
        committed_(committed),
        policy_(std::move(policy)),
        encryption_keys_(std::move(encryption_keys)) {}

  // Broadcasts everything that exists now, and from then on every change (nothing while there is no cluster). Call it
  // once, on the log thread, after the log has been opened. A large state is still being loaded afterwards: if that
  // fails, `failed` is called, on any thread.
  using LoadFailed = std::function<void(const Error&)>;
  Result<> start_serving(Broadcast broadcast, LoadFailed failed = {});

  // As of the last delivered command; null if there is none. Any thread.
  sealing::KeyringPtr keyring() const;

  Applied applied() const override;
  std::string group() const override { return state_.position().cluster_id; }
  Versions versions() const override { return {.known = state_.known_version(), .used = state_.position().version}; }
  Result<std::string> apply(consensus::Index index, std::string_view command) override;
  std::uint64_t running_hash() const override { return state_.running_hash(); }
  bool essential(std::string_view command) const override { return state::is_essential(command); }
  std::optional<std::string> with_leader_time(std::string_view command, Wall now) const override {
    return state::with_leader_time(command, now);
  }
  std::string stamp(const NodeId& node) const override { return state::stamp_of_node(node.text()); }
  Result<std::string> from_observer(std::string_view command, const NodeId& observer, Wall now) const override {
    return state::from_observer(command, observer.text(), now);
  }
  Result<> deliver(std::move_only_function<void()> then) override;
  Result<> commit() override;
  void roll_back() override;
  Result<std::unique_ptr<Snapshot>> begin_snapshot() override;
  Result<> restore(const Path& file) override;

 private:
  // With `failed`, it does not wait for the releases of a large state.
  Result<> broadcast_everything(LoadFailed failed = {});
  Result<> add_all_releases(Message& message, LoadFailed failed) const;
  Result<MessagePtr> message_of(state::Changes& changes, bool with_releases);
  Result<identity::UserDirectoryPtr> read_directory(bool everything);
  Result<> read_keyring();
  Result<bool> follow_keyring(const state::Changes& changes);
  std::string cluster_id_to_serve() const;
  Result<std::shared_ptr<const state::Schemas>> read_schemas();
  Result<std::shared_ptr<const NameMappings>> read_mappings();
  void count(const state::Changes& changes);

  state::State& state_;
  Counters& counters_;
  EventNotifier& committed_;
  identity::Policy policy_;
  std::vector<std::string> encryption_keys_;
  mutable std::mutex keyring_mutex_;
  sealing::KeyringPtr keyring_;  // null if there is none. Other threads than the log thread need keyring_mutex_
  Broadcast broadcast_;          // empty until start_serving()
  std::shared_ptr<const state::Schemas> schemas_;
  identity::UserDirectoryPtr directory_;
  sealing::KeyringPtr keyring_of_directory_;  // that has opened its credentials
  Revision delivered_ = 0;                    // the newest delivered revision
  bool behind_ = false;                       // the I/O threads lack changes: the next message contains everything
  bool named_ = false;                        // the I/O threads have received the cluster id
};

}  // namespace cc::node

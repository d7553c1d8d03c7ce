// Applies committed log entries to the state, and passes the changes on to the I/O threads. Except for keyring(), it is
// used only on the log thread.
//
// deliver_to_readers() posts a batch's changes to every I/O thread, and proposers get their results only after the last
// thread has applied them. So a client reads its own write on any thread of the node.
#pragma once

#include <functional>
#include <memory>
#include <optional>
#include <string>
#include <vector>

#include "base/async/event_notifier.h"
#include "base/mutex.h"
#include "model/config_event.h"
#include "server/identity/user_directory.h"
#include "server/node/monitoring/node_stats.h"
#include "store/consensus/log.h"
#include "store/encryption/keyring.h"
#include "store/state/commands/full_disk_commands.h"
#include "store/state/commands/leader_time.h"
#include "store/state/commands/observer_commands.h"
#include "store/state/state.h"
#include "store/view/packed_release.h"
#include "store/view/shard_loader.h"

namespace cc::node {

// A batch of changes, delivered in order to every I/O thread. Contents are decrypted. Immutable, and shared between the
// threads.
struct StateUpdate {
  std::vector<view::PackedReleasePtr> releases;              // the changed releases and tombstones, or all releases
  std::vector<view::PackedReleasePtr> reencrypted_releases;  // for ConfigView::rewrite(), after `releases`
  bool full_reload = false;                                  // replaces the whole view by `releases`
  std::shared_ptr<view::ShardLoader> shard_loader;           // replaces `releases` in a full reload; first update only
  std::vector<state::PurgedConfig> purged_configs;           // their tombstones are removed after applying `releases`
  std::optional<Revision> purged_revision;                   // PurgeWatermark::revision, if it has changed
  std::shared_ptr<const ChangedResourceSet> changed_resources;  // since the previous update; null in a full reload
  identity::UserDirectoryPtr user_directory;                    // set if it has changed
  encryption::KeyringPtr keyring;                               // set if it has changed
  std::shared_ptr<const state::SchemaSet> schemas;              // set if they have changed
  std::shared_ptr<const NameMappings> mappings;                 // set if they have changed
  identity::RevokedTokens revoked_tokens;                       // revoked since the latest user directory
  std::vector<state::LoginRecord> logins;                       // see state::ChangeSet, here and below
  std::vector<std::string> unlocked_users, deleted_environments;
  std::vector<std::string> probe_ids;
  Revision revision = 0;
  std::uint32_t command_version = 0;       // the command version that the cluster may use
  std::string cluster_id;                  // set when the state belongs to this cluster and may be served
  std::optional<std::string> timeline_id;  // State::timeline_id()
};
using StateUpdatePtr = std::shared_ptr<const StateUpdate>;

// Sends an update to all I/O threads. `on_done`, if set, runs once after the last of them has applied it.
using StateUpdateBroadcaster = std::function<void(StateUpdatePtr, std::move_only_function<void()> on_done)>;

class StateMachine final : public consensus::StateMachine {
 public:
  // The references must outlive this object, which notifies `commit_notifier` whenever the state file changes. It
  // withholds the cluster ID, so that the node does not serve, until one of `encryption_keys` decrypts the keyring or
  // the first decrypts an observer's part of it.
  StateMachine(state::State& state, NodeStats& node_stats, EventNotifier& commit_notifier, identity::AuthPolicy policy,
               std::vector<std::string> encryption_keys = {})
      : state_(state),
        node_stats_(node_stats),
        commit_notifier_(commit_notifier),
        auth_policy_(std::move(policy)),
        encryption_keys_(std::move(encryption_keys)) {}

  using LoadErrorCallback = std::function<void(const Error&)>;
  // Broadcasts the current state, and from then on every change. Call it once, after the log has been opened. A large
  // state continues to load in the background; if that fails, `on_load_error` is called on an arbitrary thread.
  Result<> start_serving(StateUpdateBroadcaster broadcast, LoadErrorCallback on_load_error = {});

  // Returns the keyring as of the last delivered command, or null if there is none. Thread-safe.
  encryption::KeyringPtr keyring() const;

  AppliedPosition last_applied() const override;
  std::string cluster_id() const override { return state_.applied_position().cluster_id; }
  CommandVersions command_versions() const override {
    return {.max_supported = state_.supported_command_version(), .active = state_.applied_position().command_version};
  }
  Result<std::string> apply(consensus::Index index, std::string_view command) override;
  std::uint64_t running_hash() const override { return state_.running_hash(); }
  bool is_allowed_on_full_disk(std::string_view command) const override {
    return state::is_allowed_on_full_disk(command);
  }
  std::optional<std::string> restamp_command(std::string_view command, Timestamp now) const override {
    return state::restamp_command_if_skewed(command, now);
  }
  std::string encode_proposer_field(const NodeId& node) const override {
    return state::encode_proposer_field(node.text());
  }
  Result<std::string> sanitize_observer_command(std::string_view command, const NodeId& observer,
                                                Timestamp now) const override {
    return state::sanitize_observer_command(command, observer.text(), now);
  }
  Result<> deliver_to_readers(std::move_only_function<void()> on_done) override;
  Result<> commit() override;
  void roll_back() override;
  Result<std::unique_ptr<Snapshot>> begin_snapshot() override;
  Result<> restore(const Path& snapshot_file) override;

 private:
  // With `on_load_error`, it does not wait for the releases of a large state.
  Result<> broadcast_full_state(LoadErrorCallback on_load_error = {});
  Result<> add_all_releases(StateUpdate& update, LoadErrorCallback on_load_error) const;
  Result<StateUpdatePtr> build_update(state::ChangeSet& changes, bool with_releases);
  Result<identity::UserDirectoryPtr> read_user_directory(bool full_reload);
  Result<> read_keyring();
  Result<bool> update_keyring(state::ChangeSet& changes);
  std::string visible_cluster_id() const;
  Result<std::shared_ptr<const state::SchemaSet>> read_schemas();
  Result<std::shared_ptr<const NameMappings>> read_mappings();
  void update_node_stats(const state::ChangeSet& changes);

  state::State& state_;
  NodeStats& node_stats_;
  EventNotifier& commit_notifier_;
  identity::AuthPolicy auth_policy_;
  std::vector<std::string> encryption_keys_;
  mutable Mutex keyring_mutex_;
  encryption::KeyringPtr keyring_;    // may be null; only the log thread may read it without keyring_mutex_
  StateUpdateBroadcaster broadcast_;  // empty until start_serving()
  std::shared_ptr<const state::SchemaSet> schemas_;
  identity::UserDirectoryPtr user_directory_;
  encryption::KeyringPtr user_directory_keyring_;  // the keyring that decrypted user_directory_
  Revision delivered_revision_ = 0;
  bool needs_full_reload_ = false;  // the I/O threads missed changes, so the next update must be complete
  bool cluster_id_sent_ = false;    // the I/O threads have received the cluster id
};

}  // namespace cc::node

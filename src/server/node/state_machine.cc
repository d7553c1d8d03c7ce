#include "server/node/state_machine.h"

#include <algorithm>
#include <utility>
#include <vector>

#include "base/mutex.h"
#include "base/system/resources.h"
#include "server/node/logger.h"
#include "server/service/access/user_directory_builder.h"
#include "server/service/secrets/content_encryption.h"
#include "store/encryption/inline_values.h"

namespace cc::node {
namespace {

consensus::StateMachine::AppliedPosition to_applied_position(const state::AppliedPosition& position) {
  return {.index = position.applied_index, .command_crc = position.last_command_crc};
}

class StateSnapshot final : public consensus::StateMachine::Snapshot {
 public:
  explicit StateSnapshot(std::unique_ptr<state::State::Snapshot> snapshot) : snapshot_(std::move(snapshot)) {}
  consensus::StateMachine::AppliedPosition last_applied() const override {
    return to_applied_position(snapshot_->position());
  }
  std::uint64_t size_bytes() const override { return snapshot_->size_bytes(); }
  Result<> write(const Path& file) override { return snapshot_->write_to(file); }
  Result<> sync_live_state_file() override { return snapshot_->make_durable(); }

 private:
  std::unique_ptr<state::State::Snapshot> snapshot_;
};

// More threads would only contend for the allocator and the disk.
constexpr unsigned kMaxLoadThreads = 4;
// This many configs load in under 100 ms. A node with more serves while it loads them.
constexpr std::size_t kMaxEagerLoadConfigs = 10'000;

view::PackedReleasePtr decrypt_and_pack(const encryption::Keyring* keyring, const ReleasePtr& release,
                                        std::string_view frame = {}) {
  const ReleasePtr decrypted = encryption::decrypt_release_or_mark(keyring, release);
  if (decrypted->load_error) kLog.error("cannot serve a config", {{"reason", *decrypted->load_error}});
  return view::PackedRelease::pack(decrypted, decrypted == release ? frame : "");
}

// Saves an allocation for the many releases that have nothing to decrypt.
view::PackedReleasePtr decrypt_and_pack(const encryption::Keyring* keyring, Release& release, std::string_view frame) {
  if (!release.load_error && !release.overlay && !is_encrypted(release.content.unchecked_bytes()) &&
      !encryption::has_encrypted_values(release.content.unchecked_bytes()))
    return view::PackedRelease::pack(std::move(release), frame);
  return decrypt_and_pack(keyring, std::make_shared<const Release>(std::move(release)));
}

}  // namespace

Result<> StateMachine::start_serving(StateUpdateBroadcaster broadcast, LoadErrorCallback on_load_error) {
  broadcast_ = std::move(broadcast);
  return broadcast_full_state(std::move(on_load_error));
}

Result<> StateMachine::broadcast_full_state(LoadErrorCallback on_load_error) {
  needs_full_reload_ = true;
  TRYV(state_.commit());  // the following code reads the file
  auto update = std::make_shared<StateUpdate>();
  TRYV(read_keyring());
  TRYV(add_all_releases(*update, std::move(on_load_error)));
  update->full_reload = true;
  update->keyring = keyring_;
  TRY(update->user_directory, read_user_directory(true));
  schemas_ = std::make_shared<const state::SchemaSet>();
  TRY(update->schemas, read_schemas());
  TRY(update->mappings, read_mappings());
  TRY(const state::PurgeWatermark purged, state_.get_purge_watermark());
  update->purged_revision = purged.revision;
  const state::AppliedPosition position = state_.applied_position();
  update->revision = position.revision;
  update->command_version = position.command_version;
  update->timeline_id = state_.timeline_id();
  update->cluster_id = visible_cluster_id();
  cluster_id_sent_ = !update->cluster_id.empty();
  broadcast_(std::move(update), {});
  needs_full_reload_ = false;
  return {};
}

Result<> StateMachine::add_all_releases(StateUpdate& update, LoadErrorCallback on_load_error) const {
  const unsigned threads = std::min(default_thread_count(), kMaxLoadThreads);
  TRY(const std::shared_ptr<state::ReleaseReader> reader, state_.open_release_reader(threads + 1));  // one for requests
  if (reader->config_count() <= kMaxEagerLoadConfigs) on_load_error = nullptr;
  const auto load = [reader, keyring = keyring_,
                     on_load_error](std::size_t part) -> Result<view::ShardLoader::Releases> {
    view::ShardLoader::Releases releases;
    const Result<> read = reader->read_shard(part, [&](Release& release, std::string_view frame) -> Result<> {
      releases.push_back(decrypt_and_pack(keyring.get(), release, frame));
      return {};
    });
    if (read) return releases;
    if (on_load_error) on_load_error(read.error());
    return fail(read.error());
  };
  auto shard_loader =
      std::make_shared<view::ShardLoader>(reader->shard_start_addresses(), reader->config_count(), load);
  shard_loader->load_in_background(threads);
  if (on_load_error) {
    update.shard_loader = std::move(shard_loader);
  } else {
    TRY(update.releases, shard_loader->load_all());
  }
  return {};
}

Result<identity::UserDirectoryPtr> StateMachine::read_user_directory(bool full_reload) {
  const bool is_continued = !full_reload && user_directory_ && user_directory_keyring_ == keyring_;
  TRY(auto identity_update, state_.take_identity_update(!is_continued));
  // Each edit of a team or an application brings all access keys, and decrypting them again would cost most.
  std::vector<std::pair<AccessKey*, const AccessKey*>> unchanged_keys;
  for (AccessKey& key : identity_update.data.access_keys) {
    const AccessKey* const known = is_continued ? user_directory_->access_keys().find(key.id) : nullptr;
    if (known == nullptr || known->revision != key.revision || known->token.empty() || key.token.empty()) continue;
    key.token.clear();
    unchanged_keys.emplace_back(&key, known);
  }
  if (keyring_) service::decrypt_credentials(*keyring_, identity_update.data);
  for (const auto& [key, known] : unchanged_keys)
    key->token = known->token;
  user_directory_ = service::update_user_directory(std::move(identity_update), auth_policy_, user_directory_);
  user_directory_keyring_ = keyring_;
  return user_directory_;
}

Result<> StateMachine::read_keyring() {
  TRY(const std::string wrapped, state_.read_wrapped_keyring());
  if (wrapped.empty()) return {};
  auto keyring = encryption::Keyring::unwrap(wrapped, encryption_keys_);
  if (!keyring && keyring.error().code == Code::invalid_argument && !encryption_keys_.empty())
    keyring = encryption::Keyring::unwrap_for_observer(wrapped, encryption_keys_.front());
  if (!keyring) return fail(std::move(keyring).error());
  const MutexLock lock(keyring_mutex_);
  keyring_ = std::make_shared<const encryption::Keyring>(*std::move(keyring));
  return {};
}

// Returns whether the views must be loaded again, because an observer may serve other environments now.
Result<bool> StateMachine::update_keyring(state::ChangeSet& changes) {
  if (!changes.keyring_changed) return false;
  const encryption::KeyringPtr before = keyring_;
  TRYV(read_keyring());
  if (!before) return !changes.events.empty();
  const bool has_lost_keys = !keyring_->contains_all_keys(*before);
  if (!before->has_root_keys() || !keyring_->has_root_keys())
    return has_lost_keys || !before->contains_all_keys(*keyring_);
  if (has_lost_keys) changes.identity_changed = true;  // The user directory keeps its keyring alive.
  return false;
}

encryption::KeyringPtr StateMachine::keyring() const {
  const MutexLock lock(keyring_mutex_);
  return keyring_;
}

std::string StateMachine::visible_cluster_id() const {
  return keyring_ && keyring_->key_count() == 0 ? "" : state_.applied_position().cluster_id;
}

Result<std::shared_ptr<const state::SchemaSet>> StateMachine::read_schemas() {
  TRY(state::SchemaSet schemas, state_.read_schemas(*schemas_));
  schemas_ = std::make_shared<const state::SchemaSet>(std::move(schemas));
  return schemas_;
}

Result<std::shared_ptr<const NameMappings>> StateMachine::read_mappings() {
  TRY(NameMappings mappings, state_.read_name_mappings());
  return std::make_shared<const NameMappings>(std::move(mappings));
}

StateMachine::AppliedPosition StateMachine::last_applied() const {
  return to_applied_position(state_.applied_position());
}

Result<std::string> StateMachine::apply(consensus::Index index, std::string_view command) {
  return state_.apply(index, command);
}

Result<> StateMachine::deliver_to_readers(std::move_only_function<void()> on_done) {
  state::ChangeSet changes = state_.take_changes();
  // Events that were delivered before a rollback are produced again when the entries are applied again.
  std::erase_if(changes.events, [&](const ConfigChangeEvent& event) { return event.revision <= delivered_revision_; });
  StateUpdatePtr update;
  if (broadcast_) {
    TRY(const bool needs_reload, update_keyring(changes));
    if (needs_full_reload_ || needs_reload) TRYV(broadcast_full_state());
    TRY(update, build_update(changes, !needs_reload));
  }
  // Nothing can fail from here on. The counters are updated before the message is sent: a client may read the metrics
  // as soon as it has its response.
  if (update && !update->cluster_id.empty()) cluster_id_sent_ = true;
  delivered_revision_ = std::max(delivered_revision_, changes.revision);
  update_node_stats(changes);
  if (update) {
    broadcast_(std::move(update), std::move(on_done));
  } else {
    on_done();
  }
  return {};
}

Result<StateUpdatePtr> StateMachine::build_update(state::ChangeSet& changes, bool with_releases) {
  auto update = std::make_shared<StateUpdate>();
  if (changes.identity_changed) {
    TRY(update->user_directory, read_user_directory(false));
  } else {
    update->revoked_tokens = service::to_revoked_tokens(changes.revoked_tokens);
  }
  if (changes.keyring_changed) update->keyring = keyring_;
  if (changes.schemas_changed) {
    TRY(update->schemas, read_schemas());
  }
  if (changes.mappings_changed) {
    TRY(update->mappings, read_mappings());
  }
  if (!changes.purged_configs.empty()) {
    TRY(const state::PurgeWatermark purged, state_.get_purge_watermark());
    update->purged_revision = purged.revision;
    update->purged_configs = std::move(changes.purged_configs);
  }
  update->changed_resources = std::make_shared<const ChangedResourceSet>(std::move(changes.changed_resources));
  update->logins = changes.logins;
  for (const ConfigChangeEvent& event : changes.events) {
    if (!with_releases) break;
    if (changes.keyring_changed && (!event.release->deleted || event.release->overlay)) {
      // The event may need a key that the same batch has retired.
      TRY(const ReleasePtr release, state_.read_config(event.release->address_text));
      update->releases.push_back(decrypt_and_pack(keyring_.get(), release));
    } else {
      update->releases.push_back(decrypt_and_pack(keyring_.get(), event.release, event.zstd_frame));
    }
  }
  for (const std::string& address : changes.reencrypted_configs) {
    TRY(const ReleasePtr release, state_.read_config(address));
    update->reencrypted_releases.push_back(decrypt_and_pack(keyring_.get(), release));
  }
  update->unlocked_users = changes.unlocked_users;
  update->deleted_environments = changes.deleted_environments;
  update->probe_ids = changes.write_probe_ids;
  update->revision = changes.revision;
  update->command_version = changes.command_version;
  update->timeline_id = state_.timeline_id();
  if (!cluster_id_sent_) {
    TRYV(state_.commit());  // the position in the file must include everything that is committed
    update->cluster_id = visible_cluster_id();
  }
  return update;
}

void StateMachine::update_node_stats(const state::ChangeSet& changes) {
  for (const state::FailedCommand& failed : changes.failed_commands) {
    kLog.error("a command has hit a bug, and was undone", {{"index", failed.index},
                                                           {"action", failed.action},
                                                           {"target", failed.target},
                                                           {"actor", failed.actor},
                                                           {"request_id", failed.request_id},
                                                           {"reason", failed.cause}});
    ++node_stats_.failed_command_count;
  }
  if (changes.events.empty() && changes.deleted_environments.empty()) return;
  const MutexLock lock(node_stats_.mutex);
  for (const ConfigChangeEvent& event : changes.events) {
    if (event.release->revision != event.revision) continue;  // Only its overlay has changed.
    auto& counts = event.release->deleted ? node_stats_.deletes_by_environment : node_stats_.publishes_by_environment;
    ++counts[event.release->address.environment];
  }
  for (const std::string& name : changes.deleted_environments) {
    node_stats_.publishes_by_environment.erase(name);
    node_stats_.deletes_by_environment.erase(name);
  }
}

Result<> StateMachine::commit() {
  TRYV(state_.commit());
  commit_notifier_.notify();
  return {};
}

void StateMachine::roll_back() {
  state_.roll_back();
}

Result<std::unique_ptr<StateMachine::Snapshot>> StateMachine::begin_snapshot() {
  TRY(auto snapshot, state_.begin_snapshot());
  return std::make_unique<StateSnapshot>(std::move(snapshot));
}

Result<> StateMachine::restore(const Path& snapshot_file) {
  TRYV(state_.restore(snapshot_file));
  commit_notifier_.notify();
  delivered_revision_ = state_.applied_position().revision;
  if (broadcast_) return broadcast_full_state();
  return {};
}

}  // namespace cc::node

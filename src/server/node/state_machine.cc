#include "server/node/state_machine.h"

#include <algorithm>
#include <utility>

#include "base/system/resources.h"
#include "server/service/access/load_user_directory.h"
#include "server/service/secrets/content_encryption.h"
#include "store/sealing/sealed_values_in_text.h"

namespace cc::node {
namespace {

consensus::StateMachine::Applied applied_in(const state::Position& position) {
  return {.index = position.applied, .crc = position.applied_crc};
}

class SnapshotOfState final : public consensus::StateMachine::Snapshot {
 public:
  explicit SnapshotOfState(std::unique_ptr<state::State::Snapshot> snapshot) : snapshot_(std::move(snapshot)) {}
  consensus::StateMachine::Applied applied() const override { return applied_in(snapshot_->position()); }
  std::uint64_t bytes() const override { return snapshot_->bytes(); }
  Result<> write(const Path& file) override { return snapshot_->write(file); }
  Result<> secure() override { return snapshot_->secure(); }

 private:
  std::unique_ptr<state::State::Snapshot> snapshot_;
};

// For a large state. More threads would wait for each other's allocations and for the disk.
constexpr unsigned kMaxThreadsToLoad = 4;
// So many are loaded in less than a tenth of a second. A node with more serves while it loads them.
constexpr std::size_t kConfigsToWaitFor = 10'000;

Result<view::PackedPtr> pack_in_clear(const sealing::Keyring* keyring, Release& release, std::string_view frame) {
  if (!release.gray && !is_sealed(release.content.unguarded()) &&
      !sealing::has_sealed_values(release.content.unguarded()))
    return view::PackedRelease::pack(std::move(release), frame);
  TRY(const ReleasePtr in_clear, sealing::open_release(keyring, std::make_shared<const Release>(std::move(release))));
  return view::PackedRelease::pack(in_clear);
}

}  // namespace

Result<> StateMachine::start_serving(Broadcast broadcast, LoadFailed failed) {
  broadcast_ = std::move(broadcast);
  return broadcast_everything(std::move(failed));
}

Result<> StateMachine::broadcast_everything(LoadFailed failed) {
  behind_ = true;
  TRYV(state_.commit());  // the following code reads the file
  auto message = std::make_shared<Message>();
  TRYV(read_keyring());
  TRYV(add_all_releases(*message, std::move(failed)));
  message->everything = true;
  message->keyring = keyring_;
  TRY(message->directory, read_directory(true));
  schemas_ = std::make_shared<const state::Schemas>();
  TRY(message->schemas, read_schemas());
  TRY(message->mappings, read_mappings());
  TRY(const state::Forgotten forgotten, state_.forgotten());
  message->forgotten_until = forgotten.revision;
  const state::Position at = state_.position();
  message->revision = at.revision;
  message->version = at.version;
  message->timeline = state_.timeline();
  message->cluster_id = cluster_id_to_serve();
  named_ = !message->cluster_id.empty();
  broadcast_(std::move(message), {});
  behind_ = false;
  return {};
}

Result<> StateMachine::add_all_releases(Message& message, LoadFailed failed) const {
  const unsigned threads = std::min(parallel_threads(), kMaxThreadsToLoad);
  TRY(const std::shared_ptr<state::ReleaseReader> reader, state_.read_releases(threads + 1));  // one for requests
  if (reader->configs() <= kConfigsToWaitFor) failed = nullptr;
  const auto load = [reader, keyring = keyring_, failed](std::size_t part) -> Result<view::ReleaseParts::Releases> {
    view::ReleaseParts::Releases releases;
    const Result<> read = reader->read(part, [&](Release& release, std::string_view frame) -> Result<> {
      TRY(releases.emplace_back(), pack_in_clear(keyring.get(), release, frame));
      return {};
    });
    if (read) return releases;
    if (failed) failed(read.error());
    return fail(read.error());
  };
  auto parts = std::make_shared<view::ReleaseParts>(reader->first_keys(), reader->configs(), load);
  parts->load_in_background(threads);
  if (failed) {
    message.parts = std::move(parts);
  } else {
    TRY(message.releases, parts->get_all());
  }
  return {};
}

Result<identity::UserDirectoryPtr> StateMachine::read_directory(bool everything) {
  TRY(auto update, state_.take_identity_update(everything || !directory_ || keyring_of_directory_ != keyring_));
  if (keyring_) service::open_credentials(*keyring_, update.rows);
  directory_ = service::update_user_directory(std::move(update), policy_, directory_);
  keyring_of_directory_ = keyring_;
  return directory_;
}

Result<> StateMachine::read_keyring() {
  TRY(const std::string wrapped, state_.keyring());
  if (wrapped.empty()) return {};
  auto keyring = sealing::Keyring::unwrap(wrapped, encryption_keys_);
  if (!keyring && keyring.error().code == Code::invalid_argument && !encryption_keys_.empty())
    keyring = sealing::Keyring::unwrap_part(wrapped, encryption_keys_.front());
  if (!keyring) return fail(std::move(keyring).error());
  const std::lock_guard lock(keyring_mutex_);
  keyring_ = std::make_shared<const sealing::Keyring>(*std::move(keyring));
  return {};
}

// Returns whether the views must be loaded again: they and the events have values of a retired key, or an observer
// serves other environments.
Result<bool> StateMachine::follow_keyring(const state::Changes& changes) {
  if (!changes.keyring) return false;
  const sealing::KeyringPtr before = keyring_;
  TRYV(read_keyring());
  if (!before) return !changes.events.empty();
  return !keyring_->includes(*before) || (!before->is_complete() && !before->includes(*keyring_));
}

sealing::KeyringPtr StateMachine::keyring() const {
  const std::lock_guard lock(keyring_mutex_);
  return keyring_;
}

std::string StateMachine::cluster_id_to_serve() const {
  return keyring_ && keyring_->size() == 0 ? "" : state_.position().cluster_id;
}

Result<std::shared_ptr<const state::Schemas>> StateMachine::read_schemas() {
  TRY(state::Schemas schemas, state_.schemas(*schemas_));
  schemas_ = std::make_shared<const state::Schemas>(std::move(schemas));
  return schemas_;
}

Result<std::shared_ptr<const NameMappings>> StateMachine::read_mappings() {
  TRY(NameMappings mappings, state_.mappings());
  return std::make_shared<const NameMappings>(std::move(mappings));
}

StateMachine::Applied StateMachine::applied() const {
  return applied_in(state_.position());
}

Result<std::string> StateMachine::apply(consensus::Index index, std::string_view command) {
  return state_.apply(index, command);
}

Result<> StateMachine::deliver(std::move_only_function<void()> then) {
  state::Changes changes = state_.take_changes();
  // Events that were delivered before a rollback are produced again when the entries are applied again.
  std::erase_if(changes.events, [&](const Event& event) { return event.revision <= delivered_; });
  MessagePtr message;
  if (broadcast_) {
    TRY(const bool loads_all, follow_keyring(changes));
    if (behind_ || loads_all) TRYV(broadcast_everything());
    TRY(message, message_of(changes, !loads_all));
  }
  // Nothing can fail from here on. The counters are updated before the message is sent: a client may read the metrics
  // as soon as it has its response.
  if (message && !message->cluster_id.empty()) named_ = true;
  delivered_ = std::max(delivered_, changes.revision);
  count(changes);
  if (message) {
    broadcast_(std::move(message), std::move(then));
  } else {
    then();
  }
  return {};
}

Result<MessagePtr> StateMachine::message_of(state::Changes& changes, bool with_releases) {
  auto message = std::make_shared<Message>();
  if (changes.identity) {
    TRY(message->directory, read_directory(false));
  } else {
    message->revoked_tokens = service::make_revoked(changes.revoked_tokens);
  }
  if (changes.keyring) message->keyring = keyring_;
  if (changes.schemas) {
    TRY(message->schemas, read_schemas());
  }
  if (changes.mappings) {
    TRY(message->mappings, read_mappings());
  }
  if (!changes.forgotten.empty()) {
    TRY(const state::Forgotten forgotten, state_.forgotten());
    message->forgotten_until = forgotten.revision;
    message->forgotten = std::move(changes.forgotten);
  }
  message->touched = std::make_shared<const TouchedSet>(std::move(changes.touched));
  message->logins = changes.logins;
  for (const Event& event : changes.events) {
    if (!with_releases) break;
    TRY(const ReleasePtr in_clear, sealing::open_release(keyring_.get(), event.release));
    message->releases.push_back(view::PackedRelease::pack(in_clear));
  }
  message->unlocked_users = changes.unlocked_users;
  message->deleted_environments = changes.deleted_environments;
  message->probes = changes.probes;
  message->revision = changes.revision;
  message->version = changes.version;
  message->timeline = state_.timeline();
  if (!named_) {
    TRYV(state_.commit());  // the position in the file must include everything that is committed
    message->cluster_id = cluster_id_to_serve();
  }
  return message;
}

void StateMachine::count(const state::Changes& changes) {
  if (changes.events.empty() && changes.deleted_environments.empty()) return;
  const std::lock_guard lock(counters_.mutex);
  for (const Event& event : changes.events) {
    if (event.release->revision != event.revision) continue;  // only its gray releases have changed
    auto& counts = event.release->deleted ? counters_.deletes : counters_.publishes;
    ++counts[event.release->key.environment];
  }
  for (const std::string& name : changes.deleted_environments) {
    counters_.publishes.erase(name);
    counters_.deletes.erase(name);
  }
}

Result<> StateMachine::commit() {
  TRYV(state_.commit());
  committed_.notify();
  return {};
}

void StateMachine::roll_back() {
  state_.roll_back();
}

Result<std::unique_ptr<StateMachine::Snapshot>> StateMachine::begin_snapshot() {
  TRY(auto snapshot, state_.begin_snapshot());
  return std::make_unique<SnapshotOfState>(std::move(snapshot));
}

Result<> StateMachine::restore(const Path& file) {
  TRYV(state_.restore(file));
  committed_.notify();
  delivered_ = state_.position().revision;
  if (broadcast_) return broadcast_everything();
  return {};
}

}  // namespace cc::node

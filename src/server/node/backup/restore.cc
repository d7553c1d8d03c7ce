// Steps of a restore in the data folder:
//
// 1. Create restoring/ with a new state and a new log.      After a crash: removed at the next start.
// 2. Write restoring/ready with the target of the old data.  The restore is now decided.
// 3. Move state.db and raft/ to that target.                After a crash: completed at the next start.
// 4. Move restoring/raft to raft/, remove restoring/.
#include "server/node/backup/restore.h"

#include <sys/stat.h>
#include <unistd.h>

#include <algorithm>
#include <array>
#include <vector>

#include <pwd.h>

#include "base/crypto/crypto.h"
#include "base/text/text.h"
#include "model/sealed.h"
#include "server/node/backup/errors.h"
#include "server/node/backup/scheduled_backups.h"
#include "server/node/damaged_state.h"
#include "server/node/logger.h"
#include "server/node/settings/peers.h"
#include "store/consensus/log.h"
#include "store/sealing/keyring.h"
#include "store/state/sqlite/inspect_file.h"

namespace cc::node {
namespace {

constexpr std::array<std::string_view, 7> kData = {
    "state.db", "state.db-wal", "state.db-shm", "state.db.incoming", "state.db.restored", "raft", kDamagedStateFolder};

bool is_there(const Path& path) {
  std::error_code error;
  return std::filesystem::exists(path, error);
}

bool has_data(const Path& folder) {
  return std::ranges::any_of(kData, [&](std::string_view name) { return is_there(folder / name); });
}

// The new files must belong to the user of the node.
Result<> must_be_owner_of(const Path& folder) {
  struct stat there{};
  if (::stat(folder.c_str(), &there) != 0 || there.st_uid == ::geteuid()) return {};
  const passwd* owner = ::getpwuid(there.st_uid);
  return fail(errors::RestoreAsOtherUser{.folder = folder.string(),
                                         .user = owner != nullptr ? owner->pw_name : std::to_string(there.st_uid)});
}

Result<std::string> key_to_seal_with(const Settings& settings, bool sealed) {
  if (!sealed) return std::string();
  TRY(std::string key, sealing_key(settings));
  if (!key.empty()) return key;
  return fail(errors::BackupSealNeedsKey{});
}

// A node without configured secrets generates them. The restored data are encrypted with the key of this command, so
// the node must use the same key.
Result<> keep_key(const Settings& settings) {
  const Path file = settings.data_dir / "secrets" / "encryption_key";
  const std::string& key = settings.security.encryption_key;
  if (!settings.vault.url.empty()) return {};  // the key must not be on a disk
  if (key.empty() || settings.production() || !settings.raft.secret.empty() || is_there(file)) return {};
  TRYV(make_directories(file.parent_path(), 0700));
  return write_file(file, key + "\n", 0600);
}

// sealing_key(), followed by the previous keys.
Result<std::vector<std::string>> current_and_previous_keys(Settings settings) {
  TRY(settings.security.encryption_key, sealing_key(settings));
  return encryption_keys(settings);
}

// Adds the keys of the backup to the keyring of the later state, which may have retired them. The leader then retires
// them again.
Result<> join_keyrings(const std::vector<std::string>& keys, const Path& restored, state::LaterAccess& access) {
  if (access.keyring.empty()) return {};
  const auto later = sealing::Keyring::unwrap(access.keyring, keys);
  if (!later) {
    return fail(later.error().code, errors::RestoreWouldLoseKeys{});
  }
  TRY(const std::string wrapped, state::keyring_in(restored));
  if (key_ids_in(access.keyring).contains(key_ids_in(wrapped))) return {};
  const auto earlier = sealing::Keyring::unwrap(wrapped, keys);
  if (!earlier) return fail(errors::RestoreNeedsPreviousKey{});
  std::vector<std::string> fitting = keys;
  std::erase_if(fitting, [&](const std::string& key) { return !sealing::can_unwrap(access.keyring, key); });
  // Without the parts of observers, which would differ between the nodes. The leader adds them again.
  access.keyring = later->with_keys_of(*earlier).with_observers({}).wrap(fitting);
  return {};
}

// The newest state of a cluster in the data folder whose position can be read.
struct ReplacedState {
  Path file;
  state::Position position;
  bool set_aside = false;  // as damaged: the node may have had newer data afterwards
};
std::optional<ReplacedState> find_replaced_state(const Settings& settings) {
  for (const bool set_aside : {false, true}) {
    const Path file = (set_aside ? settings.data_dir / kDamagedStateFolder : settings.data_dir) / "state.db";
    if (!is_there(file)) continue;
    const auto position = state::position_in(file);
    if (position && !position->cluster_id.empty())
      return ReplacedState{.file = file, .position = *position, .set_aside = set_aside};
  }
  return std::nullopt;
}

// Empty if there is no state, if the pages that are needed are damaged, or if it is older or of another cluster.
std::optional<state::ChangesSince> compare_replaced_data(const std::optional<ReplacedState>& replaced,
                                                         const backup::Manifest& manifest, Wall now) {
  if (!replaced) return std::nullopt;
  auto since = state::changed_since(replaced->file, manifest.contents.position, now);
  if (!since) return std::nullopt;
  return *std::move(since);
}

bool is_restored_as_single_node(const Settings& settings) {
  const auto peers = parse_peers(settings.raft.peers, settings.raft.node_id);
  return peers && peers->size() <= 1 && !settings.raft.join;
}

// Without a matching key the node could not start. `keys`: those of the node; the first is empty if the node will
// generate it. Returns whether the keyring was dropped, and the passwords with it.
Result<bool> check_keyring(const std::vector<std::string>& keys, const Path& state) {
  TRY(const std::string wrapped, state::keyring_in(state));
  if (wrapped.empty() || sealing::Keyring::unwrap(wrapped, keys)) return false;
  TRY(const bool unused, state::drop_unused_keyring(state));
  if (unused) return true;
  return fail(errors::RestoreNeedsPreviousKey{});
}

// The dump is in the same folder as the state and the log that are created from the backup.
Path dump_in(const Path& folder) {
  return folder / "archive.dump";
}

// Creates a log and a state in a separate folder.
Result<Restored> build(const Settings& settings, const Restore& how, const Path& folder, const Clock& clock,
                       const backup::Progress& progress) {
  using Seen = state::RestoreOptions::Seen;
  TRYV(make_directories(folder, 0700));
  TRY(const std::string key, key_of_backup(settings, how.backup));
  TRY(const auto keys, current_and_previous_keys(settings));
  const Path state = folder / "state.db";
  Restored out;
  const auto before = find_replaced_state(settings);
  TRY(out.manifest, backup::extract(how.backup, key, state, progress, how.with_archive ? dump_in(folder) : Path()));
  state::RestoreOptions options{.seen = how.seen,
                                .since = how.since,
                                .what = out.manifest.name(),
                                .made = out.manifest.time,
                                .replaced = before ? before->position : state::Position()};
  if (how.seen == Seen::unknown && is_restored_as_single_node(settings)) {
    if (auto since = compare_replaced_data(before, out.manifest, clock.wall())) {
      options.seen = Seen::at_least;  // the last changes of a killed node may be only in its log
      options.since = *std::move(since);
    }
  }
  TRYV(join_keyrings(keys, state, options.since.access));
  TRY(out.position, state::restore_state(state, options));
  TRY(out.lacks_passwords, check_keyring(keys, state));
  TRY(auto peers, parse_peers(settings.raft.peers, settings.raft.node_id));
  const consensus::Index index = out.position.applied;
  // No term of the log before was as high as its entries were many, and none of its entries were so many.
  TRYV(consensus::Log::create_from_snapshot({.directory = folder / "raft",
                                             .node_id = settings.raft.node_id,
                                             .address = settings.raft.address,
                                             .peers = std::move(peers),
                                             .join = settings.raft.join,
                                             .restore = how.others_join,
                                             .stop = how.stop},
                                            state, {.term = index, .index = index}));
  return out;
}

}  // namespace

Result<Path> state_of(const Settings& settings) {
  Path file = settings.state_file();
  if (is_there(file)) return file;
  return fail(errors::DataFolderHasNoState{.folder = settings.data_dir.string()});
}

Result<std::string> sealing_key(Settings settings) {
  const bool made_here = settings.security.encryption_key.empty() && settings.raft.secret.empty();
  if (made_here && (settings.production() || !is_there(settings.data_dir / "secrets" / "encryption_key")))
    return std::string();
  TRYV(complete_secrets(settings));
  return settings.security.encryption_key;
}

Result<std::string> key_of_backup(const Settings& settings, const backup::File& backup) {
  TRY(const auto keys, current_and_previous_keys(settings));
  if (keys.size() == 1) return keys.front();
  for (const std::string& key : keys) {
    const auto manifest = backup::manifest_of(backup, key);
    if (manifest || manifest.error().code != Code::invalid_argument) return key;
  }
  return keys.front();
}

Path key_kept_here_alone(const Settings& settings) {
  const bool given = settings.origin.at("security.encryption_key") != "default" || !settings.raft.secret.empty();
  return given || settings.production() ? Path() : settings.data_dir / "secrets" / "encryption_key";
}

Result<backup::Created> back_up(const Settings& settings, const Path& to, bool sealed, const Clock& clock,
                                const backup::Progress& progress) {
  TRY(const Path state, state_of(settings));
  TRY(const backup::Source source, source_of(settings, state, clock));
  TRY(const std::string key, key_to_seal_with(settings, sealed));
  return backup::create(source, to, key, clock.wall(), progress);
}

Result<backup::Created> back_up_to_storage(const Settings& settings, bool sealed, const Clock& clock,
                                           const backup::Progress& progress, const backup::Progress& uploading) {
  TRY(const Path state, state_of(settings));
  TRY(const backup::Source source, source_of(settings, state, clock));
  TRY(const std::string key, key_to_seal_with(settings, sealed));
  TRY(const auto storage, open_storage(settings, clock));
  return backup::create(source, storage, key, clock.wall(), progress, uploading);
}

Result<state::ChangesSince> changed_since_backup(const Settings& settings, const backup::File& backup,
                                                 const Clock& clock) {
  TRY(const Path state, state_of(settings));
  TRY(const std::string key, key_of_backup(settings, backup));
  TRY(const backup::Manifest manifest, backup::manifest_of(backup, key));
  return state::changed_since(state, manifest.contents.position, clock.wall());
}

KnownToRestore known_to_restore(const Settings& settings, const Restore& how, const backup::Manifest& manifest) {
  using Seen = state::RestoreOptions::Seen;
  using Access = KnownToRestore::Access;
  if (how.seen == Seen::since) return {.access = Access::all, .numbers = true};
  const auto replaced = find_replaced_state(settings);
  KnownToRestore known{.access = Access::none, .numbers = replaced && !replaced->set_aside};
  // With nothing_newer, data that are newer than the backup are refused.
  if ((how.seen == Seen::nothing_newer || is_restored_as_single_node(settings)) &&
      compare_replaced_data(replaced, manifest, Wall{}))
    known.access = replaced->set_aside ? Access::until_damage : Access::all;
  return known;
}

Result<Restored> restore_data(const Settings& settings, const Restore& how, const Clock& clock,
                              const backup::Progress& progress) {
  TRYV(must_be_owner_of(settings.data_dir));
  TRY(const DataFolder folder, DataFolder::open(settings.data_dir));
  TRYV(finish_restore(folder));
  if (has_data(folder.path()) && !how.replace) {
    return fail(errors::RestoreOverExistingData{.folder = folder.path().string()});
  }
  TRY(Restored restored, prepare_restore(settings, how, clock, progress));
  TRY(restored.aside, commit_restore(settings, folder));
  return restored;
}

Result<Restored> prepare_restore(const Settings& settings, const Restore& how, const Clock& clock,
                                 const backup::Progress& progress) {
  const Path building = settings.data_dir / "restoring";
  const auto build_all = [&]() -> Result<Restored> {
    if (how.with_archive) {
      TRY(const std::string key, key_of_backup(settings, how.backup));
      TRY(const backup::Manifest said, backup::manifest_of(how.backup, key));
      TRYV(check_history_restore(settings, said, how.replace, clock));
    }
    TRY(Restored all, build(settings, how, building, clock, progress));
    if (!how.with_archive) return all;
    TRY(all.history, restore_history_dump(settings, all.manifest, dump_in(building), how.replace, clock));
    TRYV(remove_tree(dump_in(building)));
    return all;
  };
  auto built = build_all();
  if (!built) TRYV(remove_tree(building));
  return built;
}

Result<Path> commit_restore(const Settings& settings, const DataFolder& folder) {
  const bool replaces = has_data(folder.path());
  TRYV(keep_key(settings));
  const std::string aside = std::string(kSetAside) + random_id();
  TRYV(write_file(folder.path() / "restoring" / "ready", aside + "\n"));
  TRYV(finish_restore(folder));
  return replaces ? folder.path() / aside : Path();
}

Result<> finish_restore(const DataFolder& folder) {
  const Path building = folder.path() / "restoring";
  if (!is_there(building)) return {};
  const auto ready = read_file(building / "ready");
  if (!ready && ready.error().code != Code::not_found) return fail(ready.error());
  if (!ready) {
    kLog.warn("discarded an interrupted restore; the data are unchanged", {{"data_dir", folder.path().string()}});
    return remove_tree(building);
  }
  if (is_there(building / "raft")) {
    const Path aside = folder.path() / trim(*ready);
    for (const std::string_view name : kData) {
      if (!is_there(folder.path() / name)) continue;
      TRYV(make_directories(aside, 0700));
      TRYV(move_file(folder.path() / name, aside / name));
    }
    TRYV(move_file(building / "raft", folder.path() / "raft"));
  }
  return remove_tree(building);
}

}  // namespace cc::node

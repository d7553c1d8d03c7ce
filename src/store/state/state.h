// The state: one SQLite file for each node. Only committed commands change it, in order.
//
// One thread, the log thread, applies commands, and only it may call the members under "apply". Any thread may run the
// queries of queries.h, on separate connections. Applying is deterministic: two nodes that have applied the same log
// have the same compute_checksum().
//
// Commands are applied inside one open transaction until commit(). The applied index is stored in the same transaction,
// so the file always has the correct position. The log makes commands durable, so a transaction may span many batches,
// each of which is delivered (take_changes) before the transaction ends.
#pragma once

#include <cstdint>
#include <memory>
#include <optional>
#include <stop_token>
#include <string>
#include <string_view>
#include <vector>

#include "base/clock.h"
#include "base/result.h"
#include "base/system/file.h"
#include "model/changed_resources.h"
#include "model/config_event.h"
#include "model/name_mappings.h"
#include "model/roles.h"
#include "model/team.h"
#include "model/types.h"
#include "store/state/command_version.h"
#include "store/state/purge_watermark.h"
#include "store/state/queries/login_record.h"
#include "store/state/schemas/schema_rows.h"
#include "store/state/sqlite/release_reader.h"

namespace cc::log {
// NOLINTBEGIN(bugprone-forward-declaration-namespace): protoc generates them
class Command;
class Outcome;
// NOLINTEND(bugprone-forward-declaration-namespace)
}  // namespace cc::log

namespace cc::state {

using LogIndex = std::uint64_t;

struct RevokedToken {
  std::string id;
  Timestamp expires_at;
};

// The changes of a batch of commands.
struct ChangeSet {
  std::vector<ConfigEvent> events;  // in order of revision
  std::vector<PurgedConfig> purged_configs;
  ChangedResourceSet changed_resources;
  bool keyring_changed = false;              // the keyring has changed: State::keyring()
  bool schemas_changed = false;              // schemas have changed: State::schemas()
  bool mappings_changed = false;             // mappings of names have changed: State::mappings()
  bool identity_changed = false;             // something in Identity has changed: State::take_identity_update()
  std::vector<RevokedToken> revoked_tokens;  // new revoked tokens, which are also in Identity
  std::vector<LoginRecord> logins;           // successful logins that the nodes have recorded
  // Users with a new password, and users who were enabled or unlocked: their earlier failed logins no longer count.
  std::vector<std::string> unlocked_users;
  std::vector<std::string> deleted_environments;
  std::vector<std::string> write_probe_ids;  // ids of log::WriteProbe
  Revision revision = 0;                     // latest revision after the batch
  std::uint32_t command_version = 0;         // command version that the group may use from now on
};

struct AppliedPosition {
  LogIndex applied_index = 0;          // Raft index of the latest command in the file
  std::uint32_t last_command_crc = 0;  // CRC-32 of that command's bytes: detects a state of another log
  Revision revision = 0;
  std::string cluster_id;             // empty before InitializeCluster
  std::uint32_t command_version = 0;  // command version that the group may use
  std::uint64_t running_hash = 0;     // State::running_hash()
};

// Everything that is needed to check permissions.
struct IdentityData {
  std::vector<User> users;
  std::vector<AccessKey> access_keys;
  std::vector<RevokedToken> revoked_tokens;
  std::vector<Application> applications;  // needed for grants by team; include their parsers
  std::vector<Environment> environments;  // needed for the warnings that they refuse
  std::vector<std::string> token_keys{};  // public keys, sorted
  std::vector<Team> teams{};              // by name
};

// The difference between two Identities.
struct IdentityUpdate {
  bool is_full = false;  // `data` has everything; the other members do not count
  // The users and keys with these names and ids, unless they were deleted; all revoked tokens, or none.
  IdentityData data{};
  std::vector<std::string> changed_user_names{}, changed_access_key_ids{};
  bool has_revoked_tokens = false;
  std::vector<std::string> new_applications{};  // without a team or any other property that permissions depend on
};

struct StateOptions {
  // The latest version of the commands that this node knows. States, snapshots and commands of a newer one are refused.
  std::uint32_t supported_command_version = max_supported_command_version();

  // The limits below affect the state, so they must be equal on all nodes.

  // Outcomes of requests are kept for this time, by a clock that does not jump (store/state/apply/idempotency_store.h)
  // …
  std::chrono::milliseconds idempotency_ttl = std::chrono::hours(24);
  // … and up to this number, but each at least for this time.
  std::size_t max_idempotency_keys = 100'000;
  std::chrono::milliseconds min_idempotency_ttl{60'000};
  std::uint64_t max_releases_per_config = 100'000;  // for each config; older releases are deleted
  // Audit records of ordinary changes, and of requests that changed nothing: apply/audit_quotas.h.
  std::uint64_t max_change_audit_records = 1'000'000;
  std::uint64_t max_attempt_audit_records = 100'000;
  std::uint64_t max_revoked_tokens_per_user = 1000;  // not expired; above this, all tokens of the user are revoked
};

class State {
 public:
  // Opens or creates `file` (SQLite, WAL), and migrates its schema. corruption when it is corrupt or of a newer product
  // version; the message says what to do. Damage is also reported to CorruptionListener, now and later. Once `stop` is
  // requested, restore() ends early, with `unavailable`.
  static Result<std::unique_ptr<State>> open(const Path& file, StateOptions options = {},
                                             const std::stop_token& stop = {});
  ~State();

  AppliedPosition position() const;
  std::uint32_t supported_command_version() const;  // StateOptions::supported_command_version

  // --- apply: log thread only ---

  // Applies one command in the open transaction, and returns the encoded log::Outcome. A refusal (conflict, not_found,
  // …) is an outcome, not an error, and is committed, too. After an error (disk full, I/O) the open transaction is
  // invalid: call roll_back().
  Result<std::string> apply(LogIndex index, std::string_view encoded_command);

  // A hash of the results of all commands, including those of the open transaction. It is equal on all nodes at the
  // same applied index. After one different result, it stays different.
  std::uint64_t running_hash() const;
  // The id of the timeline (restore/timeline.h); nothing between roll_back() and the next apply().
  std::optional<std::string> timeline_id() const;

  // The changes since the last call. After a crash the log is applied again, with the same changes.
  ChangeSet take_changes();

  // The current data, including uncommitted changes.
  Result<IdentityData> read_identity();
  // What has changed in identity() since the last call. Complete if `force_full` is set, and after the file was opened.
  Result<IdentityUpdate> take_identity_update(bool force_full);
  // See PutKeyring; empty if there is none.
  Result<std::string> read_wrapped_keyring();
  Result<SchemaSet> read_schemas(
      const SchemaSet& previous = {});  // shares the unchanged ones with `previous`, of the same history
  Result<NameMappings> read_mappings();
  Result<PurgeWatermark> purge_watermark();

  // Ends the open transaction, if any.
  Result<> commit();
  void roll_back();

  // The state at the last commit(), held until it is written or discarded. Starting a snapshot is cheap. It may be
  // written on another thread while commands are applied.
  class Snapshot {
   public:
    virtual ~Snapshot() = default;
    virtual const AppliedPosition& position() const = 0;
    virtual std::uint64_t size_bytes() const = 0;     // of the file
    virtual Result<> write_to(const Path& file) = 0;  // may be called once; creates a SQLite database
    // Alternative to write_to(): ensures that after a power failure the state's own file has this position or a later
    // one.
    virtual Result<> make_durable() = 0;
  };
  Result<std::unique_ptr<Snapshot>> begin_snapshot();

  // Replaces the state by a copy of `snapshot_file`, atomically: a crash leaves the old state or the new one.
  // corruption when it is not a valid state. requires: no open transaction. Query connections notice this and reopen
  // the file.
  Result<> restore(const Path& snapshot_file);

  // --- reading committed data; any thread ---

  // See ReleaseReader::open().
  Result<std::unique_ptr<ReleaseReader>> open_release_reader(std::size_t connection_count = 1) const;

  // SHA-256 over the replicated content of all tables (README.md): equal on all nodes at the same applied index.
  Result<std::string> compute_checksum() const;

 private:
  struct Impl;
  explicit State(std::unique_ptr<Impl> impl);
  std::unique_ptr<Impl> impl_;
};

}  // namespace cc::state

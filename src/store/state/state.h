// The replicated state: one SQLite file per node, changed only by applying committed log entries in order. Applying is
// deterministic, so two nodes that have applied the same entries return the same compute_checksum().
//
// Commands are applied inside one open transaction until commit(). The applied index is stored in the same transaction,
// so no command is applied twice after a crash. The Raft log has already made the commands durable, so a transaction
// may span many batches, and each batch may be delivered (take_changes()) before the transaction commits.
#pragma once

#include <cstdint>
#include <memory>
#include <optional>
#include <set>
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
#include "store/state/program_traits.h"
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

// A command that was undone because applying it hit a bug. Its outcome is errors::CommandFailed.
struct FailedCommand {
  LogIndex index = 0;
  std::string action, target, actor, request_id;  // as in its audit record
  std::string cause;                              // for the node's log
};

// What a batch of commands changed. The node uses it to update its in-memory data.
struct ChangeSet {
  std::vector<ConfigChangeEvent> events;  // in order of revision
  std::vector<PurgedConfig> purged_configs;
  std::set<std::string> reencrypted_configs;  // reload with State::read_config()
  ChangedResourceSet changed_resources;
  bool keyring_changed = false;              // reload with State::read_wrapped_keyring()
  bool schemas_changed = false;              // reload with State::read_schemas()
  bool mappings_changed = false;             // reload with State::read_name_mappings()
  bool identity_changed = false;             // reload with State::take_identity_update()
  std::vector<RevokedToken> revoked_tokens;  // newly revoked; IdentityData includes them too
  std::vector<LoginRecord> logins;           // successful logins that the nodes have recorded
  // Users with a new password, and users who were enabled or unlocked: their earlier failed logins no longer count.
  std::vector<std::string> unlocked_users;
  std::vector<std::string> deleted_environments;
  std::vector<std::string> write_probe_ids;  // ids of log::WriteProbe
  std::vector<FailedCommand> failed_commands;
  Revision revision = 0;              // latest revision after the batch
  std::uint32_t command_version = 0;  // the version that the cluster may use from now on
};

// Describes how much of the log a state has applied.
struct AppliedPosition {
  LogIndex applied_index = 0;          // Raft index of the latest command in the file
  std::uint32_t last_command_crc = 0;  // CRC-32 of that command; detects a state built from another log
  Revision revision = 0;
  std::string cluster_id;             // empty before InitializeCluster
  std::uint32_t command_version = 0;  // the version that the cluster may use
  std::uint64_t running_hash = 0;     // see State::running_hash()
};

// Everything that is needed to check permissions.
struct IdentityData {
  std::vector<User> users;
  std::vector<AccessKey> access_keys;
  std::vector<RevokedToken> revoked_tokens;
  std::vector<Application> applications;         // needed for their teams and parsers
  std::vector<Environment> environments;         // needed for their refuse_warnings policy
  std::vector<std::string> token_public_keys{};  // public keys, sorted
  std::vector<Team> teams{};                     // sorted by name
};

// An incremental or full update of IdentityData.
struct IdentityUpdate {
  bool is_full_reload = false;  // if set, `data` is complete and the other members are ignored
  // Holds the users and access keys listed below; one that is listed but missing here was deleted. Also holds all
  // revoked tokens if `revoked_tokens_changed` is set.
  IdentityData data{};
  std::vector<std::string> changed_user_names{}, changed_access_key_ids{};
  bool revoked_tokens_changed = false;
  std::vector<std::string> new_applications{};  // those with no team or other property that affects permissions
};

struct StateOptions {
  // The latest command version that this node can apply. Newer states, snapshots and commands are rejected.
  std::uint32_t supported_command_version = program_traits.max_command_version;
  BeforeWrite before_write = program_traits.before_write;

  // The limits below affect the state, so they must be equal on all nodes.

  // How long the outcome of a request is kept for retries, measured by a logical clock (apply/idempotency_store.h).
  std::chrono::milliseconds idempotency_ttl = std::chrono::hours(24);
  // Beyond this count the oldest outcomes expire early, but never before `min_idempotency_ttl`.
  std::size_t max_idempotency_keys = 100'000;
  std::chrono::milliseconds min_idempotency_ttl{60'000};
  std::uint64_t max_releases_per_config = 100'000;  // older releases are deleted
  // Limits on the audit records of ordinary changes, and of requests that changed nothing. See apply/audit_quotas.h.
  std::uint64_t max_change_audit_records = 1'000'000;
  std::uint64_t max_non_change_audit_records = 100'000;
  // If a user has more unexpired revoked tokens than this, all of the user's tokens are revoked instead.
  std::uint64_t max_revoked_tokens_per_user = 1000;
};

// Owns the connection that writes the state file. Only the log thread may call the methods in the "apply" section; the
// others are thread-safe. Methods that access the file block. For queries, see queries/queries.h.
class State {
 public:
  // Opens or creates `file` and migrates its schema. Fails with corruption if the file is corrupt or was written by a
  // newer version; the message tells the operator what to do. Corruption found now or later is also reported to
  // CorruptionListener. Requesting `stop` aborts restore(), which then fails with unavailable.
  static Result<std::unique_ptr<State>> open(const Path& file, StateOptions options = {},
                                             const std::stop_token& stop = {});
  ~State();

  // Returns the position as of the last commit.
  AppliedPosition applied_position() const;
  std::uint32_t supported_command_version() const;

  // --- apply: log thread only ---

  // Applies one command, opening a transaction if needed, and returns the encoded log::Outcome. `index` must be greater
  // than that of the previous command. A rejection (conflict, not_found, …) is an outcome, not an error, and is
  // committed like any other. So is a bug that the command hits on every node: its writes are undone, and its outcome
  // is errors::CommandFailed. An error is always local to this node (disk, memory, a page checksum, an unknown
  // command); the caller must then call roll_back().
  Result<std::string> apply(LogIndex index, std::string_view encoded_command);

  // Returns a hash of the outcomes of all commands, including uncommitted ones. It is equal on all nodes at the same
  // applied index. Once a node has computed a different outcome, its hash stays different.
  std::uint64_t running_hash() const;
  // Returns the ID of the timeline (restore/timeline.h), or nullopt between roll_back() and the next apply().
  std::optional<std::string> timeline_id() const;

  // Returns the changes since the last call. They are safe to deliver before commit(), because replaying the log after
  // a crash reproduces them.
  ChangeSet take_changes();

  // The functions in this block also see uncommitted changes.
  Result<IdentityData> read_identity_data();
  // Returns what changed in read_identity_data() since the last call. The update is always full if `force_full_reload`
  // is set or the file was just opened.
  Result<IdentityUpdate> take_identity_update(bool force_full_reload);
  // Returns the latest release or tombstone of a config, with its overlay. Its revision is 0 if there is none.
  Result<ReleasePtr> read_config(const std::string& address);
  // Returns the encrypted keyring (see log::PutKeyring), or "" if there is none.
  Result<std::string> read_wrapped_keyring();
  // Returns all schemas, sharing the unchanged ones with `previous`, which must come from the same history.
  Result<SchemaSet> read_schemas(const SchemaSet& previous = {});
  Result<NameMappings> read_name_mappings();
  Result<PurgeWatermark> get_purge_watermark();

  // Commits the open transaction, if any. Take its changes before the next apply(), which may discard them. After an
  // error the caller must call roll_back().
  Result<> commit();
  // Discards the open transaction and any changes not yet taken. A failed commit may still have reached the file, so
  // resume from position().
  void roll_back();

  // Pins the state as of the last commit() until it is written or destroyed. Beginning a snapshot is cheap. Another
  // thread may write it while commands are being applied.
  class Snapshot {
   public:
    virtual ~Snapshot() = default;
    virtual const AppliedPosition& position() const = 0;
    virtual std::uint64_t size_bytes() const = 0;
    // Copies the state to a new SQLite database. May be called only once.
    virtual Result<> write_to(const Path& file) = 0;
    // An alternative to write_to(): syncs the state file itself, so that it has at least position() after a power
    // failure.
    virtual Result<> make_durable() = 0;
  };
  Result<std::unique_ptr<Snapshot>> begin_snapshot();

  // Atomically replaces the state with a copy of `snapshot_file`: a crash leaves either the old state or the new one.
  // Fails with corruption if the snapshot is not a valid state. No transaction may be open. Query connections detect
  // the new file and reopen it.
  Result<> restore(const Path& snapshot_file);

  // --- reading committed data; any thread ---

  // See ReleaseReader::open().
  Result<std::unique_ptr<ReleaseReader>> open_release_reader(std::size_t connection_count = 1) const;

  // Returns a SHA-256 of the replicated content of all tables (see README.md). It is equal on all nodes at the same
  // applied index.
  Result<std::string> compute_checksum() const;

 private:
  struct Impl;
  explicit State(std::unique_ptr<Impl> impl);
  std::unique_ptr<Impl> impl_;
};

}  // namespace cc::state

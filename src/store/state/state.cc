#include "store/state/state.h"

#include <atomic>
#include <optional>
#include <utility>
#include <variant>
#include <vector>

#include <fmt/format.h>
#include <sqlite3.h>

#include "base/check.h"
#include "base/crypto/crypto.h"
#include "base/mutex.h"
#include "store/proto/command.pb.h"
#include "store/state/apply/apply.h"
#include "store/state/apply/apply_state.h"
#include "store/state/changes/overlay_rows.h"
#include "store/state/hash_mix.h"
#include "store/state/outcome_error.h"
#include "store/state/sqlite/checkpointer.h"
#include "store/state/sqlite/checksum.h"
#include "store/state/sqlite/corruption_listener.h"
#include "store/state/sqlite/database.h"
#include "store/state/sqlite/identity_changes.h"
#include "store/state/sqlite/migrations.h"
#include "store/state/sqlite/page_checksums.h"
#include "store/state/sqlite/reader_pool.h"
#include "store/state/sqlite/replace_file.h"
#include "store/state/sqlite/snapshot.h"
#include "store/state/tables/identity_rows.h"
#include "store/state/tables/mapping_rows.h"

namespace cc::state {

struct State::Impl {
  Path file;
  StateOptions options;
  std::stop_token stop;  // for restore()
  // The writing connection. Null after an unrecoverable error; the next transaction opens it again.
  std::unique_ptr<Database> database;
  std::unique_ptr<Checkpointer> checkpointer;  // of `database`
  std::optional<ApplyState> apply_state;       // absent after a rollback
  IdentityChanges identity_changes;

  // The commands of the open transaction. To undo a command that has failed halfway, the transaction is rolled back and
  // the others are applied again. A savepoint would slow down every command, and defeat DeferredWrites.
  struct Entry {
    LogIndex index = 0;
    std::string command;
    std::optional<DeterministicFailure> failure{};
  };
  std::vector<Entry> uncommitted;
  std::size_t taken_count = 0;  // how many of them take_changes() has covered

  bool opened_before = false;        // from then on, closing another descriptor of the files would release their locks
  bool failed = false;               // only roll_back() is allowed
  std::atomic<bool> in_use = false;  // see ExclusiveUseGuard

  mutable Mutex mutex;
  AppliedPosition committed GUARDED_BY(mutex);

  Result<> open();
  void close() {
    checkpointer.reset();
    database.reset();
  }
  Result<> begin();
  ApplyResult apply_entry(const Entry& entry);
  Result<> replay_transaction();
  // Returns `read(*database)`, which also sees uncommitted changes.
  template <class T>
  Result<T> query(const auto& read) {
    return catch_sqlite_errors(file, [&]() -> Result<T> {
      if (!database) TRYV(open());
      return read(*database);
    });
  }
  void set_committed(AppliedPosition position) {
    const MutexLock lock(mutex);
    committed = std::move(position);
  }
};

namespace {

// Asserts that calls using the transaction never overlap. No lock protects it.
class ExclusiveUseGuard {
 public:
  explicit ExclusiveUseGuard(std::atomic<bool>& in_use) : in_use_(in_use) {
    const bool used_by_another_call = in_use_.exchange(true, std::memory_order_relaxed);
    CHECK(!used_by_another_call);
  }
  ~ExclusiveUseGuard() { in_use_.store(false, std::memory_order_relaxed); }
  ExclusiveUseGuard(const ExclusiveUseGuard&) = delete;
  ExclusiveUseGuard& operator=(const ExclusiveUseGuard&) = delete;

 private:
  std::atomic<bool>& in_use_;
};

// The check takes a quarter of a second for 200 MB. In larger files, corruption is detected when a page is read.
constexpr std::uint64_t kMaxQuickCheckBytes = 256u << 20;

void check_structure(Database& database, const Path& file) {
  std::error_code error;
  if (std::filesystem::file_size(file, error) > kMaxQuickCheckBytes || error) return;
  RowCursor rows = database.query("PRAGMA quick_check(1)");
  if (!rows.next() || rows.get_string_view(0) != "ok")
    throw SQLite::Exception(fmt::format("database disk image is malformed ({})", rows.get_string(0)), SQLITE_CORRUPT);
}

// Excludes the reason and values of a rejection, which are not replicated (README.md).
std::uint32_t compute_replicated_crc(const std::string& encoded) {
  // Fields are encoded in order of their numbers, so the first tag shows whether this is a rejection that must be
  // parsed.
  if (encoded.empty() || static_cast<unsigned char>(encoded[0]) >> 3 > log::Outcome::kReasonFieldNumber)
    return crc32(encoded);
  log::Outcome outcome;
  outcome.ParseFromString(encoded);
  strip_unreplicated_fields(outcome);
  return crc32(outcome.SerializeAsString());
}

// The outcome covers the revision, and the release numbers and hashes of published contents.
void extend_running_hash(ApplyState& apply_state, const std::string& outcome) {
  for (const std::uint64_t word : {apply_state.position.applied_index, std::uint64_t{compute_replicated_crc(outcome)},
                                   apply_state.last_release_id, apply_state.last_audit_id})
    apply_state.position.running_hash = hash_mix(apply_state.position.running_hash, word);
}

std::unexpected<Error> rollback_required_error() {
  return fail(Code::internal, "the open transaction has failed and was not rolled back");
}

}  // namespace

Result<> State::Impl::open() {
  // Needed after a failed restore as well as at startup: the old file must not be opened without its -wal.
  TRYV(recover_file_replacement(file));
  return catch_sqlite_errors(file, [&]() -> Result<> {
    std::unique_ptr<Database> opened;
    try {
      if (!std::exchange(opened_before, true) && has_corrupt_checkpointed_wal_frames(file))
        throw SQLite::Exception("the write-ahead log has a wrong checksum", SQLITE_CORRUPT);
      opened = std::make_unique<Database>(file, Database::OpenMode::write);
      TRYV(migrate_schema(*opened, file, options.supported_command_version));
      check_structure(*opened, file);
      install_identity_change_triggers(*opened);
    } catch (const SQLite::Exception& failure) {
      if (sqlite_exception_to_error(failure, file).code == Code::corruption)
        CorruptionListener::report(file, fmt::format("{}: {}", file.string(), failure.what()));
      throw;
    }
    apply_state = read_apply_state(*opened);
    set_committed(apply_state->position);
    database = std::move(opened);
    checkpointer = std::make_unique<Checkpointer>(file, *database);
    return {};
  });
}

Result<> State::Impl::begin() {
  if (!database) TRYV(open());
  if (database->in_transaction()) {
    CHECK(apply_state.has_value());
    return {};
  }
  database->execute_script("BEGIN IMMEDIATE");
  uncommitted.clear();
  taken_count = 0;
  if (!apply_state) apply_state = read_apply_state(*database);
  return {};
}

ApplyResult State::Impl::apply_entry(const Entry& entry) {
  ApplyResult result = apply_command(*database, *apply_state, options, entry.index, entry.command,
                                     entry.failure ? &*entry.failure : nullptr);
  if (const std::string* const outcome = std::get_if<std::string>(&result)) {
    apply_state->position.applied_index = entry.index;
    extend_running_hash(*apply_state, *outcome);
  }
  return result;
}

// Returns to the state after the last entry of `uncommitted`.
Result<> State::Impl::replay_transaction() {
  const std::uint64_t expected_hash = apply_state->position.running_hash;
  database->roll_back();
  database->execute_script("BEGIN IMMEDIATE");
  apply_state = read_apply_state(*database);
  for (std::size_t count = 0; const Entry& entry : uncommitted) {
    if (!std::holds_alternative<std::string>(apply_entry(entry))) break;
    if (++count == taken_count) apply_state->pending_changes = {};
  }
  if (apply_state->position.running_hash == expected_hash) return {};
  return fail(Code::internal, "applying the entries of the open transaction again gave different results");
}

State::State(std::unique_ptr<Impl> impl) : impl_(std::move(impl)) {}
State::~State() = default;

Result<std::unique_ptr<State>> State::open(const Path& file, StateOptions options, const std::stop_token& stop) {
  auto impl = std::make_unique<Impl>();
  impl->file = file;
  impl->options = options;
  impl->stop = stop;
  TRYV(impl->open());
  return std::unique_ptr<State>(new State(std::move(impl)));
}

AppliedPosition State::applied_position() const {
  const MutexLock lock(impl_->mutex);
  return impl_->committed;
}

std::uint32_t State::supported_command_version() const {
  return impl_->options.supported_command_version;
}

Result<std::string> State::apply(LogIndex index, std::string_view encoded_command) {
  const ExclusiveUseGuard guard(impl_->in_use);
  auto outcome = catch_sqlite_errors(impl_->file, [&]() -> Result<std::string> {
    if (impl_->failed) return rollback_required_error();
    TRYV(impl_->begin());
    // This is an error, not a CHECK, because the disk can cause it: a failed commit may still have reached the file.
    if (const LogIndex applied = impl_->apply_state->position.applied_index; index <= applied) {
      return fail(Code::internal,
                  fmt::format("entry {} of the log was to be applied again; the state is at {}", index, applied));
    }
    // At most three rounds: the handler, the record of its failure, and an outcome that writes nothing.
    for (Impl::Entry entry{.index = index, .command = std::string(encoded_command)};;) {
      ApplyResult result = impl_->apply_entry(entry);
      if (auto* const local = std::get_if<LocalFailure>(&result)) return fail(std::move(local->error));
      if (auto* const encoded = std::get_if<std::string>(&result)) {
        impl_->uncommitted.push_back(std::move(entry));
        return std::move(*encoded);
      }
      entry.failure = std::get<DeterministicFailure>(std::move(result));
      TRYV(impl_->replay_transaction());
    }
  });
  if (!outcome) impl_->failed = true;
  return outcome;
}

std::uint64_t State::running_hash() const {
  return impl_->apply_state ? impl_->apply_state->position.running_hash : applied_position().running_hash;
}

std::optional<std::string> State::timeline_id() const {
  if (!impl_->apply_state) return std::nullopt;
  return impl_->apply_state->timeline_id;
}

ChangeSet State::take_changes() {
  const ExclusiveUseGuard guard(impl_->in_use);
  if (!impl_->apply_state) {
    const AppliedPosition current = applied_position();
    return {.revision = current.revision, .command_version = current.command_version};
  }
  impl_->taken_count = impl_->uncommitted.size();
  ChangeSet changes = std::exchange(impl_->apply_state->pending_changes, {});
  changes.revision = impl_->apply_state->position.revision;
  changes.command_version = impl_->apply_state->position.command_version;
  return changes;
}

Result<> State::commit() {
  const ExclusiveUseGuard guard(impl_->in_use);
  auto committed = catch_sqlite_errors(impl_->file, [&]() -> Result<> {
    if (impl_->failed) return rollback_required_error();
    if (!impl_->database || !impl_->database->in_transaction()) return {};
    // Only a restore goes back. Clients and projections continue from these numbers.
    const AppliedPosition before = applied_position();
    const AppliedPosition& after = impl_->apply_state->position;
    CHECK(after.applied_index > before.applied_index, after.applied_index, before.applied_index);
    CHECK(after.revision >= before.revision, after.revision, before.revision);
    impl_->apply_state->position.last_command_crc = crc32(impl_->uncommitted.back().command);
    impl_->uncommitted.clear();
    write_applied_position(*impl_->database, impl_->apply_state->position);
    impl_->database->execute_script("COMMIT");
    impl_->checkpointer->on_commit();
    impl_->set_committed(impl_->apply_state->position);
    return {};
  });
  if (!committed) impl_->failed = true;
  return committed;
}

void State::roll_back() {
  const ExclusiveUseGuard guard(impl_->in_use);
  impl_->apply_state.reset();
  impl_->identity_changes = {};
  impl_->failed = false;
  if (!impl_->database) return;
  try {
    impl_->database->roll_back();
    impl_->set_committed(read_applied_position(*impl_->database));  // the failed commit may have succeeded
  } catch (const SQLite::Exception&) {
    impl_->close();  // which rolls back, too
  }
}

Result<std::unique_ptr<State::Snapshot>> State::begin_snapshot() {
  return open_snapshot(impl_->file);
}

Result<> State::restore(const Path& snapshot_file) {
  const ExclusiveUseGuard guard(impl_->in_use);
  CHECK(!impl_->database || !impl_->database->in_transaction() || impl_->failed);  // its changes would be lost
  TRYV(prepare_file_replacement(impl_->file, snapshot_file, impl_->options.supported_command_version, impl_->stop));
  impl_->close();
  TRYV(commit_file_replacement(impl_->file));
  return impl_->open();
}

Result<std::unique_ptr<ReleaseReader>> State::open_release_reader(std::size_t connection_count) const {
  return ReleaseReader::open(impl_->file, connection_count);
}

Result<IdentityData> State::read_identity_data() {
  return impl_->query<IdentityData>([](Database& db) { return load_identity_data(db); });
}

Result<IdentityUpdate> State::take_identity_update(bool force_full_reload) {
  return impl_->query<IdentityUpdate>(
      [&](Database& db) { return impl_->identity_changes.take(db, force_full_reload); });
}

Result<ReleasePtr> State::read_config(const std::string& address) {
  return impl_->query<ReleasePtr>([&](Database& db) {
    std::shared_ptr<Release> release = read_latest_release(db, address);
    load_overlay_or_mark(db, *release);
    return release;
  });
}

Result<std::string> State::read_wrapped_keyring() {
  return impl_->query<std::string>([](Database& db) { return db.query_string("SELECT wrapped FROM keyring"); });
}

Result<SchemaSet> State::read_schemas(const SchemaSet& previous) {
  return impl_->query<SchemaSet>([&](Database& db) { return load_schemas(db, previous); });
}

Result<NameMappings> State::read_name_mappings() {
  return impl_->query<NameMappings>(load_name_mappings);
}

Result<PurgeWatermark> State::get_purge_watermark() {
  return impl_->query<PurgeWatermark>(read_purge_watermark);
}

Result<std::string> State::compute_checksum() const {
  return catch_sqlite_errors(impl_->file, [&]() -> Result<std::string> {
    const auto database = open_read_connection(impl_->file);
    database->execute_script("BEGIN");  // ended by closing the connection
    return compute_state_checksum(*database);
  });
}

}  // namespace cc::state

#include "store/state/state.h"

#include <atomic>
#include <mutex>
#include <optional>
#include <utility>

#include <fmt/format.h>
#include <sqlite3.h>

#include "base/check.h"
#include "base/crypto/crypto.h"
#include "store/proto/command.pb.h"
#include "store/state/apply/apply.h"
#include "store/state/apply/apply_cursor.h"
#include "store/state/apply/mapping_rows.h"
#include "store/state/mix.h"
#include "store/state/refusal.h"
#include "store/state/sqlite/checkpoints.h"
#include "store/state/sqlite/checksum.h"
#include "store/state/sqlite/damage_watch.h"
#include "store/state/sqlite/database.h"
#include "store/state/sqlite/identity_changes.h"
#include "store/state/sqlite/migrations.h"
#include "store/state/sqlite/page_checksums.h"
#include "store/state/sqlite/reader_pool.h"
#include "store/state/sqlite/replace_file.h"
#include "store/state/sqlite/snapshot.h"
#include "store/state/sqlite/startup_load.h"

namespace cc::state {

struct State::Impl {
  Path file;
  Options options;
  std::stop_token stop;  // for restore()
  // The writing connection. Null after an unrecoverable error; the next transaction opens it again.
  std::unique_ptr<Database> database;
  std::unique_ptr<Checkpoints> checkpoints;  // of `database`
  std::optional<ApplyCursor> cursor;         // absent after a rollback
  std::string last_command;                  // of the open transaction; only its checksum is stored
  bool opened_before = false;        // from then on, closing another descriptor of the files would release their locks
  bool failed = false;               // only roll_back() is allowed
  std::atomic<bool> in_use = false;  // see OneAtATime

  mutable std::mutex mutex;
  Position committed;  // guarded by mutex

  Result<> open();
  void close() {
    checkpoints.reset();
    database.reset();
  }
  Result<> begin();
  void set_committed(Position position) {
    const std::lock_guard lock(mutex);
    committed = std::move(position);
  }
};

namespace {

// Held by each call that uses the transaction: there is only one, and it has no lock.
class OneAtATime {
 public:
  explicit OneAtATime(std::atomic<bool>& in_use) : in_use_(in_use) {
    const bool used_by_another_call = in_use_.exchange(true, std::memory_order_relaxed);
    CHECK(!used_by_another_call);
  }
  ~OneAtATime() { in_use_.store(false, std::memory_order_relaxed); }
  OneAtATime(const OneAtATime&) = delete;
  OneAtATime& operator=(const OneAtATime&) = delete;

 private:
  std::atomic<bool>& in_use_;
};

// The check takes a quarter of a second for 200 MB. In larger files, damage is found when it is read.
constexpr std::uint64_t kCheckedUpTo = 256u << 20;

void check_structure(Database& database, const Path& file) {
  std::error_code error;
  if (std::filesystem::file_size(file, error) > kCheckedUpTo || error) return;
  Rows rows = database.query("PRAGMA quick_check(1)");
  if (!rows.next() || rows.view(0) != "ok")
    throw SQLite::Exception(fmt::format("database disk image is malformed ({})", rows.text(0)), SQLITE_CORRUPT);
}

// Reason and values of a refusal are not replicated (README.md).
std::uint32_t crc_of_replicated(const std::string& encoded) {
  // Fields are encoded in order, each behind its number: only refusals need to be parsed.
  if (encoded.empty() || static_cast<unsigned char>(encoded[0]) >> 3 > log::Outcome::kReasonFieldNumber)
    return crc32(encoded);
  log::Outcome outcome;
  outcome.ParseFromString(encoded);
  keep_only_replicated(outcome);
  return crc32(outcome.SerializeAsString());
}

// The outcome has the revision, and the versions and hashes of published contents.
void extend_running_hash(ApplyCursor& cursor, const std::string& outcome) {
  for (const std::uint64_t word :
       {cursor.position.applied, std::uint64_t{crc_of_replicated(outcome)}, cursor.last_release, cursor.last_audit})
    cursor.position.running_hash = mix(cursor.position.running_hash, word);
}

std::unexpected<Error> must_be_rolled_back() {
  return fail(Code::internal, "the open transaction has failed and was not rolled back");
}

}  // namespace

Result<> State::Impl::open() {
  // Also after a failed restore: the old file must not be opened without its -wal.
  TRYV(finish_replacement(file));
  return guarded(file, [&]() -> Result<> {
    std::unique_ptr<Database> opened;
    try {
      if (!std::exchange(opened_before, true) && has_damaged_checkpointed_frames(file))
        throw SQLite::Exception("the write-ahead log has a wrong checksum", SQLITE_CORRUPT);
      opened = std::make_unique<Database>(file, Database::Access::write);
      TRYV(migrate(*opened, file, options.known_version));
      check_structure(*opened, file);
      track_identity_changes(*opened);
    } catch (const SQLite::Exception& failure) {
      if (error_of(failure, file).code == Code::corruption)
        DamageWatch::report(file, fmt::format("{}: {}", file.string(), failure.what()));
      throw;
    }
    cursor = read_cursor(*opened);
    set_committed(cursor->position);
    database = std::move(opened);
    checkpoints = std::make_unique<Checkpoints>(file, *database);
    return {};
  });
}

Result<> State::Impl::begin() {
  if (!database) TRYV(open());
  if (database->in_transaction()) {
    CHECK(cursor.has_value());
    return {};
  }
  database->execute("BEGIN IMMEDIATE");
  if (!cursor) cursor = read_cursor(*database);
  return {};
}

State::State(std::unique_ptr<Impl> impl) : impl_(std::move(impl)) {}
State::~State() = default;

Result<std::unique_ptr<State>> State::open(const Path& file, Options options, const std::stop_token& stop) {
  auto impl = std::make_unique<Impl>();
  impl->file = file;
  impl->options = options;
  impl->stop = stop;
  TRYV(impl->open());
  return std::unique_ptr<State>(new State(std::move(impl)));
}

Position State::position() const {
  const std::lock_guard lock(impl_->mutex);
  return impl_->committed;
}

std::uint32_t State::known_version() const {
  return impl_->options.known_version;
}

Result<std::string> State::apply(Index index, std::string_view command) {
  const OneAtATime only_call(impl_->in_use);
  auto outcome = guarded(impl_->file, [&]() -> Result<std::string> {
    if (impl_->failed) return must_be_rolled_back();
    TRYV(impl_->begin());
    ApplyCursor& cursor = *impl_->cursor;
    // An error, because the disk can cause it: a commit that has failed may be in the file.
    if (index <= cursor.position.applied) {
      return fail(Code::internal, fmt::format("entry {} of the log was to be applied again; the state is at {}", index,
                                              cursor.position.applied));
    }
    TRY(std::string answer, apply_command(*impl_->database, cursor, impl_->options, command));
    cursor.position.applied = index;
    extend_running_hash(cursor, answer);
    impl_->last_command = command;
    return answer;
  });
  if (!outcome) impl_->failed = true;
  return outcome;
}

std::uint64_t State::running_hash() const {
  return impl_->cursor ? impl_->cursor->position.running_hash : position().running_hash;
}

std::optional<std::string> State::timeline() const {
  if (!impl_->cursor) return std::nullopt;
  return impl_->cursor->timeline;
}

Changes State::take_changes() {
  const OneAtATime only_call(impl_->in_use);
  if (!impl_->cursor) {
    const Position at = position();
    return {.revision = at.revision, .version = at.version};
  }
  Changes changes = std::exchange(impl_->cursor->changes, {});
  changes.revision = impl_->cursor->position.revision;
  changes.version = impl_->cursor->position.version;
  return changes;
}

Result<> State::commit() {
  const OneAtATime only_call(impl_->in_use);
  auto committed = guarded(impl_->file, [&]() -> Result<> {
    if (impl_->failed) return must_be_rolled_back();
    if (!impl_->database || !impl_->database->in_transaction()) return {};
    // Only a restore goes back. Clients and projections continue from these numbers.
    const Position before = position();
    const Position& after = impl_->cursor->position;
    CHECK(after.applied > before.applied, after.applied, before.applied);
    CHECK(after.revision >= before.revision, after.revision, before.revision);
    impl_->cursor->position.applied_crc = crc32(std::exchange(impl_->last_command, {}));
    write_position(*impl_->database, impl_->cursor->position);
    impl_->database->execute("COMMIT");
    impl_->checkpoints->committed();
    impl_->set_committed(impl_->cursor->position);
    return {};
  });
  if (!committed) impl_->failed = true;
  return committed;
}

void State::roll_back() {
  const OneAtATime only_call(impl_->in_use);
  impl_->cursor.reset();
  impl_->failed = false;
  if (!impl_->database) return;
  try {
    impl_->database->roll_back();
    impl_->set_committed(read_position(*impl_->database));  // the failed commit may have succeeded
  } catch (const SQLite::Exception&) {
    impl_->close();  // which rolls back, too
  }
}

Result<std::unique_ptr<State::Snapshot>> State::begin_snapshot() {
  return hold_snapshot(impl_->file);
}

Result<> State::restore(const Path& snapshot) {
  const OneAtATime only_call(impl_->in_use);
  CHECK(!impl_->database || !impl_->database->in_transaction() || impl_->failed);  // its changes would be lost
  TRYV(prepare_replacement(impl_->file, snapshot, impl_->options.known_version, impl_->stop));
  impl_->close();
  TRYV(put_replacement_in_place(impl_->file));
  return impl_->open();
}

Result<std::unique_ptr<ReleaseReader>> State::read_releases(std::size_t connections) const {
  return ReleaseReader::open(impl_->file, connections);
}

Result<Identity> State::identity() {
  return guarded(impl_->file, [&]() -> Result<Identity> {
    if (!impl_->database) TRYV(impl_->open());
    return load_all_identity(*impl_->database);
  });
}

Result<IdentityUpdate> State::take_identity_update(bool everything) {
  return guarded(impl_->file, [&]() -> Result<IdentityUpdate> {
    if (!impl_->database) TRYV(impl_->open());
    return take_identity_changes(*impl_->database, everything);
  });
}

Result<std::string> State::keyring() {
  return guarded(impl_->file, [&]() -> Result<std::string> {
    if (!impl_->database) TRYV(impl_->open());
    Rows rows = impl_->database->query("SELECT wrapped FROM keyring");
    return rows.next() ? rows.text(0) : std::string();
  });
}

Result<Schemas> State::schemas(const Schemas& before) {
  return guarded(impl_->file, [&]() -> Result<Schemas> {
    if (!impl_->database) TRYV(impl_->open());
    return load_schemas(*impl_->database, before);
  });
}

Result<NameMappings> State::mappings() {
  return guarded(impl_->file, [&]() -> Result<NameMappings> {
    if (!impl_->database) TRYV(impl_->open());
    return load_mappings(*impl_->database);
  });
}

Result<Forgotten> State::forgotten() {
  return guarded(impl_->file, [&]() -> Result<Forgotten> {
    if (!impl_->database) TRYV(impl_->open());
    return read_forgotten(*impl_->database);
  });
}

Result<std::string> State::checksum() const {
  return guarded(impl_->file, [&]() -> Result<std::string> {
    const auto database = open_reader(impl_->file);
    database->execute("BEGIN");  // ended by closing the connection
    return checksum_of(*database);
  });
}

}  // namespace cc::state

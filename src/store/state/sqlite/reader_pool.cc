#include "store/state/sqlite/reader_pool.h"

#include <sys/stat.h>

#include <exception>
#include <utility>

#include <sqlite3.h>

#include "base/mutex.h"

namespace cc::state {
namespace {

// Identifies the file behind a path: restore() replaces it.
struct FileIdentity {
  dev_t device = 0;
  ino_t inode = 0;
  bool operator==(const FileIdentity&) const = default;
};

FileIdentity read_file_identity(const Path& file) {
  struct stat status{};
  if (::stat(file.c_str(), &status) != 0) throw SQLite::Exception("unable to open database file", SQLITE_CANTOPEN);
  return {.device = status.st_dev, .inode = status.st_ino};
}

// SQLite instructions between two checks of the clock: about ten microseconds.
constexpr int kInstructionsPerCheck = 1000;

int should_interrupt(void* deadline) {
  return static_cast<const Deadline*>(deadline)->is_expired() ? 1 : 0;
}

}  // namespace

SharedMutex& state_file_replacement_mutex() {
  static SharedMutex mutex;
  return mutex;
}

std::unique_ptr<Database> open_read_connection(const Path& file) {
  const ReaderMutexLock lock(state_file_replacement_mutex());
  auto database = std::make_unique<Database>(file, Database::OpenMode::read);
  // SQLite opens the -wal at the first query: run it while the lock is held.
  static_cast<void>(database->has_row("SELECT revision FROM position"));
  return database;
}

struct ReaderPool::Connection {
  FileIdentity identity;
  std::unique_ptr<Database> database;
};

ReaderPool::ReaderPool(Path file, std::size_t max_connections)
    : file_(std::move(file)), max_connections_(max_connections == 0 ? 1 : max_connections) {}

ReaderPool::~ReaderPool() = default;

std::unique_ptr<ReaderPool::Connection> ReaderPool::open() const {
  auto connection = std::make_unique<Connection>();
  // Read the identity first. If the file is replaced in between, the worst case is a needless reopen, not a stale
  // connection.
  connection->identity = read_file_identity(file_);
  connection->database = open_read_connection(file_);
  return connection;
}

ReaderPool::Lease ReaderPool::acquire(const Deadline& deadline) {
  std::unique_ptr<Connection> connection;
  {
    MutexLock lock(mutex_);
    if (!released_.wait_for(lock, deadline.remaining(),
                            [&]() REQUIRES(mutex_) { return in_use_count_ < max_connections_; }))
      throw SQLite::Exception("interrupted", SQLITE_INTERRUPT);
    ++in_use_count_;
    if (!idle_connections_.empty()) {
      connection = std::move(idle_connections_.back());
      idle_connections_.pop_back();
    }
  }
  try {
    if (connection && connection->identity != read_file_identity(file_)) connection.reset();
    if (!connection) connection = open();
    connection->database->execute_script("BEGIN");
    return {*this, std::move(connection), deadline};
  } catch (...) {
    release(nullptr);
    throw;
  }
}

void ReaderPool::release(std::unique_ptr<Connection> connection) {
  {
    const MutexLock lock(mutex_);
    --in_use_count_;
    if (connection) idle_connections_.push_back(std::move(connection));
  }
  released_.notify_one();
}

ReaderPool::Lease::Lease(ReaderPool& pool, std::unique_ptr<Connection> connection, const Deadline& deadline)
    : pool_(pool), connection_(std::move(connection)), deadline_(deadline) {
  sqlite3_progress_handler(connection_->database->handle(), kInstructionsPerCheck, should_interrupt, &deadline_);
}

ReaderPool::Lease::~Lease() {
  sqlite3_progress_handler(connection_->database->handle(), 0, nullptr, nullptr);
  try {
    connection_->database->execute_script("COMMIT");
  } catch (const SQLite::Exception&) {
    connection_.reset();  // the next use opens a new one
  }
  pool_.release(std::move(connection_));
}

Database& ReaderPool::Lease::operator*() const {
  return *connection_->database;
}

}  // namespace cc::state

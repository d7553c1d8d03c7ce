// Read-only connections to a state file. They work while the log thread writes it, and the pool reopens them after
// State::restore() has replaced the file.
#pragma once

#include <memory>
#include <vector>

#include "base/async/deadline.h"
#include "base/mutex.h"
#include "base/system/file.h"
#include "store/state/sqlite/database.h"

namespace cc::state {

// Held shared while opening a connection, and exclusively while replacing a file, when the old file briefly exists
// without its -wal and must not be opened. One mutex covers all state files in the process.
SharedMutex& state_file_replacement_mutex();

// Opens a connection outside any pool. Throws SQLite::Exception on failure.
std::unique_ptr<Database> open_read_connection(const Path& file);

// A small pool of read-only connections. Thread-safe.
class ReaderPool {
 public:
  ReaderPool(Path file, std::size_t max_connections);
  ~ReaderPool();

  const Path& file() const { return file_; }

  class Lease;
  // Blocks until a connection is free, and starts a read transaction that sees one committed state. If the deadline
  // passes, the wait or the running query throws an SQLite::Exception with SQLITE_INTERRUPT.
  Lease acquire(const Deadline& deadline);
  // Returns `query_fn(database)` for an acquired connection, or the Error for an exception.
  template <class QueryFn>
  std::invoke_result_t<const QueryFn&, Database&> query(const Deadline& deadline, const QueryFn& query_fn);

 private:
  struct Connection;

  std::unique_ptr<Connection> open() const;
  void release(std::unique_ptr<Connection> connection);

  Path file_;
  std::size_t max_connections_;
  Mutex mutex_;
  CondVar released_;
  std::vector<std::unique_ptr<Connection>> idle_connections_ GUARDED_BY(mutex_);
  std::size_t in_use_count_ GUARDED_BY(mutex_) = 0;
};

// Grants exclusive use of a connection. The destructor ends the transaction and returns the connection to the pool,
// which must outlive the lease.
class ReaderPool::Lease {
 public:
  Lease(ReaderPool& pool, std::unique_ptr<Connection> connection, const Deadline& deadline);
  Lease(const Lease&) = delete;
  Lease& operator=(const Lease&) = delete;
  ~Lease();
  Database& operator*() const;
  Database* operator->() const { return &**this; }

 private:
  ReaderPool& pool_;
  std::unique_ptr<Connection> connection_;
  Deadline deadline_;
};

template <class QueryFn>
std::invoke_result_t<const QueryFn&, Database&> ReaderPool::query(const Deadline& deadline, const QueryFn& query_fn) {
  return catch_sqlite_errors(file_, [&] { return query_fn(*acquire(deadline)); });
}

}  // namespace cc::state

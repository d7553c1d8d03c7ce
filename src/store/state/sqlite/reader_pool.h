// Read-only connections to a state file. They work while the log thread writes it, and across restore(), which replaces
// the file.
#pragma once

#include <memory>
#include <vector>

#include "base/async/deadline.h"
#include "base/mutex.h"
#include "base/system/file.h"
#include "store/state/sqlite/database.h"

namespace cc::state {

// Locked shared while a connection is opened, and exclusively while a restored file is moved into place: in between,
// the old file exists without its -wal, and must not be opened. One lock for all state files of the process.
SharedMutex& state_file_mutex();

// Throws SQLite::Exception.
std::unique_ptr<Database> open_read_connection(const Path& file);

// A small pool of read-only connections. Thread-safe.
class ReaderPool {
 public:
  ReaderPool(Path file, std::size_t max_connections);
  ~ReaderPool();

  const Path& file() const { return file_; }

  // Takes one connection, in a read transaction that sees one committed state; waits until one is free. The destructor
  // of the lease ends the transaction and returns the connection. Throws SQLITE_INTERRUPT when the deadline passes
  // while waiting or during a query.
  class Lease;
  Lease acquire(const Deadline& deadline);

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

}  // namespace cc::state

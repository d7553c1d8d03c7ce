// Thread pools for blocking work: SQL, parsing, password hashing.
//
// One pool for each type of work: slow searches do not delay logins and publishes, no work for people delays the reads
// of applications, and the number of concurrent tasks with much memory is limited. One owner never gets all threads of
// a pool, so that others do not wait for it.
#pragma once

#include <array>
#include <cstddef>
#include <functional>
#include <list>
#include <map>
#include <memory>
#include <stop_token>
#include <utility>

#include <boost/asio/thread_pool.hpp>

#include "base/async/task.h"
#include "base/mutex.h"
#include "server/identity/quota_owner.h"

namespace cc::service {

enum class WorkKind : unsigned char {
  sql_query,         // SQL queries whose cost is bounded by their result or by one application
  scan,              // work that grows with the installation, at a low priority: searches, comparisons, exports
  parse,             // parsing and comparing documents: up to 100 MiB of memory each
  password_hash,     // hashing passwords: 19 MiB and some tens of milliseconds each
  archive_query,     // queries to PostgreSQL, which may be slow
  sso,               // requests to the single sign-on provider, which may be slow
  outbound_request,  // requests to servers whose addresses users have configured, which may be slow
  fan_out,           // queries to other nodes, which may be slow: up to 100 MiB of memory each
  validate,          // checking one small document: usually a few milliseconds
  config_read,       // parsing configs and building responses for applications: server/service/response_queue.h
  ldap,              // requests to the LDAP directory, which may be slow
  urgent,            // all work of a rollback or a stop: see UrgentScope in server/service/run_on_worker.h
  urgent_preview,    // all work of their previews and dry runs
};
inline constexpr std::size_t kWorkKindCount = 13;

// The slots in use in one worker queue of an I/O thread. See WorkerSlot.
struct WorkerQueueUsage {
  unsigned used_slots = 0;
  std::map<identity::QuotaOwner, unsigned> slots_by_owner;  // only owners that hold slots
};

// Shared by all I/O threads of a node. Thread-safe. Requests normally use it through run_on_worker().
class WorkerPools {
 public:
  static constexpr std::size_t kQueryThreads = 4, kScanThreads = 2, kArchiveQueryThreads = 4;
  static constexpr std::size_t kPasswordHashThreads = 2, kLdapThreads = 4;

  // Returns the number of threads in all pools. Any of them may need a connection to the state.
  static std::size_t thread_count();

  WorkerPools();

  boost::asio::thread_pool& pool(WorkKind kind) { return *pools_[static_cast<std::size_t>(kind)]; }
  // Runs `work`, which must not throw, and resumes on the calling executor. Jobs beyond the owner's share of the
  // threads wait outside the pool, so owners take turns. CPU-bound jobs that had to wait run at low priority; set
  // `deprioritize` if the job has already waited for its owner's jobs elsewhere.
  //
  // If `stop` is requested before `work` starts, returns immediately without running it.
  Task<> run(WorkKind kind, identity::QuotaOwner owner, std::function<void()> work, std::stop_token stop = {},
             bool deprioritize = false);
  void join();  // blocks until all jobs are done

 private:
  struct Job;
  using JobPtr = std::shared_ptr<Job>;
  using QueueKey = std::pair<WorkKind, identity::QuotaOwner>;
  struct OwnerQueue {
    std::size_t running_count = 0;
    std::list<JobPtr> waiting_jobs;
  };

  void admit(const JobPtr& job);
  void start(JobPtr job);
  void start_next(const QueueKey& key);
  std::move_only_function<void()> take_continuation(Job& job);

  Mutex mutex_;
  std::map<QueueKey, OwnerQueue> queues_ GUARDED_BY(mutex_);  // only owners with tasks
  // Declared last, so that the threads end before the members that they use are destroyed.
  std::array<std::unique_ptr<boost::asio::thread_pool>, kWorkKindCount> pools_;
};

}  // namespace cc::service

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
#include "server/identity/owner.h"

namespace cc::service {

enum class WorkKind : unsigned char {
  query,          // SQL queries whose cost depends on their answer, or on one application
  scan,           // work that grows with the installation, at a low priority: searches, comparisons, exports
  parse,          // parsing and comparing documents: up to 100 MiB of memory each
  password,       // hashing passwords: 19 MiB and some tens of milliseconds each
  archive_query,  // queries to PostgreSQL, which may be slow
  sso,            // requests to the single sign-on provider, which may be slow
  outbound,       // requests to servers whose addresses users have configured, which may be slow
  fan_out,        // questions to the other nodes, which may be slow: up to 100 MiB of memory each
  validate,       // checking one small document: usually a few milliseconds
  read,           // parsing configs and building responses for applications: server/service/response_queue.h
  ldap,           // requests to the LDAP directory, which may be slow
};
inline constexpr std::size_t kWorkKindCount = 11;

// The places that requests have in one queue of an I/O thread: see WorkerSlot.
struct WorkerQueueUsage {
  unsigned used_slots = 0;
  std::map<identity::Owner, unsigned> slots_by_owner;  // only owners that have places
};

class WorkerPools {
 public:
  // Threads that run SQL queries: each needs a connection.
  static constexpr std::size_t kQueryThreads = 4, kScanThreads = 2, kArchiveQueryThreads = 4;
  static constexpr std::size_t kPasswordThreads = 2, kLdapThreads = 4;

  WorkerPools();

  boost::asio::thread_pool& pool(WorkKind kind) { return *pools_[static_cast<std::size_t>(kind)]; }
  // Like offload(), on the share of `owner`. Its further tasks wait outside the pool, so owners take turns; then they
  // run at a low priority, if they need the processor. `was_queued`: the task has waited for its owner's tasks before.
  // If `stop` is requested before `work` has begun, returns at once without it. `work` must not throw.
  Task<> run(WorkKind kind, identity::Owner owner, std::function<void()> work, std::stop_token stop = {},
             bool was_queued = false);
  void join();  // waits until all tasks are done

 private:
  struct Job;
  using JobPtr = std::shared_ptr<Job>;
  using QueueKey = std::pair<WorkKind, identity::Owner>;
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
  // Last, because their threads use the other members.
  std::array<std::unique_ptr<boost::asio::thread_pool>, kWorkKindCount> pools_;
};

}  // namespace cc::service

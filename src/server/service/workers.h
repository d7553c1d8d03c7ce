// Thread pools for blocking work: SQL, parsing, password hashing.
//
// One pool for each type of work: slow searches do not delay logins and publishes, and the number of concurrent tasks
// with much memory is limited. One caller gets all threads of a pool but one, so that other callers do not wait for it.
#pragma once

#include <algorithm>
#include <array>
#include <cstddef>
#include <functional>
#include <list>
#include <map>
#include <mutex>
#include <string>
#include <utility>

#include <boost/asio/thread_pool.hpp>

#include "base/async/task.h"
#include "base/system/resources.h"

namespace cc::service {

enum class Work : unsigned char {
  query,          // SQL queries that use an index
  scan,           // SQL queries that may scan whole tables; exports
  parse,          // parsing and comparing documents: up to 100 MiB of memory each
  password,       // hashing passwords: 19 MiB and some tens of milliseconds each
  archive_query,  // queries to PostgreSQL, which may be slow
  sso,            // requests to the single sign-on provider, which may be slow
  outgoing,       // requests to servers whose addresses users have configured, which may be slow
  survey,         // questions to the other nodes, which may be slow: up to 100 MiB of memory each
};
inline constexpr std::size_t kKindsOfWork = 8;

class Workers {
 public:
  // Threads that run SQL queries: each needs a connection.
  static constexpr std::size_t kQueries = 4, kScans = 2, kArchiveQueries = 4;
  static constexpr std::size_t kPasswords = 2;

  boost::asio::thread_pool& of(Work kind) { return threads_[static_cast<std::size_t>(kind)]; }
  // Like offload(), on the share of `caller`. Its further tasks wait outside the pool, so callers take turns.
  // `work` must not throw.
  Task<> run(Work kind, std::string caller, std::function<void()> work);
  // Tasks of the caller that run or wait.
  std::size_t tasks_of(Work kind, const std::string& caller);
  boost::asio::thread_pool& for_responses() { return responses_; }  // server/service/response_work.h
  void join();                                                      // waits until all tasks are done

 private:
  using Job = std::move_only_function<void()>;
  using Owner = std::pair<Work, std::string>;
  struct Share {
    std::size_t in_pool = 0;
    std::list<Job> waiting;
  };
  static constexpr std::array<std::size_t, kKindsOfWork> kThreads{kQueries,        kScans, 2, kPasswords,
                                                                  kArchiveQueries, 2,      2, 4};

  void admit(const Owner& owner, Job job);
  void start(const Owner& owner, Job job);
  void start_next(const Owner& owner);

  std::mutex mutex_;
  std::map<Owner, Share> shares_;  // guarded by mutex_; only callers with tasks
  // Last, because their threads use the other members.
  // Half of the cores stay free for the I/O threads.
  boost::asio::thread_pool responses_{std::max(parallel_threads() / 2, 1u)};
  std::array<boost::asio::thread_pool, kKindsOfWork> threads_{
      boost::asio::thread_pool{kThreads[0]}, boost::asio::thread_pool{kThreads[1]},
      boost::asio::thread_pool{kThreads[2]}, boost::asio::thread_pool{kThreads[3]},
      boost::asio::thread_pool{kThreads[4]}, boost::asio::thread_pool{kThreads[5]},
      boost::asio::thread_pool{kThreads[6]}, boost::asio::thread_pool{kThreads[7]}};
};

}  // namespace cc::service

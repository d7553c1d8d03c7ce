// Thread pools for blocking work: SQL, parsing, password hashing.
//
// One pool for each type of work: slow searches do not delay logins and publishes, and the number of concurrent tasks
// with much memory is limited.
#pragma once

#include <algorithm>
#include <array>
#include <cstddef>
#include <thread>

#include <boost/asio/thread_pool.hpp>

namespace cc::service {

enum class Work : unsigned char {
  query,          // SQL queries that use an index
  scan,           // SQL queries that may scan whole tables; exports
  parse,          // parsing and comparing documents: up to 100 MiB of memory each
  password,       // hashing passwords: 19 MiB and some tens of milliseconds each
  archive_query,  // queries to PostgreSQL, which may be slow
  sso,            // requests to the single sign-on provider, which may be slow
  outgoing,       // requests to servers whose addresses users have configured, which may be slow
};
inline constexpr std::size_t kKindsOfWork = 7;

class Workers {
 public:
  // Threads that run SQL queries: each needs a connection.
  static constexpr std::size_t kQueries = 4, kScans = 2, kArchiveQueries = 4;

  boost::asio::thread_pool& of(Work kind) { return threads_[static_cast<std::size_t>(kind)]; }
  boost::asio::thread_pool& for_responses() { return responses_; }  // service/response_work.h
  void join();                                                      // waits until all tasks are done

 private:
  // The other half of the cores stays free for the I/O threads.
  boost::asio::thread_pool responses_{std::max<std::size_t>(std::thread::hardware_concurrency() / 2, 1)};
  std::array<boost::asio::thread_pool, kKindsOfWork> threads_{
      boost::asio::thread_pool{kQueries}, boost::asio::thread_pool{kScans},          boost::asio::thread_pool{2},
      boost::asio::thread_pool{2},        boost::asio::thread_pool{kArchiveQueries}, boost::asio::thread_pool{2},
      boost::asio::thread_pool{2}};
};

}  // namespace cc::service

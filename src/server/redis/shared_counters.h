// Counts and notices that all nodes share through Redis: how often something happened on all nodes, and notices for
// all nodes. Calls do not block: their data is kept in memory, and a thread exchanges it five times a second. Without
// Redis each node only knows its own counts. Counts from that time are not sent later; notices are.
#pragma once

#include <chrono>
#include <cstdint>
#include <functional>
#include <map>
#include <mutex>
#include <optional>
#include <set>
#include <stop_token>
#include <string>
#include <thread>
#include <vector>

#include "base/clock.h"
#include "server/redis/keys.h"
#include "server/redis/primary.h"

namespace cc::redis {

// An entry of a list of notices, valid until `until`.
struct Notice {
  std::string list, about;
  Wall until;
};

class SharedCounters {
 public:
  // `keep`: the longest time for which a notice of the list can be valid.
  struct List {
    std::string name;
    std::chrono::milliseconds keep;
  };
  // All functions are called on the thread of the exchange.
  struct Listener {
    std::function<void()> before;              // each exchange: for callers that collect counts elsewhere
    std::function<void(const Notice&)> heard;  // from any node, including this one; usually once
  };

  SharedCounters(Servers servers, Keys keys, std::vector<List> lists, Listener listener, const Clock& clock);
  ~SharedCounters();  // stops soon, and joins the thread

  // Adds `times` to a counter. The counter restarts if nothing was added for `keep`, or, with `from_first`, when it
  // is that old. `on_total` is called with the new total of all nodes. Thread-safe; does not block.
  void count(const std::string& what, std::uint64_t times, std::chrono::milliseconds keep, bool from_first,
             std::function<void(std::uint64_t total)> on_total);
  // Resets the counter at the next exchange. Counts of other nodes since this call may be lost.
  void forget(const std::string& what);
  void announce(Notice notice);

 private:
  struct Counting {
    std::string what;
    std::uint64_t times = 0;  // 0 resets the counter
    std::chrono::milliseconds keep{};
    bool from_first = false;
    std::function<void(std::uint64_t)> on_total;
  };

  void run(const std::stop_token& stop);
  Result<> exchange(const std::stop_token& stop);
  void add(Redis& redis, const Counting& counting) const;
  void add(Redis& redis, const Notice& notice) const;
  void hear(const List& list, const Reply& members);

  Servers servers_;
  Keys keys_;
  std::vector<List> lists_;
  Listener listener_;
  const Clock& clock_;

  std::mutex mutex_;
  std::vector<Counting> counted_;  // guarded by mutex_
  std::vector<Notice> announced_;  // guarded by mutex_

  // Used only by the thread.
  std::optional<Redis> redis_;
  std::string error_;
  struct Heard {
    std::string from = "-inf";      // the time of the first announcement to read
    std::set<std::string> members;  // members at the last exchange
  };
  std::map<std::string, Heard> heard_;
  std::jthread thread_;
};

}  // namespace cc::redis

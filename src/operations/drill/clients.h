// The clients of a drill. Through the entry points, one reads ten times a second, one publishes once a second, and one
// watches.
#pragma once

#include <cstdint>
#include <deque>
#include <memory>
#include <mutex>
#include <string>
#include <thread>
#include <vector>

#include "base/clock.h"
#include "base/result.h"
#include "operations/drill/entry_points.h"
#include "operations/drill/errors.h"
#include "operations/drill/traffic.h"
#include "operations/drill/verdict.h"

namespace cc::drill {

struct ClientAccess {
  std::vector<std::string> entry_points;  // URLs
  std::string ca_file, jwt_secret;
  std::string password;     // of the administrator
  std::string token = {};   // of an administrator, instead of the password
  bool only_probes = true;  // false: a real config, where users do not mind
};

// The clients run on their own threads until this is destroyed. The calls block, and must come from one thread.
class Clients {
 public:
  // Returns when the first change is acknowledged. `moves_leader`: make_leader() will be called, which needs a login.
  // `clock` must outlive the clients.
  static Result<std::unique_ptr<Clients>> start(const ClientAccess& access, bool moves_leader, const Clock& clock);

  // What the clients have noticed since the last call.
  ClientFigures take_figures();

  // From now on, check_delivery() is about the first change that begins after this call and succeeds.
  void mark();
  // An error with the reason unless the watcher has that change, and the archive and the edge copy if asked for.
  Result<> check_delivery(bool archive, bool edge_copy);
  // An error unless a node responds through each entry point.
  Result<> check_entry_points();

  Result<> make_leader(std::uint64_t node);

 private:
  struct Acknowledged {
    std::uint64_t number;
    Mono at;
  };

  Clients(const ClientAccess& access, EntryPoints own, const Clock& clock);
  std::chrono::milliseconds since(Mono time) const;
  void count(Requests& requests, Mono began, bool good) const;
  Result<> publish(EntryPoints& through);
  void publish_and_pause(EntryPoints& through, const std::stop_token& stop);
  void read_and_pause(EntryPoints& through, const std::stop_token& stop);
  void watch(EntryPoints& through, const std::stop_token& stop);

  const Clock& clock_;
  const std::unique_ptr<Traffic> traffic_;
  const http::ClientRequest status_request_;
  EntryPoints own_;             // for the thread of the caller
  std::uint64_t revision_ = 0;  // likewise: of a node after the marked change; 0: not asked yet

  std::mutex mutex_;  // guards the members below, except the threads
  ClientFigures figures_;
  std::uint64_t sent_ = 0, watched_ = 0, mark_ = 0;  // numbers of changes
  std::uint64_t marked_ = 0, marked_revision_ = 0;   // the first acknowledged change after mark_; 0: none yet
  std::deque<Acknowledged> unwatched_;
  ErrorValue publish_error_ = errors::DrillNoResponse{};
  std::vector<std::jthread> threads_;  // last, so that they end first
};

}  // namespace cc::drill

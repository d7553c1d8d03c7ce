// Connections that are not authenticated yet. Network thread only.
//
// Their number is limited. A new one replaces the oldest of the address with the most connections, so that one address
// cannot block the others.
#pragma once

#include <list>
#include <map>
#include <string>
#include <string_view>

#include "base/clock.h"
#include "store/consensus/transport/node_socket.h"

namespace cc::consensus {

class UnauthenticatedConnections {
 public:
  static constexpr std::size_t kMaxConnections = 64;

  // Counts a connection against the limit for as long as this object lives. Creating one may close another connection.
  class Slot {
   public:
    Slot(UnauthenticatedConnections& owner, NodeSocket& node_socket, std::string address);
    ~Slot();
    Slot(const Slot&) = delete;
    Slot& operator=(const Slot&) = delete;

   private:
    friend class UnauthenticatedConnections;
    UnauthenticatedConnections& owner_;
    NodeSocket& node_socket_;
    const std::string address_;
    std::list<Slot*>::iterator position_;
  };

  // Logs a warning, at most once a minute for each address.
  void log_rate_limited_warning(const std::string& address, std::string_view reason, SteadyTime now);

 private:
  void evict_oldest();

  std::list<Slot*> slots_;
  std::map<std::string, SteadyTime> warned_at_;
};

}  // namespace cc::consensus

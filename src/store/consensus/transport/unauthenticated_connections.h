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
  static constexpr std::size_t kMax = 64;

  // The place of one connection, until this is destroyed.
  class Place {
   public:
    Place(UnauthenticatedConnections& all, NodeSocket& node_socket, std::string address);
    ~Place();
    Place(const Place&) = delete;
    Place& operator=(const Place&) = delete;

   private:
    friend class UnauthenticatedConnections;
    UnauthenticatedConnections& all_;
    NodeSocket& node_socket_;
    const std::string address_;
    std::list<Place*>::iterator place_;
  };

  // Logs a warning, at most once a minute for each address.
  void warn(const std::string& address, std::string_view why, Mono now);

 private:
  void make_room();

  std::list<Place*> places_;
  std::map<std::string, Mono> warned_;
};

}  // namespace cc::consensus

// The IP addresses at which this node has last reached the nodes that have host names. Network thread only.
//
// They are stored, because after a restart DNS may still give an old address for a node that has just moved.
#pragma once

#include <chrono>
#include <map>
#include <optional>
#include <string>

#include <boost/asio/ip/address.hpp>

#include "base/system/file.h"
#include "store/consensus/log.h"

namespace cc::consensus {

class PeerAddressCache {
 public:
  // An older file is ignored. DNS has the addresses by then, and a copy of the data directory must not find the nodes
  // of the original.
  static constexpr std::chrono::minutes kMaxFileAge{5};

  // `file` empty: nothing is stored. A file that cannot be read or written is no error: DNS still works.
  explicit PeerAddressCache(Path file);

  std::optional<boost::asio::ip::address> find(const Peer& peer) const;
  void update(const Peer& peer, const boost::asio::ip::address& ip);

 private:
  struct CacheEntry {
    std::string address;  // Peer::address
    boost::asio::ip::address ip;
  };
  void load();
  void save() const;

  const Path file_;
  std::map<std::string, CacheEntry> entries_;  // by node id
};

}  // namespace cc::consensus

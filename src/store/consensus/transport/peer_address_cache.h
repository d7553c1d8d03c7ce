// Caches the IP address at which each peer with a host name was last reached. Network thread only.
//
// The cache is persisted because, after a restart, DNS may still return the old address of a peer that has just moved.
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

  // Loads `file`. If the path is empty, nothing is persisted. I/O errors are ignored, because DNS still works.
  explicit PeerAddressCache(Path file);

  // Returns nullopt if the peer is unknown, or its Peer::address has changed.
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

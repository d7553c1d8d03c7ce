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

class KnownAddresses {
 public:
  // An older file is ignored. DNS has the addresses by then, and a copy of the data folder must not find the nodes of
  // the original.
  static constexpr std::chrono::minutes kFileLifetime{5};

  // `file` empty: nothing is stored. A file that cannot be read or written is no error: DNS still works.
  explicit KnownAddresses(Path file);

  std::optional<boost::asio::ip::address> of(const Peer& peer) const;
  void reached(const Peer& peer, const boost::asio::ip::address& at);

 private:
  struct Known {
    std::string address;  // Peer::address
    boost::asio::ip::address at;
  };
  void load();
  void store() const;

  const Path file_;
  std::map<std::string, Known> known_;  // by node id
};

}  // namespace cc::consensus

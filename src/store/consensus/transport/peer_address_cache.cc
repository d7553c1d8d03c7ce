#include "store/consensus/transport/peer_address_cache.h"

#include <system_error>

#include <fstream>
#include <utility>

#include "base/text/text.h"

namespace cc::consensus {

PeerAddressCache::PeerAddressCache(Path file) : file_(std::move(file)) {
  if (!file_.empty()) load();
}

std::optional<boost::asio::ip::address> PeerAddressCache::find(const Peer& peer) const {
  const auto found = entries_.find(peer.id.text());
  if (found == entries_.end() || found->second.address != peer.address) return std::nullopt;
  return found->second.ip;
}

void PeerAddressCache::update(const Peer& peer, const boost::asio::ip::address& ip) {
  if (find(peer) == ip || peer.address.contains('\n')) return;
  entries_[peer.id.text()] = {.address = peer.address, .ip = ip};
  if (!file_.empty()) save();
}

void PeerAddressCache::load() {
  std::error_code missing;
  const auto written = std::filesystem::last_write_time(file_, missing);
  if (missing || std::chrono::abs(std::filesystem::file_time_type::clock::now() - written) > kMaxFileAge) return;
  const std::string content = read_file(file_).value_or("");
  for (const std::string_view line : split(content, '\n')) {
    const auto fields = split(line, ' ');
    if (fields.size() != 3) continue;
    boost::system::error_code invalid;
    const auto ip = boost::asio::ip::make_address(fields[1], invalid);
    if (!invalid) entries_[std::string(fields[0])] = {.address = std::string(fields[2]), .ip = ip};
  }
}

// Not synced, because heartbeats would wait for the disk. An incomplete line matches no peer.
void PeerAddressCache::save() const {
  std::ofstream out(file_, std::ios::trunc);
  for (const auto& [node, entry] : entries_)
    out << node << ' ' << entry.ip.to_string() << ' ' << entry.address << '\n';
}

}  // namespace cc::consensus

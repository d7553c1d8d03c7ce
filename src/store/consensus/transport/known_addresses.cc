#include "store/consensus/transport/known_addresses.h"

#include <system_error>

#include <fstream>
#include <utility>

#include "base/text/text.h"

namespace cc::consensus {

KnownAddresses::KnownAddresses(Path file) : file_(std::move(file)) {
  if (!file_.empty()) load();
}

std::optional<boost::asio::ip::address> KnownAddresses::of(const Peer& peer) const {
  const auto found = known_.find(peer.id.text());
  if (found == known_.end() || found->second.address != peer.address) return std::nullopt;
  return found->second.at;
}

void KnownAddresses::reached(const Peer& peer, const boost::asio::ip::address& at) {
  if (of(peer) == at || peer.address.contains('\n')) return;
  known_[peer.id.text()] = {.address = peer.address, .at = at};
  if (!file_.empty()) store();
}

void KnownAddresses::load() {
  std::error_code missing;
  const auto written = std::filesystem::last_write_time(file_, missing);
  if (missing || std::chrono::abs(std::filesystem::file_time_type::clock::now() - written) > kFileLifetime) return;
  const std::string content = read_file(file_).value_or("");
  for (const std::string_view line : split(content, '\n')) {
    const auto words = split(line, ' ');
    if (words.size() != 3) continue;
    boost::system::error_code invalid;
    const auto at = boost::asio::ip::make_address(words[1], invalid);
    if (!invalid) known_[std::string(words[0])] = {.address = std::string(words[2]), .at = at};
  }
}

// Not synced, because heartbeats would wait for the disk. An incomplete line matches no peer.
void KnownAddresses::store() const {
  std::ofstream out(file_, std::ios::trunc);
  for (const auto& [node, known] : known_)
    out << node << ' ' << known.at.to_string() << ' ' << known.address << '\n';
}

}  // namespace cc::consensus

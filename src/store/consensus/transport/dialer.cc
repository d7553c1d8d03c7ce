#include "store/consensus/transport/dialer.h"

#include <algorithm>
#include <utility>

#include <boost/asio/redirect_error.hpp>

#include "base/system/host_port.h"
#include "base/text/text.h"
#include "store/consensus/transport/errors.h"

namespace cc::consensus {
namespace {

using asio::ip::tcp;
using boost::system::error_code;
using Channel = Result<std::unique_ptr<SecureChannel>>;

// A node answers immediately, except when it checks whether another process uses the same node id.
constexpr std::chrono::seconds kHandshake{2};

}  // namespace

Phrase phrase_of(const Peer& peer) {
  return errors::PeerAtAddress{.node = peer.id.text(), .address = printable(peer.address, 200)};
}

void DialTarget::cancel_dial() {
  if (looking_up) looking_up->cancel();
  if (node_socket != nullptr) node_socket->close();
}

Dialer::Dialer(asio::io_context& io, NodeSockets& node_sockets, const TlsContextPtr& tls, std::string secret,
               std::chrono::milliseconds timeout)
    : io_(io), node_sockets_(node_sockets), tls_(tls), secret_(std::move(secret)), timeout_(timeout) {}

// The last known addresses are tried before the name is resolved again: that may take long, and cannot be interrupted.
Task<Result<tcp::endpoint>> Dialer::look_up(DialTarget& whom) {
  CO_TRY(const HostAndPort at, parse_host_and_port(whom.peer.address));
  error_code error;
  if (const auto address = asio::ip::make_address(at.host, error); !error) co_return tcp::endpoint(address, at.port);
  if (const auto address = std::exchange(whom.instead, std::nullopt)) co_return tcp::endpoint(*address, at.port);
  if (whom.next < whom.endpoints.size()) co_return whom.endpoints[whom.next++];
  whom.looking_up = std::make_shared<tcp::resolver>(io_);
  asio::steady_timer limit(io_, timeout_);
  limit.async_wait([resolver = whom.looking_up](const error_code& stopped) {
    if (!stopped) resolver->cancel();
  });
  const auto found = co_await whom.looking_up->async_resolve(at.host, std::to_string(at.port),
                                                             asio::redirect_error(asio::use_awaitable, error));
  whom.looking_up.reset();
  if (!error && !found.empty()) whom.endpoints.assign(found.begin(), found.end());
  if (whom.endpoints.empty()) co_return fail(errors::PeerNameNotResolved{.cause = error.message()});
  whom.next = 1;
  co_return whom.endpoints.front();
}

Task<Channel> Dialer::try_to(DialTarget& whom, Purpose purpose, Hello self) {
  CO_TRY(const tcp::endpoint to, co_await look_up(whom));
  auto node_socket = std::make_unique<NodeSocket>(io_, node_sockets_, tls_);
  whom.node_socket = node_socket.get();
  node_socket->limit(Mono::clock::now() + timeout_);
  CO_TRYV(co_await node_socket->connect(to));
  whom.in_handshake = true;
  node_socket->set_tcp_timeout(purpose == Purpose::file ? 4 * timeout_ : timeout_);
  node_socket->limit(Mono::clock::now() + kHandshake + 2 * timeout_);
  auto channel = co_await SecureChannel::dial(std::move(node_socket), secret_, purpose, std::move(self));
  if (channel) {
    (*channel)->node_socket().limit(std::nullopt);
    whom.next -= std::min<std::size_t>(whom.next, 1);  // the next attempt begins with this address
  }
  co_return channel;
}

Task<Channel> Dialer::dial(DialTarget& whom, Purpose purpose, Hello self) {
  auto channel = co_await try_to(whom, purpose, std::move(self));
  whom.node_socket = nullptr;
  whom.in_handshake = false;
  if (!channel) co_return fail(std::move(channel).error().with_context(phrase_of(whom.peer)));
  co_return channel;
}

}  // namespace cc::consensus

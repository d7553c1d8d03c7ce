#include "store/consensus/transport/dialer.h"

#include <algorithm>
#include <thread>
#include <utility>

#include <boost/asio/redirect_error.hpp>

#include "base/system/host_port.h"
#include "base/system/thread_name.h"
#include "base/text/text.h"
#include "store/consensus/transport/errors.h"

namespace cc::consensus {
namespace {

using asio::ip::tcp;
using boost::system::error_code;

// A node responds immediately, except when it checks whether another process uses the same node ID.
constexpr std::chrono::seconds kHandshakeTimeout{2};
constexpr std::chrono::milliseconds kLookupCheckInterval{5};

std::optional<asio::ip::address> parse_ip_address(const std::string& host) {
  error_code parse_error;
  const auto address = asio::ip::make_address(host, parse_error);
  return parse_error ? std::nullopt : std::optional(address);
}

Result<IpAddresses> resolve_blocking(const std::string& host) {
  asio::io_context unused;
  error_code error;
  const auto found = tcp::resolver(unused).resolve(host, "0", error);
  if (error || found.empty()) return fail(errors::PeerNameNotResolved{.cause = error.message()});
  IpAddresses addresses;
  for (const auto& entry : found)
    addresses.push_back(entry.endpoint().address());
  return addresses;
}

// A lookup cannot be interrupted, and takes many seconds if DNS does not respond. On a thread of its own it delays
// neither other lookups nor the end of the process.
std::future<Result<IpAddresses>> start_lookup(std::string host) {
  std::packaged_task<Result<IpAddresses>()> task([host = std::move(host)] {
    set_thread_name("cc-dns");
    return resolve_blocking(host);
  });
  auto result = task.get_future();
  std::thread(std::move(task)).detach();
  return result;
}

}  // namespace

bool has_host_name(const Peer& peer) {
  const auto endpoint = parse_host_and_port(peer.address);
  return endpoint && !parse_ip_address(endpoint->host);
}

std::string_view headless_service_name(std::string_view host) {
  const auto labels = split(host, '.');
  if (labels.size() != 2 && (labels.size() < 4 || labels[3] != "svc")) return {};
  const std::size_t dash = labels[0].rfind('-');
  if (dash == std::string_view::npos || !parse_uint(labels[0].substr(dash + 1), "ordinal")) return {};
  return host.substr(labels[0].size() + 1);
}

LocalizedMessage describe_peer(const Peer& peer) {
  return errors::PeerAtAddress{.node = peer.id.text(), .address = escape_unprintable(peer.address, 200)};
}

void DialTarget::cancel_dial() {
  interrupted = true;
  if (node_socket != nullptr) node_socket->close();
}

// One call of dial().
struct Dialer::Attempt {
  DialTarget& target;
  ConnectionPurpose purpose;
  Hello hello;
  std::uint16_t port = 0;
  std::map<asio::ip::address, DialResult> outcomes{};
};

Dialer::Dialer(asio::io_context& io, NodeSocketRegistry& node_sockets, const TlsContextPtr& tls, std::string secret,
               std::chrono::milliseconds timeout)
    : io_(io), node_sockets_(node_sockets), tls_(tls), secret_(std::move(secret)), timeout_(timeout) {}

Task<Dialer::DialResult> Dialer::dial(DialTarget& target, ConnectionPurpose purpose, Hello hello) {
  target.interrupted = false;
  const auto endpoint = parse_host_and_port(target.peer.address);
  if (!endpoint) co_return fail(Error(endpoint.error()).with_context(describe_peer(target.peer)));
  Attempt attempt{.target = target, .purpose = purpose, .hello = std::move(hello), .port = endpoint->port};
  const auto address = parse_ip_address(endpoint->host);
  Task<DialResult> dialing = address ? try_address(attempt, *address) : dial_by_name(attempt, endpoint->host);
  DialResult channel = co_await std::move(dialing);
  if (!channel) co_return fail(std::move(channel).error().with_context(describe_peer(target.peer)));
  co_return channel;
}

// Any machine can be at a guessed address, so a failure there says nothing about the node.
Task<Dialer::DialResult> Dialer::dial_by_name(Attempt& attempt, std::string host) {
  DialTarget& target = attempt.target;
  const auto outcome_at = [&](const asio::ip::address& address) { return std::move(attempt.outcomes.at(address)); };
  if (co_await try_addresses(attempt, target.candidate_ips)) co_return outcome_at(target.current_ip);
  const auto resolved = co_await resolve(target, host);
  if (co_await try_addresses(attempt, resolved.value_or(IpAddresses{}))) co_return outcome_at(target.current_ip);
  if (const std::string service(headless_service_name(host)); target.try_headless_service && !service.empty()) {
    const auto pods = co_await resolve(target, service);
    if (co_await try_addresses(attempt, pods.value_or(IpAddresses{}))) co_return outcome_at(target.current_ip);
  }
  if (!resolved) co_return fail(resolved.error());
  if (target.interrupted) co_return fail(errors::PeerConnectionClosedHere{});
  const auto responsive = std::ranges::find_if(*resolved, [&](const asio::ip::address& address) {
    const DialResult& outcome = attempt.outcomes.at(address);
    return outcome || (outcome.error().code != Code::unavailable && outcome.error().code != Code::timeout);
  });
  DialResult outcome = outcome_at(responsive != resolved->end() ? *responsive : resolved->front());
  // Pods reuse the addresses of earlier pods. Do not report that as a rejection, which would make the caller back off.
  if (outcome && (*outcome)->peer_hello().node_info.node_id != target.peer.id && !headless_service_name(host).empty())
    co_return fail(errors::PeerNameHasOldAddress{.found = (*outcome)->peer_hello().node_info.node_id.text()});
  co_return outcome;
}

// True as soon as the node accepts a connection.
Task<bool> Dialer::try_addresses(Attempt& attempt, IpAddresses addresses) {
  for (const asio::ip::address& address : addresses) {
    if (attempt.target.interrupted) break;
    if (attempt.outcomes.contains(address)) continue;
    DialResult channel = co_await try_address(attempt, address);
    const bool accepts = channel && !(*channel)->peer_hello().rejection &&
                         (*channel)->peer_hello().node_info.node_id == attempt.target.peer.id;
    attempt.outcomes.emplace(address, std::move(channel));
    if (accepts) co_return true;
  }
  co_return false;
}

Task<Dialer::DialResult> Dialer::try_address(Attempt& attempt, asio::ip::address address) {
  DialTarget& target = attempt.target;
  auto node_socket = std::make_unique<NodeSocket>(io_, node_sockets_, tls_);
  target.current_ip = address;
  target.node_socket = node_socket.get();
  node_socket->set_deadline(SteadyTime::clock::now() + timeout_);
  if (auto connected = co_await node_socket->connect({address, attempt.port}); !connected) {
    target.node_socket = nullptr;
    co_return fail(std::move(connected).error());
  }
  target.in_handshake = true;
  node_socket->set_tcp_ack_timeout(attempt.purpose == ConnectionPurpose::file_transfer ? 4 * timeout_ : timeout_);
  node_socket->set_deadline(SteadyTime::clock::now() + kHandshakeTimeout + 2 * timeout_);
  auto channel = co_await SecureChannel::dial(std::move(node_socket), secret_, attempt.purpose, attempt.hello);
  target.node_socket = nullptr;
  target.in_handshake = false;
  if (channel) (*channel)->node_socket().set_deadline(std::nullopt);
  co_return channel;
}

// Waits for the timeout at most. The next call continues an unfinished lookup.
Task<Result<IpAddresses>> Dialer::resolve(DialTarget& target, std::string host) {
  const SteadyTime deadline = SteadyTime::clock::now() + timeout_;
  asio::steady_timer timer(io_);
  while (!target.interrupted && SteadyTime::clock::now() < deadline) {
    auto& lookup = target.dns_lookups_by_host[host];
    if (!lookup.valid()) lookup = start_lookup(host);
    timer.expires_after(kLookupCheckInterval);
    error_code ignored;
    co_await timer.async_wait(asio::redirect_error(asio::use_awaitable, ignored));
    if (lookup.wait_for(std::chrono::seconds(0)) == std::future_status::ready) co_return lookup.get();
  }
  co_return fail(errors::PeerNameLookupUnanswered{});
}

}  // namespace cc::consensus

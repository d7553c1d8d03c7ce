#include "store/consensus/transport/dialer.h"

#include <algorithm>
#include <thread>
#include <utility>

#include <boost/asio/redirect_error.hpp>

#include "base/system/host_port.h"
#include "base/text/text.h"
#include "store/consensus/transport/errors.h"

namespace cc::consensus {
namespace {

using asio::ip::tcp;
using boost::system::error_code;

// A node answers immediately, except when it checks whether another process uses the same node id.
constexpr std::chrono::seconds kHandshake{2};
constexpr std::chrono::milliseconds kLookupCheckInterval{5};

std::optional<asio::ip::address> ip_address_in(const std::string& host) {
  error_code is_name;
  const auto address = asio::ip::make_address(host, is_name);
  return is_name ? std::nullopt : std::optional(address);
}

Result<IpAddresses> resolve_blocking(const std::string& host) {
  asio::io_context unused;
  error_code error;
  const auto found = tcp::resolver(unused).resolve(host, "0", error);
  if (error || found.empty()) return fail(errors::PeerNameNotResolved{.cause = error.message()});
  IpAddresses all;
  for (const auto& each : found)
    all.push_back(each.endpoint().address());
  return all;
}

// A lookup cannot be interrupted, and takes many seconds if DNS does not respond. On a thread of its own it delays
// neither other lookups nor the end of the process.
std::future<Result<IpAddresses>> begin_lookup(std::string host) {
  std::packaged_task<Result<IpAddresses>()> task([host = std::move(host)] { return resolve_blocking(host); });
  auto result = task.get_future();
  std::thread(std::move(task)).detach();
  return result;
}

}  // namespace

bool has_host_name(const Peer& peer) {
  const auto at = parse_host_and_port(peer.address);
  return at && !ip_address_in(at->host);
}

std::string_view service_of_pod(std::string_view host) {
  const auto labels = split(host, '.');
  if (labels.size() != 2 && (labels.size() < 4 || labels[3] != "svc")) return {};
  const std::size_t dash = labels[0].rfind('-');
  if (dash == std::string_view::npos || !parse_uint(labels[0].substr(dash + 1), "ordinal")) return {};
  return host.substr(labels[0].size() + 1);
}

Phrase phrase_of(const Peer& peer) {
  return errors::PeerAtAddress{.node = peer.id.text(), .address = printable(peer.address, 200)};
}

void DialTarget::cancel_dial() {
  interrupted = true;
  if (node_socket != nullptr) node_socket->close();
}

// One call of dial().
struct Dialer::Attempt {
  DialTarget& whom;
  Purpose purpose;
  Hello self;
  std::uint16_t port = 0;
  std::map<asio::ip::address, Channel> outcomes{};
};

Dialer::Dialer(asio::io_context& io, NodeSockets& node_sockets, const TlsContextPtr& tls, std::string secret,
               std::chrono::milliseconds timeout)
    : io_(io), node_sockets_(node_sockets), tls_(tls), secret_(std::move(secret)), timeout_(timeout) {}

Task<Dialer::Channel> Dialer::dial(DialTarget& whom, Purpose purpose, Hello self) {
  whom.interrupted = false;
  const auto at = parse_host_and_port(whom.peer.address);
  if (!at) co_return fail(Error(at.error()).with_context(phrase_of(whom.peer)));
  Attempt attempt{.whom = whom, .purpose = purpose, .self = std::move(self), .port = at->port};
  const auto address = ip_address_in(at->host);
  Task<Channel> dialing = address ? try_address(attempt, *address) : dial_by_name(attempt, at->host);
  Channel channel = co_await std::move(dialing);
  if (!channel) co_return fail(std::move(channel).error().with_context(phrase_of(whom.peer)));
  co_return channel;
}

// Any machine can be at a guessed address, so a failure there says nothing about the node.
Task<Dialer::Channel> Dialer::dial_by_name(Attempt& attempt, std::string host) {
  DialTarget& whom = attempt.whom;
  const auto outcome_at = [&](const asio::ip::address& address) { return std::move(attempt.outcomes.at(address)); };
  if (co_await try_each(attempt, whom.guesses)) co_return outcome_at(whom.tried);
  const auto named = co_await look_up(whom, host);
  if (co_await try_each(attempt, named.value_or(IpAddresses{}))) co_return outcome_at(whom.tried);
  if (const std::string service(service_of_pod(host)); whom.searches_service && !service.empty()) {
    const auto pods = co_await look_up(whom, service);
    if (co_await try_each(attempt, pods.value_or(IpAddresses{}))) co_return outcome_at(whom.tried);
  }
  if (!named) co_return fail(named.error());
  if (whom.interrupted) co_return fail(errors::PeerConnectionClosedHere{});
  const auto answered = std::ranges::find_if(*named, [&](const asio::ip::address& address) {
    const Channel& outcome = attempt.outcomes.at(address);
    return outcome || (outcome.error().code != Code::unavailable && outcome.error().code != Code::timeout);
  });
  Channel outcome = outcome_at(answered != named->end() ? *answered : named->front());
  // Pods get the addresses of earlier pods. That is no refusal, after which the caller would pause.
  if (outcome && (*outcome)->other().info.node != whom.peer.id && !service_of_pod(host).empty())
    co_return fail(errors::PeerNameHasOldAddress{.found = (*outcome)->other().info.node.text()});
  co_return outcome;
}

// True as soon as the node accepts a connection.
Task<bool> Dialer::try_each(Attempt& attempt, IpAddresses addresses) {
  for (const asio::ip::address& address : addresses) {
    if (attempt.whom.interrupted) break;
    if (attempt.outcomes.contains(address)) continue;
    Channel channel = co_await try_address(attempt, address);
    const bool accepts =
        channel && !(*channel)->other().refusal && (*channel)->other().info.node == attempt.whom.peer.id;
    attempt.outcomes.emplace(address, std::move(channel));
    if (accepts) co_return true;
  }
  co_return false;
}

Task<Dialer::Channel> Dialer::try_address(Attempt& attempt, asio::ip::address address) {
  DialTarget& whom = attempt.whom;
  auto node_socket = std::make_unique<NodeSocket>(io_, node_sockets_, tls_);
  whom.tried = address;
  whom.node_socket = node_socket.get();
  node_socket->limit(Mono::clock::now() + timeout_);
  if (auto connected = co_await node_socket->connect({address, attempt.port}); !connected) {
    whom.node_socket = nullptr;
    co_return fail(std::move(connected).error());
  }
  whom.in_handshake = true;
  node_socket->set_tcp_timeout(attempt.purpose == Purpose::file ? 4 * timeout_ : timeout_);
  node_socket->limit(Mono::clock::now() + kHandshake + 2 * timeout_);
  auto channel = co_await SecureChannel::dial(std::move(node_socket), secret_, attempt.purpose, attempt.self);
  whom.node_socket = nullptr;
  whom.in_handshake = false;
  if (channel) (*channel)->node_socket().limit(std::nullopt);
  co_return channel;
}

// Waits for the timeout at most. The next call continues an unfinished lookup.
Task<Result<IpAddresses>> Dialer::look_up(DialTarget& whom, std::string host) {
  const Mono until = Mono::clock::now() + timeout_;
  asio::steady_timer pause(io_);
  while (!whom.interrupted && Mono::clock::now() < until) {
    auto& lookup = whom.lookups[host];
    if (!lookup.valid()) lookup = begin_lookup(host);
    pause.expires_after(kLookupCheckInterval);
    error_code ignored;
    co_await pause.async_wait(asio::redirect_error(asio::use_awaitable, ignored));
    if (lookup.wait_for(std::chrono::seconds(0)) == std::future_status::ready) co_return lookup.get();
  }
  co_return fail(errors::PeerNameLookupUnanswered{});
}

}  // namespace cc::consensus

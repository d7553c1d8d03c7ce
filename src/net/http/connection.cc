#include "net/http/connection.h"

#include <algorithm>
#include <utility>

#include <boost/asio/redirect_error.hpp>

#include "net/http/connection_manager.h"
#include "net/http/errors.h"
#include "net/http/logger.h"
#include "net/http/proxy/proxy_hints.h"
#include "net/http/proxy/proxy_protocol.h"
#include "net/http/proxy/proxy_protocol_reader.h"

namespace cc::http {
namespace {

constexpr std::chrono::seconds kLingerTimeout{2};
// After this many responses without waiting, a connection yields to the others.
constexpr unsigned kMaxConsecutiveResponses = 32;

}  // namespace

Connection::Connection(ConnectionManager& manager, Socket socket, std::string remote_address, bool health_probe_only)
    : owner_(manager),
      manager_(&manager),
      transport_(std::move(socket), manager.options().tls.get()),
      remote_address_(std::move(remote_address)),
      health_probe_only_(health_probe_only),
      from_trusted_proxy_(manager.is_trusted_proxy(remote_address_)) {}

void Connection::enter_phase(Phase phase) {
  enter_phase(phase, manager_->now());
}

// Reads the clock instead of using the time of the last sweep, which may be long ago when the thread was blocked.
void Connection::enter_phase(Phase phase, SteadyTime now) {
  phase_ = phase;
  expired_ = false;
  const ServerLimits& limits = manager_->limits();
  switch (phase) {
    case Phase::handshake:
    case Phase::header:
      deadline_ = now + limits.header_timeout;
      break;
    case Phase::idle:
      deadline_ = now + (health_probe_only_ ? limits.header_timeout : limits.idle_timeout);
      break;
    case Phase::body:
      deadline_ = now + limits.body_timeout;
      break;
    case Phase::sending:
      deadline_ = now + limits.write_timeout;
      break;
    case Phase::lingering:
      deadline_ = now + std::min<std::chrono::milliseconds>(kLingerTimeout, limits.write_timeout);
      break;
    case Phase::handling:
      seen_by_sweep_ = false;
      deadline_ = SteadyTime::max();
      break;
  }
}

// Waits until the socket is ready for awaited_io_. Sets error_.
Task<> Connection::wait_for_socket() {
  consecutive_responses_ = 0;
  return transport_.socket().async_wait(
      awaited_io_ == Transport::Status::want_write ? Socket::wait_write : Socket::wait_read,
      asio::redirect_error(asio::use_awaitable, error_));
}

void Connection::check_deadline(SteadyTime now) {
  if (!has_response_memory()) return abort();
  if (now < deadline_) return;
  expired_ = true;
  boost::system::error_code ignored;
  transport_.socket().cancel(ignored);
}

void Connection::close_when_idle() {
  if (phase_ != Phase::idle && phase_ != Phase::handshake) return;
  boost::system::error_code ignored;
  transport_.socket().cancel(ignored);
}

void Connection::abort() {
  aborted_ = true;
  transport_.close();
  cancel_signal_.emit(asio::cancellation_type::terminal);
}

void Connection::evict() {
  evicted_ = true;
  keep_alive_ = false;
  boost::system::error_code ignored;
  transport_.socket().cancel(ignored);
}

unsigned Connection::eviction_cost() const {
  if (evicted_) return kNeverEvictPriority;
  switch (phase_) {
    case Phase::idle:
    case Phase::handshake:
    case Phase::lingering:
      return 0;
    case Phase::header:
      return 1;
    case Phase::body:
      return 2;
    case Phase::sending:
      return 3;
    case Phase::handling:
      return kNeverEvictPriority;
  }
  return kNeverEvictPriority;
}

SteadyTime Connection::on_long_poll_started() {
  manager_->watch_for_disconnect(*this);
  const std::chrono::milliseconds max_wait = manager_->limits().max_long_poll_timeout;
  return started_at_ + std::min(max_wait, proxy_long_poll_timeout(*request_).value_or(max_wait));
}

bool Connection::detect_long_running_handler() {
  return phase_ == Phase::handling && std::exchange(seen_by_sweep_, true);
}

void Connection::move_to(ConnectionManager& manager, asio::io_context& context) {
  manager_ = &manager;
  transport_.rebind_to(context);
  if (!transport_.socket().is_open()) aborted_ = true;
  enter_phase(Phase::handling, {});
}

Task<> Connection::run() {
  if ((from_trusted_proxy_ || transport_.is_tls()) && !co_await receive_proxy_header()) co_return;
  if (transport_.is_tls() && !co_await run_handshake()) co_return;
  if (transport_.is_plain_http_denied()) {
    reject({400, errors::PortSpeaksHttps{}});
    send_rejection();
    if (!pending_response_) co_await linger();
    co_return;
  }
  co_await resume_after_move();
}

Task<> Connection::resume_after_move() {
  SteadyTime now = manager_->now();
  while ((keep_alive_ || request_) && !aborted_) {
    ReceiveResult received = ReceiveResult::complete;
    if (!request_) {
      offloaded_ = false;
      enter_phase(Phase::idle, now);
      received = start_receive();
    }
    while (received == ReceiveResult::need_more) {
      if (!reserve_header_memory()) {
        received = reject({503, errors::NoMemoryForRequests{}});
        break;
      }
      co_await wait_for_socket();
      if (phase_ == Phase::body && !error_ && !manager_->write_request_limiter().try_acquire())
        co_await manager_->write_request_limiter().acquire();
      received = error_ ? handle_wait_error() : receive();
    }
    if (received == ReceiveResult::closed) co_return;

    const bool was_offloaded = offloaded_;
    if (received == ReceiveResult::rejected) {
      send_rejection();
    } else if (const Handler* handler = route_request()) {
      if (handler_cost_ == HandlerCost::bounded_write && !offloaded_ &&
          !manager_->write_request_limiter().try_acquire()) {
        co_await manager_->write_request_limiter().acquire();
        if (aborted_) co_return;
      }
      try {
        Response response = co_await (*handler)(*request_);
        if (!was_offloaded && request_->is_deferred()) {
          offloaded_ = true;
          co_return;
        }
        if (needs_secret_response_filter(*request_, response)) {
          co_await manager_->options().secret_response_filter(*request_, response);
        } else if (manager_->options().compression_enabled && is_compressible(response)) {
          response.add_header("Vary", "Accept-Encoding");
          if (request_->preferred_encoding != ContentEncoding::identity)
            co_await manager_->compress_response(*request_, response);
        }
        respond(std::move(response));
      } catch (const std::exception& e) {
        respond_internal_error(e.what());
      }
    } else if (offloaded_ != was_offloaded) {
      co_return;
    }
    if (pending_response_) co_await finish_response();
    if (aborted_) co_return;
    now = complete_request();
    if (is_in_background()) co_return;
    // Otherwise a client that pipelines cheap requests could monopolise the thread.
    if (++consecutive_responses_ >= kMaxConsecutiveResponses) {
      consecutive_responses_ = 0;
      co_await asio::post(transport_.socket().get_executor(), asio::use_awaitable);
    }
  }
  if (!aborted_) co_await linger();
}

// Runs before anything else, also before TLS. Reads exactly the header from the socket.
Task<bool> Connection::receive_proxy_header() {
  if (manager_->is_stopping()) co_return false;
  enter_phase(transport_.is_tls() ? Phase::handshake : Phase::idle);
  awaited_io_ = Transport::Status::want_read;
  for (ProxyHeaderReader reader;;) {
    co_await wait_for_socket();
    if (error_) co_return false;
    const std::optional<ProxyHeader> header = reader.read(fd(), from_trusted_proxy_);
    if (reader.is_closed()) co_return false;
    if (!header) continue;
    if (header->status != ProxyHeader::ParseStatus::none && !from_trusted_proxy_) {
      // Without TLS the client also gets an error: reject_request_line().
      manager_->log_untrusted_proxy(remote_address_);
      co_return false;
    }
    if (header->status == ProxyHeader::ParseStatus::malformed) {
      kLog.warn("a proxy sent a malformed PROXY protocol header", {{"address", remote_address_}});
      co_return false;
    }
    if (header->status == ProxyHeader::ParseStatus::partial) continue;
    if (header->status == ProxyHeader::ParseStatus::none) {
      // The first bytes looked like such a header, but were not.
      if (!reader.consumed_input().empty() && transport_.is_tls()) co_return false;
      pending_input_ = reader.consumed_input();
    } else if (!header->client_ip.empty()) {
      remote_address_ = header->client_ip;
      has_proxy_header_ = true;
      from_trusted_proxy_ = manager_->is_trusted_proxy(remote_address_);
    }
    co_return true;
  }
}

Task<bool> Connection::run_handshake() {
  enter_phase(Phase::handshake);
  for (;;) {
    const auto progress = transport_.handshake();
    if (progress.status == Transport::Status::done) co_return true;
    if (progress.status == Transport::Status::closed) co_return false;
    awaited_io_ = progress.status;
    co_await wait_for_socket();
    if (error_) co_return false;
  }
}

// Reports the request to metrics and the log, and frees it. Returns the current time.
SteadyTime Connection::complete_request() {
  const SteadyTime now = manager_->now();
  if (const ResponseCallback& on_response = manager_->options().on_response)
    on_response(
        request_->route_pattern, request_->method, response_status_,
        request_->is_long_polling() ? std::nullopt : std::optional<std::chrono::nanoseconds>(now - started_at_));
  if (kLog.is_enabled(LogLevel::debug)) {
    kLog.debug("answered",
               {{"method", to_string(request_->method)},
                {"path", request_->path()},
                {"status", response_status_},
                {"request_id", request_->request_id},
                {"address", request_->remote_address.empty() ? remote_address_ : request_->remote_address}});
  }
  request_.reset();
  rejection_.reset();
  return now;
}

}  // namespace cc::http

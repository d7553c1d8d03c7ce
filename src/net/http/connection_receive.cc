// Receives and parses requests.

#include <sys/socket.h>

#include <algorithm>
#include <cerrno>
#include <utility>

#include "net/http/connection.h"
#include "net/http/connection_manager.h"
#include "net/http/errors.h"
#include "net/http/proxy/forwarded_headers.h"
#include "net/http/proxy/proxy_hints.h"
#include "net/http/proxy/proxy_protocol.h"

namespace cc::http {
namespace {

constexpr std::size_t kUnaccountedHeaderBytes = 4096;  // Larger headers count against the memory budget.
constexpr int kMaxReads = 4;                           // then other connections get their turn
constexpr std::string_view kContinue = "HTTP/1.1 100 Continue\r\n\r\n";

}  // namespace

// The start of a request. Does not read from the socket: usually there is nothing yet, and otherwise the wait ends
// immediately.
Connection::ReceiveResult Connection::start_receive() {
  const bool pending = pending_offset_ < pending_input_.size();
  if (manager_->is_stopping()) {
    // Requests that have fully arrived are still served.
    const ReceiveResult received = pending ? receive() : ReceiveResult::closed;
    return received == ReceiveResult::need_more ? ReceiveResult::closed : received;
  }
  if (pending || transport_.has_buffered_input()) return receive();
  awaited_io_ = Transport::Status::want_read;
  return ReceiveResult::need_more;
}

// Parses pending bytes first, then reads from the socket. Bytes are stored only when they are not a complete request:
// the start of one, or what follows it.
Connection::ReceiveResult Connection::receive() {
  if (pending_offset_ < pending_input_.size() && phase_ == Phase::idle) {
    std::size_t consumed = 0;
    const ReceiveResult received = parse(std::string_view(pending_input_).substr(pending_offset_), consumed);
    pending_offset_ += static_cast<std::uint32_t>(consumed);
    if (received != ReceiveResult::need_more) return received;
  }
  for (int reads = 0; reads < kMaxReads; ++reads) {
    auto& buffer = manager_->read_buffer();
    const auto progress = transport_.read(buffer.data(), buffer.size());
    if (progress.status == Transport::Status::closed) return ReceiveResult::closed;
    if (progress.status != Transport::Status::done) {
      awaited_io_ = progress.status;
      return ReceiveResult::need_more;
    }
    const std::string_view fresh(buffer.data(), progress.bytes_transferred);
    std::size_t consumed = 0;
    ReceiveResult received{};
    if (pending_offset_ == pending_input_.size()) {
      received = parse(fresh, consumed);
      pending_input_.assign(fresh.substr(consumed));
      pending_offset_ = 0;
    } else {
      pending_input_.erase(0, pending_offset_);
      pending_offset_ = 0;
      pending_input_ += fresh;
      received = parse(pending_input_, consumed);
      pending_offset_ = static_cast<std::uint32_t>(consumed);
    }
    if (received != ReceiveResult::need_more) return received;
    if (!transport_.is_tls() && progress.bytes_transferred < buffer.size()) {
      awaited_io_ = Transport::Status::want_read;
      return ReceiveResult::need_more;
    }
  }
  // Lets other connections run first. The socket does not become readable for data that TLS has buffered, but is
  // writable immediately.
  awaited_io_ = transport_.has_buffered_input() ? Transport::Status::want_write : Transport::Status::want_read;
  return ReceiveResult::need_more;
}

void Connection::release_buffer() {
  if (pending_offset_ < pending_input_.size()) return;
  std::string().swap(pending_input_);
  pending_offset_ = 0;
  pending_reservation_.release();
}

// Counts the memory of an incomplete header.
bool Connection::reserve_header_memory() {
  if (pending_input_.capacity() <= kUnaccountedHeaderBytes) return true;
  MemoryBudget& budget = manager_->resource_usage().request_memory;
  return pending_reservation_.try_grow_to(budget, pending_input_.capacity(), budget.max_bytes);
}

Connection::ReceiveResult Connection::parse(std::string_view input, std::size_t& consumed) {
  if (parser_) return parse_body(input, consumed);
  // RFC 9112 requires empty lines before a request to be ignored.
  if (phase_ == Phase::idle) {
    while (input.substr(consumed).starts_with("\r\n"))
      consumed += 2;
    if (consumed == input.size() || (input.size() - consumed == 1 && input[consumed] == '\r'))
      return ReceiveResult::need_more;
    header_scanner_ = {};
  }
  const std::string_view rest = input.substr(consumed);
  auto header = header_scanner_.find_header_end(rest, manager_->limits());
  if (!header) return reject_request_line(rest, std::move(header).error());
  if (*header == 0) {
    if (phase_ == Phase::idle) enter_phase(Phase::header);
    return ReceiveResult::need_more;
  }
  request_ = std::make_unique<Request>();
  request_->resource_usage = &manager_->resource_usage();
  RequestParser parser(*request_, manager_->limits());
  const bool parsed = parser.parse_header(rest.substr(0, *header));
  consumed += *header;
  is_http11_ = parser.is_http11();
  accepted_encodings_ = parser.accepted_encodings();
  if (!parsed) return reject_request_line(rest, *parser.rejection());
  if (request_->request_id.empty()) request_->request_id = manager_->next_request_id();
  request_->remote_address = remote_address_;
  request_->transport = &transport_;
  request_->long_poll_observer_ = this;
  request_->from_trusted_proxy = from_trusted_proxy_;
  request_->uses_proxy_protocol = has_proxy_header_;
  if (const ExternalUrl& url = owner_.options().external_url; !url.origin.empty()) {
    request_->configured_external_url = &url;
    strip_path_prefix(request_->target, url.path);
  }
  if (std::exchange(is_first_request_, false) && !from_trusted_proxy_ && !has_proxy_header_ &&
      has_forwarded_header(*request_))
    manager_->log_ignored_client_address(remote_address_);
  if (from_trusted_proxy_) {
    auto client = resolve_client_ip(remote_address_, *request_, manager_->options().is_trusted_proxy);
    if (!client) return reject(std::move(client).error());
    request_->remote_address = *std::move(client);
  }
  if (health_probe_only_) {
    request_->keep_alive = false;
    if (!manager_->is_health_probe_path(request_->path())) return reject({503, errors::ConnectionLimitReached{}});
  }
  if (parser.is_complete()) return ReceiveResult::complete;

  parser_ = std::make_unique<RequestParser>(std::move(parser));
  enter_phase(Phase::body);
  admitted_ = false;
  if (parser_->expects_continue() && consumed == input.size()) return send_continue();
  return parse_body(input, consumed);
}

// Reserves memory for the body as it grows. Rejects the request and returns false if the client may not send such a
// large body, or if the budget is exhausted.
bool Connection::reserve_body_memory() {
  const std::uint64_t size = request_->body.size();
  const std::size_t header = request_->header_bytes();
  const bool large = std::max(size, parser_->declared_body_size()) > Server::kMaxSmallBodyBytes;
  if (large && !admitted_) {
    if (const auto& admit = manager_->options().admit_large_body) {
      manager_->router().match(*request_);  // the error names the route
      if (const auto admitted = admit(*request_); !admitted) {
        reject({to_http_status(admitted.error().code), admitted.error()});
        return false;
      }
    }
    admitted_ = true;
  }
  // A part of the budget is reserved for small bodies, so that a few slow uploads do not block other publishes.
  MemoryBudget& budget = manager_->resource_usage().request_memory;
  if (request_->body_reservation.try_grow_to(budget, size + (header > kUnaccountedHeaderBytes ? header : 0),
                                             large ? budget.large_transfer_limit_bytes() : budget.max_bytes))
    return true;
  reject({503, errors::NoMemoryForRequests{}});
  return false;
}

// The client sent "Expect: 100-continue". If no handler takes the request, it gets the error without sending the body.
Connection::ReceiveResult Connection::send_continue() {
  if (manager_->router().match(*request_).handler == nullptr) {
    request_->keep_alive = false;
    return finish_parsing();
  }
  if (!reserve_body_memory()) return ReceiveResult::rejected;
  return transport_.write(kContinue, {}).bytes_transferred == kContinue.size() ? ReceiveResult::need_more
                                                                               : ReceiveResult::closed;
}

Connection::ReceiveResult Connection::parse_body(std::string_view input, std::size_t& consumed) {
  consumed += parser_->parse_body(input.substr(consumed));
  if (parser_->rejection()) return reject(*parser_->rejection());
  if (!reserve_body_memory()) return ReceiveResult::rejected;
  return parser_->is_complete() ? finish_parsing() : ReceiveResult::need_more;
}

Connection::ReceiveResult Connection::finish_parsing() {
  parser_.reset();
  return ReceiveResult::complete;
}

Connection::ReceiveResult Connection::reject(RequestError rejection) {
  rejection_ = std::make_unique<RequestError>(std::move(rejection));
  parser_.reset();
  return ReceiveResult::rejected;
}

// An invalid request may be the PROXY header of a proxy that is not trusted.
Connection::ReceiveResult Connection::reject_request_line(std::string_view line, RequestError rejection) {
  if (!from_trusted_proxy_ && is_proxy_protocol_header(line)) {
    manager_->log_untrusted_proxy(remote_address_);
    rejection = {400, errors::ProxyNotTrusted{.address = remote_address_}};
  }
  return reject(std::move(rejection));
}

// The wait ended with an error or a timeout.
Connection::ReceiveResult Connection::handle_wait_error() {
  if (!expired_ || phase_ == Phase::idle) return ReceiveResult::closed;
  return reject(
      {408, phase_ == Phase::header ? Error(errors::RequestHeaderTimedOut{}) : Error(errors::RequestBodyTimedOut{})});
}

// Closing a socket with unread bytes resets the connection, and the client may not receive the response. So this closes
// the sending side only, and reads until the client closes.
Task<> Connection::linger() {
  transport_.shutdown();
  enter_phase(Phase::lingering);
  while (!manager_->is_stopping()) {
    ssize_t bytes_read = 1;
    for (int reads = 0; bytes_read > 0 && reads < kMaxReads; ++reads) {
      auto& buffer = manager_->read_buffer();
      bytes_read = ::recv(fd(), buffer.data(), buffer.size(), MSG_DONTWAIT);
    }
    if (bytes_read == 0 || (bytes_read < 0 && errno != EAGAIN && errno != EINTR)) co_return;
    awaited_io_ = Transport::Status::want_read;
    co_await wait_for_socket();
    if (error_) co_return;
  }
}

}  // namespace cc::http

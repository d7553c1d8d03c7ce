#include "net/grpc/connection.h"

#include <sys/socket.h>

#include <algorithm>
#include <cerrno>
#include <utility>

#include <boost/asio/bind_executor.hpp>
#include <boost/asio/co_spawn.hpp>
#include <boost/asio/post.hpp>
#include <boost/system/system_error.hpp>
#include <fmt/format.h>
#include <nghttp2/nghttp2.h>

#include "net/grpc/connection_manager.h"
#include "net/grpc/logger.h"

namespace cc::grpc {
namespace {

using Progress = http::Transport::Status;

constexpr std::chrono::seconds kLingerTimeout{2};
constexpr std::size_t kPrefaceSize = 24;
// Larger receive buffers count against the memory budget.
constexpr std::size_t kUnaccountedBufferBytes = 1024;
// Larger responses count against the memory budget immediately, smaller ones only if the client reads slowly.
constexpr std::size_t kSmallResponseBytes = 64u << 10;
constexpr std::size_t kCallOverheadBytes = 512;
constexpr std::uint32_t kWriteProgressBytes = 256u << 10;  // The write timeout restarts after this many bytes.
constexpr int kMaxReads = 16;
constexpr std::string_view kRequestMemoryExhausted =
    "the node has reached its memory limit for requests; try again in a moment";
constexpr std::string_view kResponseMemoryExhausted =
    "the node has reached its memory limit for responses because clients are reading slowly; try again in a moment";

Headers response_headers() {
  return {{":status", "200"}, {"content-type", "application/grpc"}};
}

// "" when the call was cancelled, which is not an error.
std::string exception_message(const std::exception_ptr& exception) {
  try {
    std::rethrow_exception(exception);
  } catch (const boost::system::system_error& e) {
    return e.code() == asio::error::operation_aborted ? "" : e.what();
  } catch (const std::exception& e) {
    return e.what();
  }
}

}  // namespace

Connection::Connection(ConnectionManager& manager, http::Socket socket, std::string remote_address)
    : manager_(manager),
      transport_(std::move(socket), manager.options().tls.get(), true),
      http2_(*this, manager.http2_options()),
      remote_address_(std::move(remote_address)),
      connected_at_(manager.now()),
      last_activity_at_(connected_at_),
      from_trusted_proxy_(manager.is_trusted_proxy(remote_address_)) {}

Connection::~Connection() = default;

void Connection::start() {
  if (from_trusted_proxy_) {
    phase_ = Phase::proxy_header;
    proxy_header_reader_ = std::make_unique<http::ProxyHeaderReader>();
  } else if (transport_.is_tls()) {
    phase_ = Phase::handshake;
  }
  wait_for_socket(Progress::want_read);
}

void Connection::wait_for_socket(Progress status) {
  const bool is_write = status == Progress::want_write;
  if (std::exchange(is_write ? write_pending_ : read_pending_, true)) return;
  transport_.socket().async_wait(is_write ? http::Socket::wait_write : http::Socket::wait_read,
                                 SocketReadyHandler{this, is_write});
}

// An idle connection always has a wait pending on its socket. It is therefore destroyed only here or in
// CompletionHandler, and never while its service's code is running.
void Connection::on_socket_ready(bool is_write, bool ok) {
  (is_write ? write_pending_ : read_pending_) = false;
  processing_ = true;
  try {
    if (phase_ != Phase::closed) ok ? process_io() : abort();
  } catch (const std::exception& e) {
    kLog.error("a connection failed", {{"address", remote_address_}, {"reason", e.what()}});
    abort();
  }
  processing_ = false;
  destroy_if_done();
}

void Connection::destroy_if_done() {
  if (processing_ || phase_ < Phase::lingering || !active_calls_.empty()) return;
  service_.reset();
  if (phase_ == Phase::closed && !read_pending_ && !write_pending_) manager_.remove(*this);
}

void Connection::process_io() {
  if (phase_ == Phase::proxy_header && !receive_proxy_header()) return;
  if (phase_ == Phase::handshake && !run_handshake()) return;
  if (phase_ == Phase::lingering) return discard_input();
  if (unsent_output_.empty() || write_unsent()) receive();
}

bool Connection::receive_proxy_header() {
  using Kind = http::ProxyHeader::ParseStatus;
  const auto header = proxy_header_reader_->read(transport_.socket().native_handle(), from_trusted_proxy_);
  if (proxy_header_reader_->is_closed()) {
    abort();
    return false;
  }
  if (!header || header->status == Kind::partial) {
    wait_for_socket(Progress::want_read);
    return false;
  }
  pending_input_ = header->status == Kind::none ? proxy_header_reader_->consumed_input() : "";
  if (header->status == Kind::malformed || (transport_.is_tls() && !pending_input_.empty())) {
    kLog.warn("a proxy sent a malformed PROXY protocol header", {{"address", remote_address_}});
    abort();
    return false;
  }
  if (!header->client_ip.empty()) remote_address_ = header->client_ip;
  proxy_header_reader_.reset();
  phase_ = transport_.is_tls() ? Phase::handshake : Phase::open;
  return true;
}

bool Connection::run_handshake() {
  const auto progress = transport_.handshake();
  if (progress.status == Progress::done) {
    phase_ = Phase::open;
    return true;
  }
  progress.status == Progress::closed ? abort() : wait_for_socket(progress.status);
  return false;
}

void Connection::receive() {
  for (int reads = 0; reads < kMaxReads; ++reads) {
    auto& buffer = manager_.read_buffer();
    const auto progress = transport_.read(buffer.data(), buffer.size());
    if (progress.status == Progress::closed) return abort();
    if (progress.status != Progress::done) return wait_for_socket(progress.status);
    if (!process_input({buffer.data(), progress.bytes_transferred})) return;
    if (!transport_.is_tls() && progress.bytes_transferred < buffer.size()) return wait_for_socket(Progress::want_read);
  }
  // More data may be available in the socket or in OpenSSL's buffer: let other connections run first.
  read_pending_ = true;
  asio::post(transport_.socket().get_executor(), [this] { on_socket_ready(false, true); });
}

// Returns false when no more data should be received now.
bool Connection::process_input(std::string_view bytes) {
  const bool plain = transport_.is_plain_http_denied();
  if (plain) bytes = bytes.substr(0, kPrefaceSize - pending_input_.size());
  const bool fresh = pending_input_.empty();
  if (!fresh) bytes = pending_input_.append(bytes);
  const bool first = !http2_.has_started();
  const std::size_t used = http2_.receive(bytes);
  if (first && http2_.is_terminated() && http::is_proxy_protocol_header(bytes))
    manager_.log_untrusted_proxy(remote_address_);
  if (fresh) {
    pending_input_.assign(bytes.substr(used));
  } else {
    pending_input_.erase(0, used);
  }
  if (plain && used > 0) http2_.terminate(NGHTTP2_INADEQUATE_SECURITY, "this port speaks TLS");

  if (pending_input_.empty()) {
    std::string().swap(pending_input_);
    pending_reservation_.release();
  } else if (pending_input_.capacity() > kUnaccountedBufferBytes) {
    http::MemoryBudget& budget = manager_.resource_usage().request_memory;
    if (!pending_reservation_.try_grow_to(budget, pending_input_.capacity(), budget.max_bytes))
      http2_.terminate(NGHTTP2_ENHANCE_YOUR_CALM, kRequestMemoryExhausted);
  }
  if (http2_.has_started() && (used > 0 || fresh)) {
    last_activity_at_ = manager_.now();
    ping_sent_ = false;
  }
  flush();
  return phase_ == Phase::open && unsent_output_.empty();
}

// Closing a socket with unread bytes resets the connection, and the client may not receive the reason.
void Connection::discard_input() {
  ssize_t bytes_read = 1;
  for (int reads = 0; bytes_read > 0 && reads < kMaxReads; ++reads) {
    auto& buffer = manager_.read_buffer();
    bytes_read = ::recv(transport_.socket().native_handle(), buffer.data(), buffer.size(), MSG_DONTWAIT);
  }
  if (bytes_read == 0 || (bytes_read < 0 && errno != EAGAIN && errno != EINTR)) return abort();
  wait_for_socket(Progress::want_read);
}

void Connection::flush() {
  if (phase_ != Phase::open || !unsent_output_.empty()) return;
  if (draining_ && active_calls_.empty() && bidi_stream_id_ != 0)
    reject(*http2_.find_stream(bidi_stream_id_), StatusCode::unavailable, "the node closes this connection");
  std::size_t bytes_written = 0;
  for (std::string& out = manager_.write_buffer();;) {
    out.clear();
    http2_.take_output(out);
    if (out.empty()) break;
    const auto progress = transport_.write(out, {});
    if (progress.status == Progress::closed) return abort();
    bytes_written += progress.bytes_transferred;
    if (progress.bytes_transferred == out.size()) continue;
    unsent_output_ = out.substr(progress.bytes_transferred);
    wait_for_socket(progress.status);
    break;
  }
  record_write_progress(bytes_written);
  if (unsent_output_.empty() && (http2_.is_terminated() || (draining_ && http2_.streams().empty()))) start_lingering();
}

// Returns false when data is left, or the connection has ended.
bool Connection::write_unsent() {
  const auto progress = transport_.write(unsent_output_, {});
  if (progress.status == Progress::closed) {
    abort();
    return false;
  }
  if (progress.bytes_transferred < unsent_output_.size()) {
    unsent_output_.erase(0, progress.bytes_transferred);
    record_write_progress(progress.bytes_transferred);
    wait_for_socket(progress.status);
    return false;
  }
  std::string().swap(unsent_output_);
  unsent_reservation_.release();
  flush();
  return phase_ == Phase::open && unsent_output_.empty();
}

// Unsent data counts against the memory budget, and has a time limit.
void Connection::record_write_progress(std::size_t bytes_written) {
  const bool is_blocked = !unsent_output_.empty() || http2_.has_unsent_output();
  bytes_since_blocked_ += static_cast<std::uint32_t>(bytes_written);
  if (!is_blocked || write_blocked_since_ == SteadyTime::max() || bytes_since_blocked_ >= kWriteProgressBytes) {
    write_blocked_since_ = is_blocked ? manager_.now() : SteadyTime::max();
    bytes_since_blocked_ = 0;
  }
  http::MemoryBudget& budget = manager_.resource_usage().response_memory;
  bool has_capacity =
      unsent_output_.empty() || unsent_reservation_.try_grow_to(budget, unsent_output_.capacity(), budget.max_bytes);
  for (const auto& stream : http2_.streams()) {
    auto& call = static_cast<CallStream&>(*stream);
    if (call.unsent_bytes() == 0) {
      call.send_memory.release();
    } else {
      has_capacity = has_capacity && call.send_memory.try_grow_to(budget, call.memory_usage(), budget.max_bytes);
    }
  }
  if (!has_capacity) abort();
}

void Connection::start_lingering() {
  if (phase_ != Phase::open) return;
  phase_ = Phase::lingering;
  last_activity_at_ = manager_.now();
  transport_.shutdown();
  cancel_calls();
  http2_.close();
  wait_for_socket(Progress::want_read);
}

void Connection::drain() {
  if (phase_ < Phase::open) return abort();
  if (phase_ != Phase::open) return;
  draining_ = true;
  http2_.send_goaway();
  if (!processing_) flush();
}

void Connection::abort() {
  if (phase_ == Phase::closed) return;
  phase_ = Phase::closed;
  transport_.close();
  cancel_calls();
}

// A service may end a call immediately, within emit().
void Connection::cancel_calls() {
  const bool busy = std::exchange(processing_, true);
  for (auto it = active_calls_.begin(); it != active_calls_.end();)
    (it++)->cancel_signal.emit(asio::cancellation_type::terminal);
  processing_ = busy;
}

void Connection::check_timeouts(SteadyTime now, std::int32_t frame_budget_refill) {
  if (phase_ == Phase::closed) return;
  if (phase_ == Phase::lingering) {
    if (now - last_activity_at_ >= kLingerTimeout) abort();
    return;
  }
  const ServerLimits& limits = manager_.limits();
  const bool is_late = write_blocked_since_ != SteadyTime::max() && now - write_blocked_since_ >= limits.write_timeout;
  const bool is_partial = !http2_.has_started() || !pending_input_.empty();
  if ((is_partial && now - last_activity_at_ >= limits.receive_timeout) || (is_late && !unsent_output_.empty()))
    return abort();
  http2_.refill_frame_budget(frame_budget_refill);
  processing_ = true;
  try {
    if (is_late) http2_.terminate(NGHTTP2_ENHANCE_YOUR_CALM, "the client is reading too slowly");
    check_frame_timeouts(now);
    check_call_timeouts(now);
  } catch (const std::exception& e) {
    kLog.error("a connection failed", {{"address", remote_address_}, {"reason", e.what()}});
    abort();
  }
  processing_ = false;
  if (http2_.has_unsent_output()) flush();
}

void Connection::check_frame_timeouts(SteadyTime now) {
  const ServerLimits& limits = manager_.limits();
  const auto idle_duration = now - last_activity_at_;
  if (http2_.has_partial_headers() && idle_duration >= limits.receive_timeout) {
    http2_.terminate(NGHTTP2_ENHANCE_YOUR_CALM, "timeout while receiving a header");
  } else if (http2_.has_started() && !http2_.is_settings_acked() && now - connected_at_ >= limits.receive_timeout) {
    http2_.terminate(NGHTTP2_SETTINGS_TIMEOUT, "timeout while waiting for the acknowledgement of SETTINGS");
  } else if (idle_duration >= limits.idle_timeout) {
    http2_.terminate(NGHTTP2_NO_ERROR, "idle timeout");
  } else if (idle_duration >= limits.idle_timeout / 2 && !std::exchange(ping_sent_, true)) {
    http2_.send_ping();
  }
}

void Connection::check_call_timeouts(SteadyTime now) {
  for (const auto& stream : http2_.streams()) {
    const auto& call = static_cast<const CallStream&>(*stream);
    if (call.message_started_at != SteadyTime::max() && !call.is_finished() &&
        now - call.message_started_at >= manager_.limits().receive_timeout)
      reject(*stream, StatusCode::deadline_exceeded, "timeout while receiving the message");
  }
}

std::unique_ptr<Stream> Connection::make_stream(std::int32_t id) {
  // Cancelled calls may still run.
  if (active_calls_.size() >= manager_.limits().max_streams) return nullptr;
  return std::make_unique<CallStream>(id);
}

void Connection::on_request(Stream& stream, const RequestHead& head) {
  auto& call = static_cast<CallStream&>(stream);
  if (head.method != "POST") return http2_.finish_stream(stream, {{":status", "405"}});
  if (!head.content_type.starts_with("application/grpc")) return http2_.finish_stream(stream, {{":status", "415"}});
  const auto match_path = [&](const std::vector<std::string>& paths) {
    const auto found = std::ranges::find(paths, head.path);
    call.path = found == paths.end() ? nullptr : &*found;
    return call.path != nullptr;
  };
  call.is_streaming = match_path(manager_.options().streaming_methods);
  if (!call.is_streaming && !match_path(manager_.options().unary_methods)) {
    return reject(stream, StatusCode::unimplemented,
                  fmt::format("no method at {}", std::string_view(head.path).substr(0, 200)));
  }
  if (head.is_proxied) {
    log_l7_proxy_detected("a call has a header of a proxy, and was refused");
    return reject(stream, StatusCode::failed_precondition, kL7ProxyErrorMessage);
  }
  if (call.is_streaming && bidi_stream_id_ != 0) {
    // A second client's calls would be indistinguishable from the first one's.
    log_l7_proxy_detected("a second client registers on a connection, which was closed");
    reject(stream, StatusCode::failed_precondition, "the connection already has such a stream");
    return drain();
  }
  if (!service_) service_ = manager_.options().make_service(*this);
  if (call.is_streaming) {
    bidi_stream_id_ = stream.id();
    return http2_.send_headers(stream, response_headers());
  }
  call.message_started_at = manager_.now();
  http::MemoryBudget& budget = manager_.resource_usage().request_memory;
  if (!call.receive_memory.try_grow_to(budget, kCallOverheadBytes, budget.max_bytes))
    reject(stream, StatusCode::unavailable, kRequestMemoryExhausted);
}

void Connection::on_data(Stream& stream, std::string_view data) {
  auto& call = static_cast<CallStream&>(stream);
  while (!data.empty() && !call.is_finished()) {
    if (!call.is_streaming && call.reader.is_complete())
      return reject(stream, StatusCode::unimplemented, "the call has more than one message");
    switch (call.reader.consume(data, manager_.limits().max_message_bytes)) {
      case MessageReader::ReadStatus::partial:
        if (call.is_streaming && call.message_started_at == SteadyTime::max()) call.message_started_at = manager_.now();
        reserve_memory(call);
        return;
      case MessageReader::ReadStatus::complete:
        if (reserve_memory(call) && call.is_streaming) on_message_complete(call);
        break;
      case MessageReader::ReadStatus::compressed:
        return reject(stream, StatusCode::unimplemented, "messages must not be compressed");
      case MessageReader::ReadStatus::too_large:
        return reject(stream, StatusCode::resource_exhausted,
                      fmt::format("the message has {} bytes; {} are allowed", call.reader.declared_size(),
                                  manager_.limits().max_message_bytes));
      case MessageReader::ReadStatus::malformed:
        return reject(stream, StatusCode::internal, "this is not a gRPC message");
    }
  }
}

void Connection::on_message_complete(CallStream& call) {
  const http::MemoryReservation reservation = std::move(call.receive_memory);
  call.message_started_at = SteadyTime::max();
  call.admitted = false;
  service_->on_message(*call.path, call.reader.take_message());
}

// Reserves memory for the received part of a message. Rejects the call and returns false if the client may not send
// such a large message, or if the budget is exhausted.
bool Connection::reserve_memory(CallStream& call) {
  const std::size_t size = call.reader.memory_usage();
  const bool large = std::max(size, call.reader.declared_size()) > Server::kLargeMessageThresholdBytes;
  if (large && !call.admitted && call.reader.buffered_data().size() >= Server::kLargeMessagePeekBytes) {
    if (const auto admitted = service_->admit_large_message(*call.path, call.reader.buffered_data()); !admitted) {
      reject(call, to_grpc_status(admitted.error().code), admitted.error().message);
      return false;
    }
    call.admitted = true;
  }
  http::MemoryBudget& budget = manager_.resource_usage().request_memory;
  if (size <= kUnaccountedBufferBytes ||
      call.receive_memory.try_grow_to(budget, size, large ? budget.large_transfer_limit_bytes() : budget.max_bytes))
    return true;
  reject(call, StatusCode::unavailable, kRequestMemoryExhausted);
  return false;
}

void Connection::on_end_stream(Stream& stream) {
  auto& call = static_cast<CallStream&>(stream);
  if (call.is_finished()) return;
  if (call.is_streaming) {
    bidi_stream_id_ = 0;
    http2_.finish_stream(stream, {{"grpc-status", "0"}});
    return service_->on_stream_closed();
  }
  call.message_started_at = SteadyTime::max();
  if (!call.reader.is_complete()) return reject(stream, StatusCode::internal, "the message of the call is incomplete");
  dispatch(call);
}

void Connection::on_reset(Stream& stream) {
  if (stream.id() == bidi_stream_id_) {
    bidi_stream_id_ = 0;
    return service_->on_stream_closed();
  }
  const auto active_call = std::ranges::find(active_calls_, stream.id(), &ActiveCall::stream_id);
  if (active_call != active_calls_.end()) active_call->cancel_signal.emit(asio::cancellation_type::terminal);
}

void Connection::dispatch(CallStream& call) {
  ActiveCall& active_call = active_calls_.emplace_front();
  active_call.stream_id = call.id();
  active_call.request_memory = std::move(call.receive_memory);
  asio::co_spawn(manager_.io_context(), service_->handle_call(*call.path, call.reader.take_message()),
                 CompletionHandler{this, active_calls_.begin()});
}

void Connection::CompletionHandler::operator()(const std::exception_ptr& exception,
                                               Result<std::string> response) const {
  Connection& self = *connection;
  const std::string fault = exception ? exception_message(exception) : "";
  if (!fault.empty()) kLog.error("exception in a call", {{"address", self.remote_address_}, {"reason", fault}});
  if (auto* call = static_cast<CallStream*>(self.http2_.find_stream(active_call->stream_id))) {
    if (exception) {
      self.reject(*call, StatusCode::internal, "internal error; the server's log has the reason");
    } else if (!response) {
      self.reject(*call, to_grpc_status(response.error().code), response.error().message);
    } else {
      self.respond(*call, *std::move(response));
    }
  }
  self.active_calls_.erase(active_call);
  if (self.processing_) return;
  self.flush();
  self.destroy_if_done();
}

void Connection::respond(CallStream& call, std::string message) {
  http::MemoryBudget& budget = manager_.resource_usage().response_memory;
  if (message.size() > kSmallResponseBytes &&
      !call.send_memory.try_grow_to(budget, message.size(), budget.large_transfer_limit_bytes()))
    return reject(call, StatusCode::unavailable, kResponseMemoryExhausted);
  http2_.send_headers(call, response_headers());
  http2_.send_data(call, frame_message(message));
  http2_.finish_stream(call, {{"grpc-status", "0"}});
}

void Connection::reject(Stream& stream, StatusCode status, std::string_view message) {
  const auto& call = static_cast<const CallStream&>(stream);
  const bool is_open_stream = call.id() == bidi_stream_id_;  // its response headers were sent
  Headers trailers = is_open_stream ? Headers() : response_headers();
  trailers.emplace_back("grpc-status", std::to_string(static_cast<int>(status)));
  trailers.emplace_back("grpc-message", encode_status_message(message));
  http2_.finish_stream(stream, std::move(trailers));
  if (!is_open_stream) return;
  bidi_stream_id_ = 0;
  if (!draining_) service_->on_stream_closed();
}

void Connection::log_l7_proxy_detected(std::string_view evidence) {
  manager_.log_l7_proxy_detected(remote_address_, evidence);
}

bool Connection::send(std::string message) {
  if (phase_ != Phase::open || draining_ || bidi_stream_id_ == 0) return false;
  Stream* stream = http2_.find_stream(bidi_stream_id_);
  if (stream == nullptr || stream->unsent_bytes() > manager_.limits().max_unsent_bytes) return false;
  http2_.send_data(*stream, frame_message(message));
  if (!processing_) flush();
  return true;
}

}  // namespace cc::grpc

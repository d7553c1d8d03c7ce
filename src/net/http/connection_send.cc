// Sends responses, and errors for requests that no handler takes.

#include <algorithm>
#include <utility>

#include <fmt/format.h>

#include "net/http/connection.h"
#include "net/http/connection_manager.h"
#include "net/http/errors.h"
#include "net/http/logger.h"
#include "net/http/message/response_head.h"

namespace cc::http {
namespace {

constexpr std::size_t kWriteProgressBytes = 1u << 20;  // The write timeout restarts after this many bytes.
constexpr std::size_t kMaxWriteBytes = 64u << 10;      // A connection yields after writing this much of a body.
constexpr std::size_t kSmallResponseBytes = 64u << 10;
constexpr std::string_view kLastChunk = "0\r\n\r\n";

Response error_response(unsigned status, const Error& error, std::string_view request_id) {
  return Response::error(
      status, error_from_fields(status_to_error_code(status), error.reason, error.values, error.message), request_id);
}

}  // namespace

// Writes with chunked transfer encoding. For HTTP/1.0 it writes raw bytes, and closing the connection ends the stream.
class ChunkWriter final : public StreamWriter {
 public:
  explicit ChunkWriter(Connection& connection)
      : connection_(connection), write_budget_(connection.make_write_budget()) {}

  Task<Result<>> write(std::string chunk) override {
    if (connection_.manager_->is_stopping()) co_return fail(errors::HttpServerStopping{});
    if (failed_) co_return fail(errors::ClientDisconnected{});
    if (chunk.empty()) co_return Result<>{};
    if (connection_.is_http11_) {
      chunk.insert(0, fmt::format("{:x}\r\n", chunk.size()));
      chunk += "\r\n";
    }
    auto written = co_await connection_.write_all(std::move(chunk), {}, write_budget_);
    connection_.enter_phase(Connection::Phase::handling);
    failed_ = !written;
    co_return written;
  }

  void abort_stream() override { failed_ = true; }
  bool has_failed() const { return failed_; }

 private:
  Connection& connection_;
  Connection::WriteBudget write_budget_;
  bool failed_ = false;
};

const Handler* Connection::route_request() {
  if (!offloaded_) started_at_ = manager_->now();
  release_buffer();
  enter_phase(Phase::handling, started_at_);
  if (manager_->options().compression_enabled) request_->preferred_encoding = accepted_encodings_.preferred();
  const Router::Match match = manager_->router().match(*request_);
  if (match.handler != nullptr) {
    if (!offloaded_ && manager_->options().on_health_probe && manager_->is_health_probe_path(match.pattern))
      manager_->options().on_health_probe(*request_);
    handler_cost_ = match.cost;
    if (offloaded_ || !manager_->can_offload_requests()) return match.handler;
    const bool has_small_content =
        match.cost == HandlerCost::bounded_write && request_->body.size() <= Server::kMaxSmallBodyBytes;
    offloaded_ =
        (match.cost != HandlerCost::bounded && match.cost != HandlerCost::bounded_write) ||
        request_->target.size() + (has_small_content ? 0 : request_->body.size()) > Server::kMaxInlineRequestBytes;
    if (offloaded_) return nullptr;
    request_->deferral_ = Request::DeferralState::allowed;
    return match.handler;
  }

  const std::string& id = request_->request_id;
  if (match.status == 405 && request_->method == Method::options) {
    respond(Response(204).add_header("Allow", match.allowed_methods));
  } else if (match.status == 405) {
    respond(error_response(405, errors::MethodNotAllowed{.methods = match.allowed_methods}, id)
                .add_header("Allow", match.allowed_methods));
  } else if (match.status == 400) {
    respond(error_response(400, match.error, id));
  } else {
    respond(error_response(404, errors::NoResourceAtPath{.path = request_->path()}, id));
  }
  return nullptr;
}

void Connection::respond_internal_error(std::string_view reason) {
  if (aborted_) return;
  kLog.error("exception in a handler",
             {{"route", request_->route_pattern}, {"request_id", request_->request_id}, {"reason", reason}});
  respond(error_response(500, errors::RequestFailedInternally{}, request_->request_id));
}

void Connection::send_rejection() {
  if (!request_) request_ = std::make_unique<Request>();
  if (request_->request_id.empty()) request_->request_id = manager_->next_request_id();
  request_->keep_alive = false;
  started_at_ = manager_->now();
  respond(error_response(rejection_->status, rejection_->error, request_->request_id));
}

// Reserves memory for a response. Small responses count only when the client receives them slowly.
bool Connection::reserve_response_memory(const Response& response) {
  MemoryReservation& reservation = request_->response_reservation;
  if (response.body_producer() || (reservation.bytes() == 0 && response.body().size() <= kSmallResponseBytes))
    return true;
  const std::uint64_t owned = response.owned_body_size();
  reservation.shrink_to(owned);
  MemoryBudget& budget = manager_->resource_usage().response_memory;
  return reservation.try_grow_to(budget, owned, budget.large_transfer_limit_bytes());
}

// A body that was shared when the response began may now belong to this connection only: the config was replaced, or a
// cache has dropped it.
bool Connection::has_response_memory() {
  if (phase_ != Phase::sending || !pending_response_) return true;
  MemoryBudget& budget = manager_->resource_usage().response_memory;
  return request_->response_reservation.try_grow_to(budget, pending_response_->response.owned_body_size(),
                                                    budget.max_bytes);
}

// Writes as much as the socket accepts; the rest is kept in pending_response_.
void Connection::respond(Response response) {
  if (aborted_) return;
  if (response.status >= 400 && manager_->options().on_error_response) manager_->options().on_error_response(response);
  if (!reserve_response_memory(response)) {
    request_->response_reservation.release();
    response = error_response(503, errors::NoMemoryForResponses{}, request_->request_id);
  }
  const bool is_streaming =
      response.body_producer() && request_->method != Method::head && !is_bodyless_status(response.status);
  keep_alive_ =
      request_->keep_alive && !manager_->is_keep_alive_disabled() && (is_http11_ || !response.body_producer());
  response_status_ = static_cast<unsigned short>(response.status);

  std::string& head = manager_->response_head_buffer();
  head.clear();
  append_response_head(head, response,
                       {.request_id = request_->request_id,
                        .date = manager_->date_header(),
                        .connection = !keep_alive_ ? ConnectionHeader::close
                                      : is_http11_ ? ConnectionHeader::omitted
                                                   : ConnectionHeader::keep_alive,
                        .chunked = response.body_producer() && is_http11_ && !is_bodyless_status(response.status),
                        .close_delimited = response.body_producer() && !is_http11_});
  const bool with_body = request_->method != Method::head && !is_bodyless_status(response.status) && !is_streaming;
  const std::string_view body = with_body ? response.body() : std::string_view{};
  const auto progress = transport_.write(head, body.substr(0, kMaxWriteBytes));
  if (progress.status == Transport::Status::closed) {
    aborted_ = true;
  } else if (is_streaming || progress.bytes_transferred < head.size() + body.size()) {
    pending_response_ = std::make_unique<PendingResponse>();
    pending_response_->response = std::move(response);
    pending_response_->head = head.substr(std::min(progress.bytes_transferred, head.size()));
    if (with_body) {
      pending_response_->body = pending_response_->response.body();
      pending_response_->body.remove_prefix(progress.bytes_transferred -
                                            (head.size() - pending_response_->head.size()));
    }
  }
}

Task<> Connection::finish_response() {
  request_->free_buffers();
  WriteBudget write_budget = make_write_budget();
  if (!co_await write_all(std::move(pending_response_->head), pending_response_->body, write_budget)) {
    aborted_ = true;
  } else if (pending_response_->response.body_producer() && request_->method != Method::head) {
    co_await send_stream(pending_response_->response);
  }
  pending_response_.reset();
}

Task<> Connection::send_stream(const Response& response) {
  enter_phase(Phase::handling);
  ChunkWriter writer(*this);
  try {
    co_await response.body_producer()(writer);
  } catch (const std::exception& e) {
    if (!aborted_) kLog.error("exception in a stream", {{"route", request_->route_pattern}, {"reason", e.what()}});
    aborted_ = true;  // without the last chunk, so that the client notices the error
    co_return;
  }
  if (aborted_) co_return;
  WriteBudget write_budget = make_write_budget();
  aborted_ = writer.has_failed() || (is_http11_ && !co_await write_all(std::string(kLastChunk), {}, write_budget));
}

Connection::WriteBudget Connection::make_write_budget() const {
  return {.time_remaining = manager_->limits().write_timeout};
}

Task<Result<>> Connection::write_all(std::string head, std::string_view body, WriteBudget& write_budget) {
  SteadyTime started_at = manager_->now();
  enter_phase(Phase::sending, started_at);
  deadline_ = started_at + write_budget.time_remaining;
  const std::uint64_t reserved = request_->response_reservation.bytes();
  std::string_view first = head;
  for (;;) {
    const auto progress = transport_.write(first, body.substr(0, kMaxWriteBytes));
    const std::size_t head_bytes = std::min(progress.bytes_transferred, first.size());
    first.remove_prefix(head_bytes);
    body.remove_prefix(progress.bytes_transferred - head_bytes);
    write_budget.bytes_written += progress.bytes_transferred;
    if (write_budget.bytes_written >= kWriteProgressBytes) {
      write_budget = this->make_write_budget();
      started_at = manager_->now();
      deadline_ = started_at + write_budget.time_remaining;
    }
    if (progress.status == Transport::Status::done && body.empty()) {
      write_budget.time_remaining -= manager_->now() - started_at;
      request_->response_reservation.shrink_to(reserved);
      co_return Result<>{};
    }
    if (progress.status == Transport::Status::closed) co_return fail(errors::ClientDisconnected{});
    MemoryBudget& budget = manager_->resource_usage().response_memory;
    const std::uint64_t held = head.capacity() + (body.empty() ? 0 : pending_response_->response.owned_body_size());
    if (!request_->response_reservation.try_grow_to(budget, held, budget.max_bytes))
      co_return fail(errors::NoMemoryForResponses{});
    awaited_io_ = progress.status == Transport::Status::done ? Transport::Status::want_write : progress.status;
    co_await wait_for_socket();
    if (error_) {
      co_return expired_ ? fail(errors::ClientReceivesTooSlowly{}) : fail(errors::ClientDisconnected{});
    }
  }
}

}  // namespace cc::http

#include "net/http/message/chunked_response.h"

#include <memory>
#include <utility>

#include "net/http/logger.h"

namespace cc::http {
namespace {

struct Sending {
  Chunk first;
  NextChunk next;
};

Task<> send_pieces(std::shared_ptr<Sending> sending, StreamWriter& writer) {
  Chunk piece = std::move(sending->first);
  for (;;) {
    if (!co_await writer.write(std::move(piece.bytes)) || piece.last) co_return;
    // Lets other requests run when the client receives quickly.
    co_await asio::post(co_await asio::this_coro::executor, asio::use_awaitable);
    auto next = co_await sending->next();
    if (!next) {
      kLog.error("a response was aborted", {{"reason", next.error()}});
      writer.abort_stream();
      co_return;
    }
    piece = *std::move(next);
  }
}

}  // namespace

Task<Result<Response>> stream_chunks(Response response, NextChunk next) {
  CO_TRY(Chunk first, co_await next());
  if (first.last) {
    first.bytes.shrink_to_fit();
    response.body(std::move(first.bytes));
    co_return response;
  }
  auto sending = std::make_shared<Sending>(std::move(first), std::move(next));
  response.stream([sending = std::move(sending)](StreamWriter& writer) { return send_pieces(sending, writer); });
  co_return response;
}

}  // namespace cc::http

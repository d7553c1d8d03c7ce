#include "net/http/message/chunked_response.h"

#include <memory>
#include <utility>

#include "net/http/logger.h"

namespace cc::http {
namespace {

struct ChunkStream {
  Chunk first;
  ChunkProducer next;
};

Task<> send_chunks(std::shared_ptr<ChunkStream> state, StreamWriter& writer) {
  Chunk chunk = std::move(state->first);
  for (;;) {
    if (!co_await writer.write(std::move(chunk.bytes)) || chunk.last) co_return;
    // Lets other requests run when the client receives quickly.
    co_await asio::post(co_await asio::this_coro::executor, asio::use_awaitable);
    auto next = co_await state->next();
    if (!next) {
      kLog.error("a response was aborted", {{"reason", next.error()}});
      writer.abort_stream();
      co_return;
    }
    chunk = *std::move(next);
  }
}

}  // namespace

Task<Result<Response>> stream_chunks(Response response, ChunkProducer next) {
  CO_TRY(Chunk first, co_await next());
  if (first.last) {
    first.bytes.shrink_to_fit();
    response.body(std::move(first.bytes));
    co_return response;
  }
  auto state = std::make_shared<ChunkStream>(std::move(first), std::move(next));
  response.stream([state = std::move(state)](StreamWriter& writer) { return send_chunks(state, writer); });
  co_return response;
}

}  // namespace cc::http

#include "net/http/message/chunked_response.h"

#include <memory>
#include <utility>

#include "net/http/logger.h"

namespace cc::http {
namespace {

struct ChunkStream {
  Chunk first;
  ChunkProducer producer;
};

Task<> send_chunks(std::shared_ptr<ChunkStream> state, StreamWriter& writer) {
  Chunk chunk = std::move(state->first);
  for (;;) {
    if (!co_await writer.write(std::move(chunk.bytes)) || chunk.is_last) co_return;
    // Lets other requests run when the client receives quickly.
    co_await asio::post(co_await asio::this_coro::executor, asio::use_awaitable);
    auto producer = co_await state->producer();
    if (!producer) {
      kLog.error("a response was aborted", {{"reason", producer.error()}});
      writer.abort_stream();
      co_return;
    }
    chunk = *std::move(producer);
  }
}

}  // namespace

Task<Result<Response>> make_chunked_response(Response response, ChunkProducer producer) {
  CO_TRY(Chunk first, co_await producer());
  if (first.is_last) {
    first.bytes.shrink_to_fit();
    response.set_body(std::move(first.bytes));
    co_return response;
  }
  auto state = std::make_shared<ChunkStream>(std::move(first), std::move(producer));
  response.set_body_producer([state = std::move(state)](StreamWriter& writer) { return send_chunks(state, writer); });
  co_return response;
}

}  // namespace cc::http

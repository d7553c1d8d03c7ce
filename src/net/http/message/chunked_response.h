// Streams a response with backpressure. Each chunk is produced only after the previous one has been written, so a slow
// client ties up memory for just one chunk.
//
//   CO_TRYV(request.reserve_response_memory(peak_bytes));
//   co_return co_await make_chunked_response(std::move(response), [source] { return source->next_chunk(); });
#pragma once

#include <cstddef>
#include <functional>
#include <string>

#include "base/async/task.h"
#include "base/result.h"
#include "net/http/message/request_response.h"

namespace cc::http {

struct Chunk {
  static constexpr std::size_t kTargetBytes = 256u << 10;  // Producers should aim for this size.

  std::string bytes;
  bool is_last = false;
};
using ChunkProducer = std::function<Task<Result<Chunk>>()>;

// Returns `response` with a body from `producer`, streamed unless the first chunk is also the last. An error in the
// first chunk is returned. A later error closes the connection, so that the client notices the truncation.
Task<Result<Response>> make_chunked_response(Response response, ChunkProducer producer);

// Wraps a chunk in a Task, for producers that are fast enough to run synchronously on the I/O thread.
inline Task<Result<Chunk>> make_ready_chunk(Result<Chunk> chunk) {
  co_return std::move(chunk);
}

}  // namespace cc::http

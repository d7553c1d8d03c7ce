// Streamed responses: each piece is built when the client has received the one before, so that a slow client needs
// memory for one piece only.
//
//   CO_TRYV(request.reserve_response_memory(what it needs until its end));
//   co_return co_await make_chunked_response(std::move(response), [text] { return text->producer(); });
#pragma once

#include <cstddef>
#include <functional>
#include <string>

#include "base/async/task.h"
#include "base/result.h"
#include "net/http/message/request_response.h"

namespace cc::http {

struct Chunk {
  static constexpr std::size_t kTargetBytes = 256u << 10;  // target size of a piece in bytes

  std::string bytes;
  bool is_last = false;
};
using ChunkProducer = std::function<Task<Result<Chunk>>()>;

// Sends the pieces as the body of `response`: as a normal response when there is only one, otherwise as a stream.
// Returns an error of the first piece; a later error closes the connection, so that the client notices it.
Task<Result<Response>> make_chunked_response(Response response, ChunkProducer producer);

// For pieces that are quickly built on the I/O thread.
inline Task<Result<Chunk>> make_ready_chunk(Result<Chunk> chunk) {
  co_return std::move(chunk);
}

}  // namespace cc::http

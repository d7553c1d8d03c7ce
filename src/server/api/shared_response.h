// Responses whose bodies are made and compressed once for all clients: see server/service/answer_cache.h.
#pragma once

#include <cstdint>
#include <functional>
#include <string>
#include <string_view>

#include "base/async/task.h"
#include "base/result.h"
#include "net/http/message/request_response.h"
#include "server/service/answer_cache.h"
#include "server/service/context.h"

namespace cc::api {

// Makes a text from what is in `key`, and from nothing else.
struct SharedBody {
  service::AnswerKey key;
  identity::Owner maker;   // see service::shared_answer()
  std::uint64_t work = 0;  // the estimated size of the text
  std::function<Result<std::string>()> make;
};

// The owner of its access keys. The maker of what is made once for a published release, if the caller is not known.
identity::Owner owner_of_application(const ConfigKey& config);

// `response`, which has the status and the headers for this request, with the body in the encoding that the client
// accepts. A body with secrets is not compressed: its size would help someone who can write another part of it to guess
// them. Errors: those of `make` and of service::shared_answer(); unavailable without memory for responses.
Task<Result<http::Response>> shared_response(service::Context& context, http::Request& request, http::Response response,
                                             SharedBody body);

// Does the same if the body with this key exists; otherwise false. For callers whose `make` needs preparation.
bool try_shared_body(service::Context& context, const http::Request& request, service::AnswerKey& key,
                     http::Response& response);

// Sets only the body, for an answer with its own encoding. Limits the memory of answers that the cache has dropped.
void set_shared_body(const service::Context& context, http::Response& response, service::AnswerPtr answer);

// For http::Server::Options::compress_content.
Task<> compress_content(service::Context& context, const http::Request& request, http::Response& response);

}  // namespace cc::api

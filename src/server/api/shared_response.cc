#include "server/api/shared_response.h"

#include <memory>
#include <utility>

#include "model/roles.h"
#include "net/http/message/compression.h"

namespace cc::api {
namespace {

// Compressing a text takes about as long as making one of this many times its size.
constexpr std::uint64_t kWorkOfCompression = 2;

http::Coding coding_of_body(const http::Request& request, const service::AnswerKey& key) {
  return key.has_secrets() ? http::Coding::identity : request.coding;
}

void set_made_body(const service::Context& context, const http::Request& request, const service::AnswerKey& key,
                   http::Response& response, service::AnswerPtr answer) {
  // Checksums or names of secrets. With a note, the header follows in guard_secrets().
  if (key.has_secrets() && !request.note.has_value()) response.header("Cache-Control", "no-transform");
  if (answer->compressed)
    response.header("Vary", "Accept-Encoding").header("Content-Encoding", http::to_string(request.coding));
  set_shared_body(context, response, std::move(answer));
}

}  // namespace

identity::Owner owner_of_application(const ConfigKey& config) {
  AccessKey key;
  key.environment = config.environment;
  key.applications = {config.application};
  return identity::Owner::of_key(key);
}

void set_shared_body(const service::Context& context, http::Response& response, service::AnswerPtr answer) {
  // The server counts the memory of a body that no other response has.
  if (context.answer_cache.has_too_many_dropped()) answer = std::make_shared<const service::MadeAnswer>(*answer);
  const std::string_view bytes = answer->bytes;
  response.shared_body(std::move(answer), bytes);
}

bool try_shared_body(service::Context& context, const http::Request& request, service::AnswerKey& key,
                     http::Response& response) {
  key.set_encoding(std::to_underlying(coding_of_body(request, key)));
  service::AnswerPtr answer = service::find_answer(context, key);
  if (!answer) return false;
  set_made_body(context, request, key, response, std::move(answer));
  return true;
}

Task<Result<http::Response>> shared_response(service::Context& context, http::Request& request, http::Response response,
                                             SharedBody body) {
  if (try_shared_body(context, request, body.key, response)) co_return response;
  const http::Coding coding = coding_of_body(request, body.key);
  const service::MakeAnswer make = [&]() -> Result<service::MadeAnswer> {
    TRY(std::string text, body.make());
    std::string compressed = http::compress_if_useful(text, coding);
    if (compressed.empty()) return service::MadeAnswer{.bytes = std::move(text)};
    return service::MadeAnswer{.bytes = std::move(compressed), .compressed = true};
  };
  const std::uint64_t work = body.work * (coding == http::Coding::identity ? 1 : kWorkOfCompression);
  CO_TRY(service::AnswerPtr answer, co_await service::shared_answer(context, body.maker, body.key, work, make));
  set_made_body(context, request, body.key, response, std::move(answer));
  if (response.own_bytes() >= service::kLargeResponse) CO_TRYV(request.reserve_answer(response.own_bytes()));
  co_return response;
}

Task<> compress_content(service::Context& context, const http::Request& request, http::Response& response) {
  const Release& release = *response.release();
  service::AnswerKey key("content");
  key.add_source(&release).set_encoding(std::to_underlying(request.coding));
  if (key.has_secrets()) co_return;
  const bool is_from_history = release.created == 0;
  if (is_from_history) key.add(release.etag);
  service::AnswerPtr answer = service::find_answer(context, key);
  if (!answer) {
    const service::MakeAnswer make = [&]() -> Result<service::MadeAnswer> {
      std::string bytes = http::compress_if_useful(response.bytes(), request.coding);
      const bool compressed = !bytes.empty();
      return service::MadeAnswer{.bytes = std::move(bytes), .compressed = compressed};
    };
    const std::uint64_t work = response.bytes().size() * kWorkOfCompression;
    // The caller is not known here. A published release is compressed once, so its application can pay. Reads of the
    // history have no such limit: they must not replace the answers of the application, or wait in its queue.
    const identity::Owner maker =
        is_from_history ? identity::Owner::of_address(request.remote_address) : owner_of_application(release.key);
    answer = (co_await service::shared_answer(context, maker, key, work, make)).value_or(nullptr);
  }
  if (!answer || !answer->compressed) co_return;
  response.header("Content-Encoding", http::to_string(request.coding));
  set_shared_body(context, response, std::move(answer));
}

}  // namespace cc::api

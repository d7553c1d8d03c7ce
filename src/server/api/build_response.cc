#include "server/api/build_response.h"

#include <optional>
#include <utility>

#include "server/service/response_work.h"

namespace cc::api {

Task<Result<http::Response>> build_response(service::Context& context, const service::Call& call,
                                            http::Request& request, std::uint64_t bytes,
                                            std::function<Result<http::Response>()> build) {
  std::optional<Result<http::Response>> built;
  CO_TRYV(co_await service::run_response_work(context, call, bytes, [&] { built.emplace(build()); }));
  CO_TRY(http::Response response, *std::move(built));
  // Not before it is built: requests that wait for their turn would use up the memory.
  if (response.own_bytes() >= service::kLargeResponse) CO_TRYV(request.reserve_answer(response.own_bytes()));
  co_return response;
}

}  // namespace cc::api

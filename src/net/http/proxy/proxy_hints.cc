#include "net/http/proxy/proxy_hints.h"

#include <algorithm>
#include <cstdint>

#include "base/text/text.h"

namespace cc::http {

bool has_forwarded_header(const Request& request) {
  return !request.header("X-Forwarded-For").empty() || !request.header("Forwarded").empty();
}

std::optional<std::chrono::milliseconds> proxy_long_poll_timeout(const Request& request) {
  using std::chrono::milliseconds;
  constexpr std::uint64_t kDay = 86'400'000;
  constexpr milliseconds kMargin{2000};  // for the way back, also on a busy machine
  const std::string_view announced = request.header("x-envoy-expected-rq-timeout-ms");
  if (announced.empty()) return std::nullopt;
  const milliseconds timeout(std::min(parse_uint(announced, "timeout").value_or(0), kDay));
  if (timeout.count() == 0) return std::nullopt;
  return std::max(timeout - kMargin, timeout / 2);
}

}  // namespace cc::http

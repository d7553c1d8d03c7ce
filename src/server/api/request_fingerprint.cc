#include "server/api/request_fingerprint.h"

#include <algorithm>
#include <iterator>
#include <string>

#include <fmt/format.h>

#include "base/crypto/crypto.h"
#include "base/text/text.h"

namespace cc::api {

std::uint64_t fingerprint_of(const http::Request& request, std::string_view secret) {
  // No part has a line break.
  std::string text = fmt::format("{} {}\n", http::to_string(request.method), request.path());
  const auto out = std::back_inserter(text);
  const std::string_view query = std::string_view(request.target).substr(request.path().size());
  auto parameters = split(query.substr(query.empty() ? 0 : 1), '&');
  std::erase_if(parameters, [](std::string_view each) { return each.empty() || each.starts_with("dry_run="); });
  std::ranges::sort(parameters);
  for (const std::string_view parameter : parameters)
    fmt::format_to(out, "&{}", parameter);
  for (const char* name : {"If-Match", "If-None-Match", "X-Config-Emergency"})
    fmt::format_to(out, "\n{}", request.header(name));
  fmt::format_to(out, "\n{}", keyed_hash64(secret, request.body));
  return keyed_hash64(secret, text);
}

}  // namespace cc::api

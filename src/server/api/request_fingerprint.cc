#include "server/api/request_fingerprint.h"

#include <algorithm>
#include <string>

#include "base/crypto/crypto.h"
#include "base/text/text.h"

namespace cc::api {

std::uint64_t compute_request_fingerprint(const http::Request& request, std::string_view secret) {
  // No part has a line break.
  const std::string_view path = request.path();
  std::string text;
  text.reserve(request.target.size() + 64);
  text.append(http::to_string(request.method)).append(" ").append(path).append("\n");
  const std::string_view query = std::string_view(request.target).substr(path.size());
  auto parameters = split(query.substr(query.empty() ? 0 : 1), '&');
  // A client that repeats a request may take its own first attempt as the base.
  std::erase_if(parameters, [](std::string_view parameter) {
    return parameter.empty() || parameter.starts_with("dry_run=") || parameter.starts_with("base_release=");
  });
  std::ranges::sort(parameters);
  for (const std::string_view parameter : parameters)
    text.append("&").append(parameter);
  for (const char* name : {"If-Match", "If-None-Match", "X-Config-Emergency"})
    text.append("\n").append(request.header(name));
  text.append("\n").append(std::to_string(keyed_hash64(secret, request.body)));
  return keyed_hash64(secret, text);
}

void set_request_fingerprints(service::RequestContext& ctx, const service::ServiceSettings& settings,
                              const http::Request& request) {
  ctx.request_fingerprint = compute_request_fingerprint(request, settings.jwt_secret);
  if (!settings.previous_jwt_secret.empty())
    ctx.previous_request_fingerprint = compute_request_fingerprint(request, settings.previous_jwt_secret);
}

}  // namespace cc::api

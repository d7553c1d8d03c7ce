// The URL at which clients reach this server, through the proxies before it.
#pragma once

#include <string>
#include <string_view>

#include "base/result.h"

namespace cc::http {

class Request;

struct ExternalUrl {
  std::string origin{};  // "https://config.example.com:8443"; "": unknown
  std::string path{};    // "/config", or ""; passes validate_base_path()

  std::string to_string() const { return origin + path; }
};

// As parse_server_url(), but "" is an unknown URL.
Result<ExternalUrl> parse_external_url(std::string_view text);

// Server::Options::url, if it is set. Otherwise from the headers Host and X-Forwarded-Proto, and behind a trusted proxy
// X-Forwarded-Host and X-Forwarded-Prefix. A client can choose these headers, so use the result only in the response to
// this request. Call it before Request::start_long_poll().
ExternalUrl resolve_external_url(const Request& request);

// Whether the client used TLS: to this server, to a proxy that sends X-Forwarded-Proto, or to the host of a configured
// https URL. Any client can send this header, so do not use the result for decisions that affect other users.
bool is_https_request(const Request& request);

// Removes `prefix` from the beginning of a request's target, for proxies that leave it there.
void strip_path_prefix(std::string& target, std::string_view prefix);

}  // namespace cc::http

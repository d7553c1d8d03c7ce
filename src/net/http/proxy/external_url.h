// The URL at which clients reach this server through any proxies in front of it.
#pragma once

#include <string>
#include <string_view>

#include "base/result.h"

namespace cc::http {

class Request;

struct ExternalUrl {
  std::string origin{};  // For example, "https://config.example.com:8443". Empty if unknown.
  std::string path{};    // For example, "/config", or empty. Always passes validate_base_path().

  std::string to_string() const { return origin + path; }
};

// Like parse_server_url(), but also accepts "", which means that the URL is unknown.
Result<ExternalUrl> parse_external_url(std::string_view text);

// Returns Server::Options::external_url if it is set, or else the URL that a forwarding server reported. Otherwise
// derives it from Host and X-Forwarded-Proto and, behind a trusted proxy, X-Forwarded-Host and X-Forwarded-Prefix.
// Clients can forge these, so use the result only in the response to this request. Call it before
// Request::start_long_poll(), which frees the headers.
ExternalUrl resolve_external_url(const Request& request);

// Returns true if the client used TLS to reach this server, a proxy that sets X-Forwarded-Proto, or the host of a
// configured https URL. Clients can forge the headers, so do not base decisions that affect other users on it.
bool is_https_request(const Request& request);

// Removes `prefix` from the beginning of a request's target, for proxies that leave it there.
void strip_path_prefix(std::string& target, std::string_view prefix);

}  // namespace cc::http

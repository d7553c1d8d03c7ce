// Blocking requests and mails to the servers of others, with libcurl: object stores, receivers of notifications,
// providers of single sign-on, sources of imports. Certificates are verified, and redirects are not followed.
// Requests to our own nodes use net/http/client/client.h, which the static agent can link.
#pragma once

#include <chrono>
#include <cstddef>
#include <functional>
#include <limits>
#include <memory>
#include <optional>
#include <stop_token>
#include <string>
#include <string_view>
#include <utility>
#include <vector>

#include "base/result.h"

namespace cc::curl {

struct Url {
  std::string host;    // without the brackets of an IPv6 address
  std::string origin;  // "https://host:8443": without the user, path and query, which often are secrets
};
// Accepts only http:// and https:// with a host. The error does not quote the text.
Result<Url> parse_url(const std::string& text);

using Headers = std::vector<std::pair<std::string, std::string>>;

struct Request {
  std::string method = "GET";
  std::string url{};  // encoded; can contain a user name and a password
  Headers headers{};
  std::string_view body{};  // is not copied
};

struct Response {
  unsigned status = 0;
  Headers headers{};
  std::string body{};

  bool is_success() const { return status >= 200 && status < 300; }
  std::string_view header(std::string_view name) const;  // empty if the header is missing
  std::chrono::seconds retry_after() const;              // 0 unless the header Retry-After is in seconds
};

struct MailServer {
  std::string url{};  // smtp://host:port, or smtps:// for TLS from the start
  std::string username{}, password{};
  enum class StartTls { required, opportunistic, never } start_tls = StartTls::required;
};
struct Mail {
  std::string from{};  // addresses without names
  std::vector<std::string> to{};
  std::string raw_message{};  // including the header fields (RFC 5322)
};

enum class TrustPolicy {
  file_or_system,   // only the CA file; without one, the CAs of the system and that of this host's installation
  file_and_system,  // the CA file, if there is one, and the CAs of the system
};
enum class IpVersion { any, v4, v6 };

struct TransferOptions {
  std::string ca_file{};  // PEM
  TrustPolicy trust_policy = TrustPolicy::file_or_system;
  // Empty: none. Not set: that of https_proxy, http_proxy and no_proxy, but none for a loopback address.
  std::optional<std::string> proxy{};
  std::chrono::milliseconds timeout{35'000};
  bool timeout_only_if_stalled = false;  // a transfer may take any time while it makes progress
  std::size_t max_body_bytes = std::numeric_limits<std::size_t>::max();
  bool normalize_path = false;  // "/a/../b" is sent as "/b"
  std::stop_token stop{};
  std::chrono::milliseconds stop_grace_period{0};  // how long a running request may still take
  // Is asked for each IP address just before the connection is opened, so that DNS cannot change in between.
  std::function<bool(const std::string& address)> is_address_allowed{};
  IpVersion ip_version = IpVersion::any;
  bool force_new_connection = false;  // neither uses an open connection nor leaves one
};

enum class TransferFailure {
  none,
  invalid_url,
  unknown_host,
  unreadable_ca_file,
  untrusted_certificate,
  timeout,
  too_large,
  other
};

struct RejectedRecipient {
  std::string address{};
  std::string reply{};  // "550 no such user"
};

struct TransferResult {
  Response response{};  // what has arrived, also after a failure; at most TransferOptions::max_body_bytes of the body
  TransferFailure failure = TransferFailure::none;
  std::string error_message{};                           // in the words of libcurl
  std::vector<RejectedRecipient> rejected_recipients{};  // of a mail, which fails only if all are refused
};

// Keeps its connection for the next request. Not thread-safe.
class Client {
 public:
  Client();

  // Returns a response with any status. Errors name only the origin of the URL.
  Result<Response> send(const Request& request, const TransferOptions& options);
  // For callers that retry, continue, or have their own errors.
  TransferResult transfer(const Request& request, const TransferOptions& options);
  TransferResult send_mail(const MailServer& server, const Mail& mail, const TransferOptions& options);

 private:
  std::unique_ptr<void, void (*)(void*)> handle_;
};

}  // namespace cc::curl

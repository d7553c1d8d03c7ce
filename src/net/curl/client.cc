#include "net/curl/client.h"

#include <arpa/inet.h>
#include <netinet/in.h>
#include <sys/socket.h>

#include <algorithm>
#include <array>
#include <cstdint>
#include <cstring>

#include <curl/curl.h>
#include <fmt/format.h>

#include "base/clock.h"
#include "base/text/text.h"
#include "net/curl/ca_store.h"
#include "net/curl/errors.h"

namespace cc::curl {
namespace {

constexpr long kMinBytesPerSecond = 1000;
constexpr std::size_t kMaxHeaderBytes = 256u << 10;

using SlistPtr = std::unique_ptr<curl_slist, decltype(&curl_slist_free_all)>;

void slist_append(SlistPtr& list, const std::string& line) {
  list.reset(curl_slist_append(list.release(), line.c_str()));
}

std::string get_url_part(CURLU* url, CURLUPart part) {
  char* text = nullptr;
  if (curl_url_get(url, part, &text, 0) != CURLUE_OK) return {};
  std::string out(text);
  curl_free(text);
  return out;
}

std::string_view find_header(const Headers& headers, std::string_view name) {
  const auto found =
      std::ranges::find_if(headers, [&](const auto& header) { return equals_ignore_case(header.first, name); });
  return found == headers.end() ? std::string_view() : std::string_view(found->second);
}

bool is_loopback(const std::string& host) {
  in_addr v4{};
  if (::inet_pton(AF_INET, host.c_str(), &v4) == 1) return host.starts_with("127.");
  return host == "::1" || equals_ignore_case(host, "localhost");
}

// An IPv4 address that is embedded in an IPv6 address (RFC 6052) is returned as IPv4.
std::string format_sockaddr(const sockaddr& address) {
  std::array<char, INET6_ADDRSTRLEN> text{};
  if (address.sa_family == AF_INET) {
    sockaddr_in v4{};
    std::memcpy(&v4, &address, sizeof v4);
    ::inet_ntop(AF_INET, &v4.sin_addr, text.data(), text.size());
  } else if (address.sa_family == AF_INET6) {
    sockaddr_in6 v6{};
    std::memcpy(&v6, &address, sizeof v6);
    constexpr std::array<unsigned char, 12> kNat64Prefix{0, 0x64, 0xff, 0x9b};
    const unsigned char* const bytes = v6.sin6_addr.s6_addr;
    if (std::equal(kNat64Prefix.begin(), kNat64Prefix.end(), bytes)) {
      ::inet_ntop(AF_INET, bytes + kNat64Prefix.size(), text.data(), text.size());
    } else {
      ::inet_ntop(AF_INET6, bytes, text.data(), text.size());
    }
  }
  return text.data();
}

TransferFailure to_transfer_failure(CURLcode code) {
  switch (code) {
    case CURLE_OK:
      return TransferFailure::none;
    case CURLE_URL_MALFORMAT:
    case CURLE_UNSUPPORTED_PROTOCOL:
      return TransferFailure::invalid_url;
    case CURLE_COULDNT_RESOLVE_HOST:
      return TransferFailure::unknown_host;
    case CURLE_SSL_CACERT_BADFILE:
      return TransferFailure::unreadable_ca_file;
    case CURLE_PEER_FAILED_VERIFICATION:
      return TransferFailure::untrusted_certificate;
    case CURLE_OPERATION_TIMEDOUT:
      return TransferFailure::timeout;
    default:
      return TransferFailure::other;
  }
}

// The state of one transfer, and the callbacks of libcurl.
struct TransferState {
  const TransferOptions& options;
  Response response{};
  std::size_t header_bytes = 0;
  bool too_large = false;
  SteadyTime abort_at{};  // set after a stop request

  static std::size_t on_body(char* bytes, std::size_t, std::size_t size, void* data) {
    auto& self = *static_cast<TransferState*>(data);
    const std::size_t accepted = std::min(size, self.options.max_body_bytes - self.response.body.size());
    self.response.body.append(bytes, accepted);
    self.too_large = accepted < size;
    return accepted;
  }
  static std::size_t on_header(char* bytes, std::size_t, std::size_t size, void* data) {
    auto& self = *static_cast<TransferState*>(data);
    self.header_bytes += size;
    if (self.header_bytes > kMaxHeaderBytes) return 0;
    const std::string_view line(bytes, size);
    if (line.starts_with("HTTP/")) self.response.headers.clear();  // keeps only those of the last response
    if (const std::size_t colon = line.find(':'); colon != std::string_view::npos)
      self.response.headers.emplace_back(trim(line.substr(0, colon)), trim(line.substr(colon + 1)));
    return size;
  }
  static int on_progress(void* data, curl_off_t, curl_off_t, curl_off_t, curl_off_t) {
    auto& self = *static_cast<TransferState*>(data);
    if (!self.options.stop.stop_requested()) return 0;
    if (self.abort_at == SteadyTime()) self.abort_at = steady_now() + self.options.stop_grace_period;
    return steady_now() >= self.abort_at ? 1 : 0;
  }
  static CURLcode set_trusted_cas(CURL*, void* ssl_context, void* data) {
    const TransferOptions& options = static_cast<TransferState*>(data)->options;
    return install_ca_store(ssl_context, options.ca_file, options.trust_policy) ? CURLE_OK : CURLE_SSL_CACERT_BADFILE;
  }
  static curl_socket_t open_socket(void* data, curlsocktype, curl_sockaddr* address) {
    const TransferOptions& options = static_cast<TransferState*>(data)->options;
    if (options.is_address_allowed && !options.is_address_allowed(format_sockaddr(address->addr)))
      return CURL_SOCKET_BAD;
    return ::socket(address->family, address->socktype | SOCK_CLOEXEC, address->protocol);
  }
};

std::size_t read_mail_body(char* buffer, std::size_t, std::size_t size, void* data) {
  auto& rest = *static_cast<std::string_view*>(data);
  const std::size_t copied = rest.copy(buffer, size);
  rest.remove_prefix(copied);
  return copied;
}

// libcurl reports rejected recipients only in its debug trace of the SMTP commands.
struct RecipientTrace {
  std::string pending_recipient{};  // the recipient whose reply comes next
  std::vector<RejectedRecipient> rejected_recipients{};

  static int on_debug(CURL*, curl_infotype type, char* bytes, std::size_t size, void* data) {
    constexpr std::string_view kCommand = "RCPT TO:<";
    auto& self = *static_cast<RecipientTrace*>(data);
    const std::string_view line(bytes, size);
    if (type == CURLINFO_HEADER_OUT && line.starts_with(kCommand)) {
      self.pending_recipient = line.substr(kCommand.size(), line.rfind('>') - kCommand.size());
    } else if (type == CURLINFO_HEADER_IN && !self.pending_recipient.empty()) {
      if (!line.starts_with('2'))
        self.rejected_recipients.push_back(
            {.address = self.pending_recipient, .reply = std::string(line.substr(0, line.find_first_of("\r\n")))});
      self.pending_recipient.clear();
    }
    return 0;
  }
};

void set_connection_options(CURL* c, const TransferOptions& options) {
  const auto timeout = static_cast<long>(options.timeout.count());
  curl_easy_setopt(c, CURLOPT_NOSIGNAL, 1L);
  curl_easy_setopt(c, CURLOPT_QUICK_EXIT, 1L);  // does not wait for a DNS lookup that hangs
  curl_easy_setopt(c, CURLOPT_CONNECTTIMEOUT_MS, timeout);
  if (options.timeout_only_if_stalled) {
    curl_easy_setopt(c, CURLOPT_LOW_SPEED_LIMIT, kMinBytesPerSecond);
    curl_easy_setopt(c, CURLOPT_LOW_SPEED_TIME, std::max(1L, timeout / 1000));
  } else {
    curl_easy_setopt(c, CURLOPT_TIMEOUT_MS, timeout);
  }
  if (options.proxy) curl_easy_setopt(c, CURLOPT_PROXY, options.proxy->c_str());
  if (options.ip_version != IpVersion::any) {
    curl_easy_setopt(c, CURLOPT_IPRESOLVE,
                     static_cast<long>(options.ip_version == IpVersion::v6 ? CURL_IPRESOLVE_V6 : CURL_IPRESOLVE_V4));
  }
  if (options.force_new_connection) {
    curl_easy_setopt(c, CURLOPT_FRESH_CONNECT, 1L);
    curl_easy_setopt(c, CURLOPT_FORBID_REUSE, 1L);
  }
}

// Adds what all protocols have in common to the options of the handle, and runs the transfer.
TransferResult perform(CURL* c, const std::string& url, const TransferOptions& options) {
  if (c == nullptr) return {.failure = TransferFailure::other, .error_message = curl_easy_strerror(CURLE_FAILED_INIT)};
  TransferState state{.options = options};
  std::array<char, CURL_ERROR_SIZE> cause{};
  curl_easy_setopt(c, CURLOPT_URL, url.c_str());
  curl_easy_setopt(c, CURLOPT_ERRORBUFFER, cause.data());
  set_connection_options(c, options);
  if (!options.ca_file.empty()) curl_easy_setopt(c, CURLOPT_CAINFO, options.ca_file.c_str());
  if (curl_easy_setopt(c, CURLOPT_SSL_CTX_FUNCTION, &TransferState::set_trusted_cas) == CURLE_OK) {
    const char* const none = nullptr;
    curl_easy_setopt(c, CURLOPT_SSL_CTX_DATA, &state);
    curl_easy_setopt(c, CURLOPT_CAINFO, none);
    curl_easy_setopt(c, CURLOPT_CAPATH, none);
  }
  curl_easy_setopt(c, CURLOPT_WRITEFUNCTION, &TransferState::on_body);
  curl_easy_setopt(c, CURLOPT_WRITEDATA, &state);
  curl_easy_setopt(c, CURLOPT_HEADERFUNCTION, &TransferState::on_header);
  curl_easy_setopt(c, CURLOPT_HEADERDATA, &state);
  curl_easy_setopt(c, CURLOPT_NOPROGRESS, 0L);
  curl_easy_setopt(c, CURLOPT_XFERINFOFUNCTION, &TransferState::on_progress);
  curl_easy_setopt(c, CURLOPT_XFERINFODATA, &state);
  curl_easy_setopt(c, CURLOPT_OPENSOCKETFUNCTION, &TransferState::open_socket);
  curl_easy_setopt(c, CURLOPT_OPENSOCKETDATA, &state);

  const CURLcode code = curl_easy_perform(c);
  long status = 0;
  curl_easy_getinfo(c, CURLINFO_RESPONSE_CODE, &status);
  curl_easy_reset(c);  // Drops the options, which point into this stack frame, but keeps the connection.
  state.response.status = static_cast<unsigned>(std::max(status, 0L));
  if (code == CURLE_OK) return {.response = std::move(state.response)};
  return {.response = std::move(state.response),
          .failure = state.too_large ? TransferFailure::too_large : to_transfer_failure(code),
          .error_message = cause.front() != '\0' ? cause.data() : curl_easy_strerror(code)};
}

CURL* new_handle() {
  static const CURLcode ready = curl_global_init(CURL_GLOBAL_DEFAULT);
  return ready == CURLE_OK ? curl_easy_init() : nullptr;
}

}  // namespace

Result<UrlOrigin> parse_url_origin(const std::string& text) {
  const std::unique_ptr<CURLU, decltype(&curl_url_cleanup)> url(curl_url(), &curl_url_cleanup);
  if (!text.contains("://") || curl_url_set(url.get(), CURLUPART_URL, text.c_str(), 0) != CURLUE_OK)
    return fail(errors::RemoteUrlInvalid{});
  const std::string scheme = get_url_part(url.get(), CURLUPART_SCHEME), host = get_url_part(url.get(), CURLUPART_HOST),
                    port = get_url_part(url.get(), CURLUPART_PORT);
  if ((scheme != "http" && scheme != "https") || host.empty()) return fail(errors::RemoteUrlInvalid{});
  return UrlOrigin{.host = host.starts_with('[') ? host.substr(1, host.size() - 2) : host,
                   .origin = fmt::format("{}://{}{}{}", scheme, host, port.empty() ? "" : ":", port)};
}

std::string_view Response::header(std::string_view name) const {
  return find_header(headers, name);
}

std::chrono::seconds Response::retry_after() const {
  const std::uint64_t seconds = parse_uint(header("retry-after"), "Retry-After").value_or(0);
  return std::chrono::seconds(std::min<std::uint64_t>(seconds, std::numeric_limits<std::int32_t>::max()));
}

Client::Client() : handle_(new_handle(), &curl_easy_cleanup) {}

Result<Response> Client::send(const Request& request, const TransferOptions& options) {
  TRY(const UrlOrigin url, parse_url_origin(request.url));
  TransferResult result = transfer(request, options);
  switch (result.failure) {
    case TransferFailure::none:
      return std::move(result.response);
    case TransferFailure::unreadable_ca_file:
      return fail(errors::RemoteCaFileUnreadable{.file = options.ca_file});
    case TransferFailure::untrusted_certificate:
      return fail(errors::RemoteNotTrusted{.server = url.origin, .cause = result.error_message});
    case TransferFailure::timeout:
      return fail(errors::RemoteTimeout{.server = url.origin, .milliseconds = options.timeout.count()});
    case TransferFailure::too_large:
      return fail(errors::RemoteResponseTooLarge{.server = url.origin, .bytes = options.max_body_bytes});
    default:
      return fail(errors::RemoteUnreachable{.server = url.origin, .cause = result.error_message});
  }
}

TransferResult Client::transfer(const Request& request, const TransferOptions& options) {
  const Result<UrlOrigin> url = parse_url_origin(request.url);
  if (!url) return {.failure = TransferFailure::invalid_url, .error_message = curl_easy_strerror(CURLE_URL_MALFORMAT)};
  SlistPtr headers(nullptr, &curl_slist_free_all);
  // A name without a value removes a default header of libcurl.
  slist_append(headers, "Expect:");
  if (find_header(request.headers, "content-type").empty()) slist_append(headers, "Content-Type:");
  for (const auto& [name, value] : request.headers)
    slist_append(headers, fmt::format("{}: {}", name, value));

  CURL* const c = handle_.get();
  curl_easy_setopt(c, CURLOPT_PROTOCOLS_STR, "http,https");
  curl_easy_setopt(c, CURLOPT_HTTP_VERSION, CURL_HTTP_VERSION_1_1);
  curl_easy_setopt(c, CURLOPT_USERAGENT, "config-center/" CC_VERSION);
  curl_easy_setopt(c, CURLOPT_HTTPHEADER, headers.get());
  curl_easy_setopt(c, CURLOPT_PATH_AS_IS, options.normalize_path ? 0L : 1L);
  if (!options.proxy && is_loopback(url->host)) curl_easy_setopt(c, CURLOPT_PROXY, "");
  if (request.method == "HEAD") {
    curl_easy_setopt(c, CURLOPT_NOBODY, 1L);
  } else {
    curl_easy_setopt(c, CURLOPT_CUSTOMREQUEST, request.method.c_str());
  }
  if (request.method == "PUT" || request.method == "POST") {
    curl_easy_setopt(c, CURLOPT_POSTFIELDSIZE_LARGE, static_cast<curl_off_t>(request.body.size()));
    curl_easy_setopt(c, CURLOPT_POSTFIELDS, request.body.empty() ? "" : request.body.begin());
  }
  return perform(c, request.url, options);
}

TransferResult Client::send_mail(const MailServer& server, const Mail& mail, const TransferOptions& options) {
  using StartTls = MailServer::StartTls;
  const long tls = server.start_tls == StartTls::required        ? CURLUSESSL_ALL
                   : server.start_tls == StartTls::opportunistic ? CURLUSESSL_TRY
                                                                 : CURLUSESSL_NONE;
  SlistPtr to(nullptr, &curl_slist_free_all);
  for (const std::string& recipient : mail.to)
    slist_append(to, recipient);
  std::string_view rest = mail.raw_message;

  CURL* const c = handle_.get();
  curl_easy_setopt(c, CURLOPT_PROTOCOLS_STR, "smtp,smtps");
  curl_easy_setopt(c, CURLOPT_USE_SSL, tls);
  if (!server.username.empty()) {
    curl_easy_setopt(c, CURLOPT_USERNAME, server.username.c_str());
    curl_easy_setopt(c, CURLOPT_PASSWORD, server.password.c_str());
  }
  curl_easy_setopt(c, CURLOPT_MAIL_FROM, mail.from.c_str());
  curl_easy_setopt(c, CURLOPT_MAIL_RCPT, to.get());
  curl_easy_setopt(c, CURLOPT_MAIL_RCPT_ALLLOWFAILS, 1L);  // an invalid recipient does not affect the others
  curl_easy_setopt(c, CURLOPT_UPLOAD, 1L);
  curl_easy_setopt(c, CURLOPT_READFUNCTION, &read_mail_body);
  curl_easy_setopt(c, CURLOPT_READDATA, &rest);
  RecipientTrace trace;
  curl_easy_setopt(c, CURLOPT_DEBUGFUNCTION, &RecipientTrace::on_debug);
  curl_easy_setopt(c, CURLOPT_DEBUGDATA, &trace);
  curl_easy_setopt(c, CURLOPT_VERBOSE, 1L);
  TransferResult result = perform(c, server.url, options);
  result.rejected_recipients = std::move(trace.rejected_recipients);
  return result;
}

}  // namespace cc::curl

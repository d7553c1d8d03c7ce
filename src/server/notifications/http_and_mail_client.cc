#include "server/notifications/http_and_mail_client.h"

#include <arpa/inet.h>
#include <netinet/in.h>
#include <sys/socket.h>

#include <algorithm>
#include <array>
#include <cstring>

#include <curl/curl.h>
#include <fmt/format.h>

#include "base/clock.h"
#include "base/text/text.h"
#include "server/identity/address.h"
#include "server/notifications/ca_store.h"

namespace cc::notifications {
namespace {

constexpr std::size_t kKeptOfAnswer = 4u << 10, kLargestAnswer = 1u << 20;
constexpr std::chrono::hours kLongestWait{1};
constexpr std::chrono::milliseconds kGraceAtStop{500};

using List = std::unique_ptr<curl_slist, decltype(&curl_slist_free_all)>;
using Url = std::unique_ptr<CURLU, decltype(&curl_url_cleanup)>;

void add(List& list, const std::string& line) {
  list.reset(curl_slist_append(list.release(), line.c_str()));
}

std::string part_of(const Url& url, CURLUPart part) {
  char* text = nullptr;
  if (curl_url_get(url.get(), part, &text, 0) != CURLUE_OK) return {};
  std::string out(text);
  curl_free(text);
  return out;
}

Url parse_url(const std::string& text) {
  Url url(curl_url(), &curl_url_cleanup);
  if (curl_url_set(url.get(), CURLUPART_URL, text.c_str(), 0) != CURLUE_OK) url.reset();
  return url;
}

// Without the brackets of an IPv6 address.
std::string host_in(const Url& url) {
  std::string host = part_of(url, CURLUPART_HOST);
  return host.starts_with('[') && host.ends_with(']') ? host.substr(1, host.size() - 2) : host;
}

// An IPv4 address that is embedded in an IPv6 address (RFC 6052) is returned as IPv4.
std::string text_of_address(const sockaddr& address) {
  std::array<char, INET6_ADDRSTRLEN> text{};
  if (address.sa_family == AF_INET) {
    sockaddr_in v4{};
    std::memcpy(&v4, &address, sizeof v4);
    ::inet_ntop(AF_INET, &v4.sin_addr, text.data(), text.size());
  } else if (address.sa_family == AF_INET6) {
    sockaddr_in6 v6{};
    std::memcpy(&v6, &address, sizeof v6);
    constexpr std::array<unsigned char, 12> kTranslated{0, 0x64, 0xff, 0x9b};
    const unsigned char* const bytes = v6.sin6_addr.s6_addr;
    if (std::equal(kTranslated.begin(), kTranslated.end(), bytes)) {
      ::inet_ntop(AF_INET, bytes + kTranslated.size(), text.data(), text.size());
    } else {
      ::inet_ntop(AF_INET6, bytes, text.data(), text.size());
    }
  }
  return text.data();
}

// Like NO_PROXY of curl and others: a host, or a domain with all its subdomains.
bool is_listed(std::string_view host, std::string_view list) {
  return std::ranges::any_of(split(list, ','), [&](std::string_view each) {
    each = trim(each);
    if (each == "*") return true;
    if (each.starts_with('.')) each.remove_prefix(1);
    if (each.empty() || host.size() < each.size()) return false;
    const std::string_view end = host.substr(host.size() - each.size());
    return equal_ignoring_case(end, each) && (end.size() == host.size() || host[host.size() - end.size() - 1] == '.');
  });
}

}  // namespace

Result<> check_url(const OutgoingOptions& options, const std::string& text) {
  const Url url = parse_url(text);
  const std::string scheme = url ? part_of(url, CURLUPART_SCHEME) : "";
  if ((scheme != "http" && scheme != "https") || host_in(url).empty() || !text.contains("://")) {
    // Not quoted, because it can contain a password.
    return fail(Code::invalid_argument, "the address is invalid: use the form https://HOST/PATH");
  }
  const std::string host = host_in(url);
  return identity::is_address(host) ? check_address(options.address_policy, host) : Result<>();
}

std::string server_of(const std::string& text) {
  const Url url = parse_url(text);
  if (!url) return {};
  const std::string port = part_of(url, CURLUPART_PORT);
  return fmt::format("{}://{}{}{}", part_of(url, CURLUPART_SCHEME), part_of(url, CURLUPART_HOST),
                     port.empty() ? "" : ":", port);
}

struct Outgoing::Impl {
  explicit Impl(OutgoingOptions from) : options(std::move(from)) {
    static const CURLcode ready = curl_global_init(CURL_GLOBAL_DEFAULT);
    if (ready == CURLE_OK) curl.reset(curl_easy_init());
  }

  void begin(const std::string& url);
  Result<OutgoingAnswer> perform(const std::stop_token& asked_to_stop);
  Result<OutgoingAnswer> post(const Post& request, const std::stop_token& asked_to_stop, bool to_each);
  Result<OutgoingAnswer> get(const std::string& url, const std::stop_token& asked_to_stop, const std::string& bearer);
  // Sets the options that GET and POST have in common. `headers` must exist until perform() has returned.
  Result<> begin_request(const std::string& url, bool to_each, List& headers);
  Error failure(CURLcode code) const;

  static std::size_t take_body(char* bytes, std::size_t, std::size_t size, void* self) {
    auto& impl = *static_cast<Impl*>(self);
    std::string& body = impl.answer.body;
    body.append(bytes, std::min(size, impl.most_kept - body.size()));
    impl.received += size;
    return impl.received > kLargestAnswer ? 0 : size;
  }
  static std::size_t take_header(char* bytes, std::size_t, std::size_t size, void* self) {
    constexpr std::string_view kRetryAfter = "retry-after:";
    const std::string_view line(bytes, size);
    if (line.size() > kRetryAfter.size() && equal_ignoring_case(line.substr(0, kRetryAfter.size()), kRetryAfter)) {
      const auto seconds = parse_uint(trim(line.substr(kRetryAfter.size())), "Retry-After");
      if (seconds && *seconds <= std::chrono::seconds(kLongestWait).count())
        static_cast<Impl*>(self)->answer.retry_after = std::chrono::seconds(*seconds);
    }
    return size;
  }
  static std::size_t give_mail(char* to, std::size_t, std::size_t size, void* self) {
    std::string_view& rest = static_cast<Impl*>(self)->sending;
    const std::size_t given = rest.copy(to, size);
    rest.remove_prefix(given);
    return given;
  }
  static int look(void* self, curl_off_t, curl_off_t, curl_off_t, curl_off_t) {
    auto& impl = *static_cast<Impl*>(self);
    if (!impl.stop.stop_requested()) return 0;
    // A short grace period: if the response still arrives, the next leader does not send the message again.
    if (impl.ends == Mono()) impl.ends = mono_now() + kGraceAtStop;
    return mono_now() >= impl.ends ? 1 : 0;
  }
  static CURLcode set_trusted_cas(CURL*, void* ssl_context, void* self) {
    const std::string& chosen = static_cast<Impl*>(self)->options.ca_file;
    static const curl_version_info_data* const usual = curl_version_info(CURLVERSION_NOW);
    const std::string file = !chosen.empty() || usual->cainfo == nullptr ? chosen : std::string(usual->cainfo);
    const std::string folder = usual->capath == nullptr ? "" : usual->capath;
    return use_ca_store(ssl_context, file, folder) ? CURLE_OK : CURLE_SSL_CACERT_BADFILE;
  }
  // Checks the address that is used for this connection, because DNS can have changed since an earlier check.
  static curl_socket_t open_socket(void* self, curlsocktype, curl_sockaddr* address) {
    auto& impl = *static_cast<Impl*>(self);
    const std::string text = text_of_address(address->addr);
    if (std::ranges::find(impl.done, text) != impl.done.end()) return CURL_SOCKET_BAD;
    if (impl.checks_reach) {
      if (const auto reached = check_address(impl.options.address_policy, text); !reached) {
        impl.refused = reached.error().message;
        return CURL_SOCKET_BAD;
      }
    }
    impl.tried = text;
    return ::socket(address->family, address->socktype | SOCK_CLOEXEC, address->protocol);
  }

  const OutgoingOptions options;
  std::unique_ptr<CURL, decltype(&curl_easy_cleanup)> curl{nullptr, &curl_easy_cleanup};
  // State of the current request.
  std::stop_token stop;
  Mono ends{};  // when the request is aborted; set after a stop request
  OutgoingAnswer answer;
  std::size_t received = 0, most_kept = kKeptOfAnswer;
  std::string_view sending;
  bool checks_reach = true, only_v6 = false, unknown_host = false;
  std::string refused, tried;
  std::vector<std::string> done;  // addresses that have already received the request
  std::array<char, CURL_ERROR_SIZE> reason{};
};

void Outgoing::Impl::begin(const std::string& url) {
  CURL* const c = curl.get();
  curl_easy_reset(c);  // keeps the connection open
  const auto patience = static_cast<long>(options.timeout.count());
  curl_easy_setopt(c, CURLOPT_URL, url.c_str());
  curl_easy_setopt(c, CURLOPT_NOSIGNAL, 1L);
  curl_easy_setopt(c, CURLOPT_QUICK_EXIT, 1L);  // does not wait for a DNS lookup that hangs
  curl_easy_setopt(c, CURLOPT_TIMEOUT_MS, patience);
  curl_easy_setopt(c, CURLOPT_CONNECTTIMEOUT_MS, patience);
  curl_easy_setopt(c, CURLOPT_PROXY, "");  // ignores the environment variables
  curl_easy_setopt(c, CURLOPT_ERRORBUFFER, reason.data());
  if (!options.ca_file.empty()) curl_easy_setopt(c, CURLOPT_CAINFO, options.ca_file.c_str());
  if (curl_easy_setopt(c, CURLOPT_SSL_CTX_FUNCTION, &Impl::set_trusted_cas) == CURLE_OK) {
    const char* const none = nullptr;
    curl_easy_setopt(c, CURLOPT_SSL_CTX_DATA, this);
    curl_easy_setopt(c, CURLOPT_CAINFO, none);
    curl_easy_setopt(c, CURLOPT_CAPATH, none);
  }
  curl_easy_setopt(c, CURLOPT_WRITEFUNCTION, &Impl::take_body);
  curl_easy_setopt(c, CURLOPT_WRITEDATA, this);
  curl_easy_setopt(c, CURLOPT_HEADERFUNCTION, &Impl::take_header);
  curl_easy_setopt(c, CURLOPT_HEADERDATA, this);
  curl_easy_setopt(c, CURLOPT_NOPROGRESS, 0L);
  curl_easy_setopt(c, CURLOPT_XFERINFOFUNCTION, &Impl::look);
  curl_easy_setopt(c, CURLOPT_XFERINFODATA, this);
  curl_easy_setopt(c, CURLOPT_OPENSOCKETFUNCTION, &Impl::open_socket);
  curl_easy_setopt(c, CURLOPT_OPENSOCKETDATA, this);
  answer = {};
  received = 0;
  most_kept = kKeptOfAnswer;
  refused.clear();
  tried.clear();
  reason.front() = '\0';
}

Error Outgoing::Impl::failure(CURLcode code) const {
  if (stop.stop_requested()) return {Code::unavailable, "the node is stopping"};
  if (!refused.empty() && tried.empty()) return {Code::permission_denied, refused};
  if (code == CURLE_OPERATION_TIMEDOUT)
    return {Code::timeout, fmt::format("no answer within {}", format_duration(options.timeout))};
  if (code == CURLE_SSL_CACERT_BADFILE)
    return {Code::unavailable, "the CA certificates cannot be read: check notifications.ca_file"};
  return {Code::unavailable, reason.front() != '\0' ? reason.data() : curl_easy_strerror(code)};
}

Result<OutgoingAnswer> Outgoing::Impl::perform(const std::stop_token& asked_to_stop) {
  stop = asked_to_stop;
  ends = {};
  const CURLcode code = curl_easy_perform(curl.get());
  unknown_host = code == CURLE_COULDNT_RESOLVE_HOST;
  long status = 0;
  curl_easy_getinfo(curl.get(), CURLINFO_RESPONSE_CODE, &status);
  answer.status = static_cast<unsigned>(std::max(status, 0L));
  const bool too_long = code == CURLE_WRITE_ERROR && received > kLargestAnswer;  // the beginning is sufficient
  if (code != CURLE_OK && !too_long) return fail(failure(code));
  return answer;
}

Result<> Outgoing::Impl::begin_request(const std::string& url, bool to_each, List& headers) {
  if (!curl) return fail(Code::internal, "libcurl cannot be used on this machine");
  TRYV(check_url(options, url));
  begin(url);
  CURL* const c = curl.get();
  add(headers, "User-Agent: config-center/" CC_VERSION);
  curl_easy_setopt(c, CURLOPT_HTTPHEADER, headers.get());
  curl_easy_setopt(c, CURLOPT_PROTOCOLS_STR, "http,https");
  curl_easy_setopt(c, CURLOPT_HTTP_VERSION, CURL_HTTP_VERSION_1_1);
  checks_reach = options.proxy.empty() || to_each || is_listed(host_in(parse_url(url)), options.no_proxy);
  if (!checks_reach) curl_easy_setopt(c, CURLOPT_PROXY, options.proxy.c_str());
  return {};
}

Result<OutgoingAnswer> Outgoing::Impl::get(const std::string& url, const std::stop_token& asked_to_stop,
                                           const std::string& bearer) {
  List headers(nullptr, &curl_slist_free_all);
  if (!bearer.empty()) add(headers, "Authorization: Bearer " + bearer);
  TRYV(begin_request(url, false, headers));
  most_kept = kLargestAnswer;
  TRY(OutgoingAnswer all, perform(asked_to_stop));
  if (received > kLargestAnswer)
    return fail(Code::exhausted, fmt::format("the answer has more than {}", format_size(kLargestAnswer)));
  return all;
}

Result<OutgoingAnswer> Outgoing::Impl::post(const Post& request, const std::stop_token& asked_to_stop, bool to_each) {
  List headers(nullptr, &curl_slist_free_all);
  add(headers, "Expect:");
  for (const auto& [name, value] : request.headers)
    add(headers, fmt::format("{}: {}", name, value));
  TRYV(begin_request(request.url, to_each, headers));
  CURL* const c = curl.get();
  curl_easy_setopt(c, CURLOPT_POSTFIELDSIZE_LARGE, static_cast<curl_off_t>(request.body.size()));
  curl_easy_setopt(c, CURLOPT_POSTFIELDS, request.body.c_str());
  if (to_each) {
    // An instance with an IPv4 and an IPv6 address gets the request once.
    curl_easy_setopt(c, CURLOPT_IPRESOLVE, static_cast<long>(only_v6 ? CURL_IPRESOLVE_V6 : CURL_IPRESOLVE_V4));
    curl_easy_setopt(c, CURLOPT_FRESH_CONNECT, 1L);
    curl_easy_setopt(c, CURLOPT_FORBID_REUSE, 1L);
  }
  return perform(asked_to_stop);
}

Outgoing::Outgoing(OutgoingOptions options) : impl_(std::make_unique<Impl>(std::move(options))) {}
Outgoing::~Outgoing() = default;
Outgoing::Outgoing(Outgoing&&) noexcept = default;

Result<OutgoingAnswer> Outgoing::post(const Post& request, const std::stop_token& stop) {
  impl_->done.clear();
  return impl_->post(request, stop, false);
}

Result<OutgoingAnswer> Outgoing::get(const std::string& url, const std::stop_token& stop, const std::string& bearer) {
  impl_->done.clear();
  return impl_->get(url, stop, bearer);
}

Result<OutgoingAnswer> Outgoing::post_to_each(const Post& request, const std::stop_token& stop) {
  constexpr std::size_t kMostAddresses = 1000;
  impl_->done.clear();
  impl_->only_v6 = false;
  Result<OutgoingAnswer> first;
  for (std::size_t i = 0; i < kMostAddresses; ++i) {
    auto answer = impl_->post(request, stop, true);
    if (!answer && i == 0 && impl_->unknown_host) {
      impl_->only_v6 = true;
      answer = impl_->post(request, stop, true);
    }
    const bool asked_all = !answer && i != 0 && impl_->tried.empty();
    if (asked_all) break;
    if (i == 0 || (first && first->good())) first = std::move(answer);
    if (impl_->tried.empty()) break;  // no address could be connected
    impl_->done.push_back(impl_->tried);
  }
  return first;
}

Result<OutgoingAnswer> Outgoing::mail(const MailServer& server, const Mail& mail, const std::stop_token& stop) {
  if (!impl_->curl) return fail(Code::internal, "libcurl cannot be used on this machine");
  impl_->done.clear();
  impl_->begin(server.url);
  CURL* const c = impl_->curl.get();
  using StartTls = MailServer::StartTls;
  const long tls = server.start_tls == StartTls::required  ? CURLUSESSL_ALL
                   : server.start_tls == StartTls::offered ? CURLUSESSL_TRY
                                                           : CURLUSESSL_NONE;
  List to(nullptr, &curl_slist_free_all);
  for (const std::string& each : mail.to)
    add(to, each);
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
  curl_easy_setopt(c, CURLOPT_READFUNCTION, &Impl::give_mail);
  curl_easy_setopt(c, CURLOPT_READDATA, impl_.get());
  impl_->sending = mail.text;
  impl_->checks_reach = false;
  return impl_->perform(stop);
}

}  // namespace cc::notifications

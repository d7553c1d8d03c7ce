#include "transport.h"

#include <algorithm>
#include <cstdlib>
#include <new>
#include <sstream>
#include <utility>

#include "settings.h"

namespace config_center::detail {
namespace {

constexpr std::size_t kMaxBodyBytes = 256 << 20;

template <class T, class Result>
std::unique_ptr<T, Result (*)(T*)> wrap_unique(T* pointer, Result (*deleter)(T*)) {
  if (!pointer) throw std::bad_alloc();
  return {pointer, deleter};
}

// Returns "" if the URL is invalid or lacks the part.
std::string url_part(const std::string& url, CURLUPart part) {
  const auto parsed = wrap_unique(curl_url(), curl_url_cleanup);
  char* text = nullptr;
  if (curl_url_set(parsed.get(), CURLUPART_URL, url.c_str(), 0) || curl_url_get(parsed.get(), part, &text, 0))
    return "";
  return static_cast<const char*>(wrap_unique<void>(text, curl_free).get());
}

bool is_loopback(const std::string& host) {
  return host == "localhost" || host == "[::1]" ||
         (host.rfind("127.", 0) == 0 && host.find_first_not_of("0123456789.") == std::string::npos);
}

std::size_t on_body(char* data, std::size_t, std::size_t size, void* context) {
  auto& body = static_cast<Response*>(context)->body;
  if (body.size() + size > kMaxBodyBytes) return 0;
  body.append(data, size);
  return size;
}

std::size_t on_header(char* data, std::size_t, std::size_t size, void* context) {
  auto& response = *static_cast<Response*>(context);
  std::string line(data, size), name, value;
  std::transform(line.begin(), line.end(), line.begin(), [](char c) { return c >= 'A' && c <= 'Z' ? c + 32 : c; });
  std::istringstream stream(line);
  std::getline(stream, name, ':') >> value;
  if (name == "x-config-stale") response.stale = value == "true";
  if (name == "retry-after" && value.find_first_not_of("0123456789") == std::string::npos) {
    response.retry_after = std::chrono::seconds(std::strtoll(value.c_str(), nullptr, 10));
  }
  return size;
}

using Request = std::unique_ptr<CURL, void (*)(CURL*)>;

// `response` gets the body, and must outlive the request.
Request make_request(const std::string& url, Clock::time_point deadline, Response& response) {
  auto request = wrap_unique(curl_easy_init(), curl_easy_cleanup);
  const auto set = [&](CURLoption option, auto value) { curl_easy_setopt(request.get(), option, value); };
  const auto timeout = std::chrono::ceil<std::chrono::milliseconds>(deadline - Clock::now());
  set(CURLOPT_URL, url.c_str());
  set(CURLOPT_USERAGENT, "config-center-cpp/" CONFIG_CENTER_VERSION);
  set(CURLOPT_ACCEPT_ENCODING, "");
  set(CURLOPT_CONNECTTIMEOUT_MS, 2000L);
  set(CURLOPT_TIMEOUT_MS, std::max(static_cast<long>(timeout.count()), 1L));  // 0 would mean no timeout.
  set(CURLOPT_NOSIGNAL, 1L);
  set(CURLOPT_WRITEFUNCTION, on_body);
  set(CURLOPT_WRITEDATA, &response);
#if LIBCURL_VERSION_NUM >= 0x075700
  set(CURLOPT_QUICK_EXIT, 1L);  // Otherwise a timeout and stop() wait for the end of a DNS lookup.
#endif
  return request;
}

}  // namespace

bool is_http_url(const std::string& url) {
  const std::string scheme = url_part(url, CURLUPART_SCHEME);
  return scheme == "http" || scheme == "https";
}

std::string normalize_server_url(const std::string& server) {
  const bool has_scheme = server.find("://") != std::string::npos;
  const std::string url = has_scheme ? server : "http://" + server, scheme = url_part(url, CURLUPART_SCHEME);
  if (!is_http_url(url) || url.find_first_of("@?# ") != std::string::npos) return "";
  std::string port = url_part(url, CURLUPART_PORT), path = url_part(url, CURLUPART_PATH);
  if (port.empty() && !has_scheme) port = "8848";  // like the command line
  path.erase(path.find_last_not_of('/') + 1);
  return scheme + "://" + url_part(url, CURLUPART_HOST) + (port.empty() ? "" : ":" + port) + path;
}

std::string percent_encode(const std::string& name) {
  char* text = curl_easy_escape(nullptr, name.data(), static_cast<int>(name.size()));
  return static_cast<const char*>(wrap_unique<void>(text, curl_free).get());
}

Transport::Transport(const Settings& settings) : settings_(settings) {
  // There is no curl_global_cleanup, because other parts of the program can use libcurl until its end.
  [[maybe_unused]] static const CURLcode initialized = curl_global_init(CURL_GLOBAL_DEFAULT);
  disconnect();
}

Response Transport::post(const std::string& url, const std::string& body, Clock::time_point deadline) {
  const auto headers = wrap_unique(curl_slist_append(nullptr, "Content-Type: application/json"), curl_slist_free_all);
  const auto add_header = [&](const std::string& prefix, const std::string& value) {
    if (!value.empty() && !curl_slist_append(headers.get(), (prefix + value).c_str())) throw std::bad_alloc();
  };
  std::string labels;
  for (const auto& label : settings_.labels) {
    labels += (labels.empty() ? "" : ",") + label;
  }
  add_header("Authorization: Bearer ", read_token(settings_));
  add_header("X-Config-Instance: ", settings_.instance);
  add_header("X-Config-Labels: ", labels);

  Response response;
  char details[CURL_ERROR_SIZE] = "";
  const auto request = make_request(url, deadline, response);
  const auto set = [&](CURLoption option, auto value) { curl_easy_setopt(request.get(), option, value); };
  set(CURLOPT_HTTPHEADER, headers.get());
  set(CURLOPT_POSTFIELDS, body.c_str());
  set(CURLOPT_ERRORBUFFER, details);
  set(CURLOPT_HEADERFUNCTION, on_header);
  set(CURLOPT_HEADERDATA, &response);
  if (is_loopback(url_part(url, CURLUPART_HOST))) set(CURLOPT_PROXY, "");
  if (!settings_.ca_file.empty()) {
    set(CURLOPT_CAINFO, settings_.ca_file.c_str());
    set(CURLOPT_CAPATH, static_cast<const char*>(nullptr));  // Otherwise the system's CAs are trusted, too.
  }
  if (!settings_.cert_file.empty()) set(CURLOPT_SSLCERT, settings_.cert_file.c_str());
  if (!settings_.cert_key_file.empty()) set(CURLOPT_SSLKEY, settings_.cert_key_file.c_str());
  set(CURLOPT_KEYPASSWD, "");  // Otherwise OpenSSL asks on the terminal for the password of an encrypted key.

  const CURLcode result = perform({request.get()}, true).at(request.get());
  response.aborted = result == CURLE_ABORTED_BY_CALLBACK;
  if (result == CURLE_OK) {
    curl_easy_getinfo(request.get(), CURLINFO_RESPONSE_CODE, &response.status);
    return response;
  }
  response.error = *details ? details : curl_easy_strerror(result);
  if (result == CURLE_SSL_CACERT_BADFILE || result == CURLE_SSL_CERTPROBLEM) {
    throw Error(Error::Kind::bad_settings, "Cannot use TLS: " + response.error + ". Give the files in PEM format.");
  }
  return response;
}

std::vector<Response> Transport::get(const std::vector<std::string>& urls, Clock::time_point deadline) {
  std::vector<Response> responses(urls.size());
  std::map<std::size_t, Request> requests;
  std::vector<CURL*> handles;
  for (std::size_t i = 0; i < urls.size(); ++i) {
    if (urls[i].empty()) continue;
    handles.push_back(requests.emplace(i, make_request(urls[i], deadline, responses[i])).first->second.get());
    curl_easy_setopt(handles.back(), CURLOPT_PROXY, "");
    curl_easy_setopt(handles.back(), CURLOPT_FORBID_REUSE, 1L);  // An idle connection could occupy the only worker.
  }
  const auto results = perform(handles, false);
  for (const auto& [i, request] : requests) {
    if (results.at(request.get()) == CURLE_OK)
      curl_easy_getinfo(request.get(), CURLINFO_RESPONSE_CODE, &responses[i].status);
  }
  return responses;
}

// curl_easy_perform would notice stop() only once a second.
std::map<CURL*, CURLcode> Transport::perform(const std::vector<CURL*>& requests, bool is_interruptible) {
  // Only this thread replaces the handle, so it stays valid without the lock, which stop() needs meanwhile.
  CURLM* const multi = [this] {
    const MutexLock lock(mutex_);
    return multi_.get();
  }();
  CURLMcode state = CURLM_OK;
  for (CURL* request : requests) {
    if (state == CURLM_OK) state = curl_multi_add_handle(multi, request);
  }
  int running = static_cast<int>(requests.size()), queued = 0;
  while (state == CURLM_OK && running && !should_abort(is_interruptible)) {
    state = curl_multi_perform(multi, &running);
    if (state == CURLM_OK && running) state = curl_multi_poll(multi, nullptr, 0, 10'000, nullptr);
  }
  std::map<CURL*, CURLcode> results;
  while (const CURLMsg* message = curl_multi_info_read(multi, &queued)) {
    results[message->easy_handle] = message->data.result;
  }
  for (CURL* request : requests) {
    results.emplace(request, state == CURLM_OK ? CURLE_ABORTED_BY_CALLBACK : CURLE_FAILED_INIT);
    curl_multi_remove_handle(multi, request);
  }
  return results;
}

bool Transport::should_abort(bool is_interruptible) {
  const MutexLock lock(mutex_);
  return stopped_ || (is_interruptible && std::exchange(interrupted_, false));
}

// The multi handle owns the connection and the DNS cache.
void Transport::disconnect() {
  auto fresh = wrap_unique(curl_multi_init(), curl_multi_cleanup);
  const MutexLock lock(mutex_);
  multi_.swap(fresh);
}

bool Transport::sleep_until(Clock::time_point deadline) {
  const MutexLock lock(mutex_);
  while (!stopped_ && Clock::now() < deadline) {
    stop_cv_.wait_until(mutex_, deadline);
  }
  return !stopped_;
}

void Transport::stop() {
  const MutexLock lock(mutex_);
  stopped_ = true;
  stop_cv_.notify_all();
  curl_multi_wakeup(multi_.get());
}

void Transport::interrupt() {
  const MutexLock lock(mutex_);
  interrupted_ = true;
  curl_multi_wakeup(multi_.get());
}

bool Transport::is_stopped() {
  const MutexLock lock(mutex_);
  return stopped_;
}

}  // namespace config_center::detail

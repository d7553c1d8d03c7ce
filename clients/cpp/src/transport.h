#pragma once

#include <chrono>
#include <condition_variable>
#include <map>
#include <memory>
#include <string>
#include <vector>

#include <curl/curl.h>

#include "config_center/detail/mutex.h"
#include "config_center/options.h"

// This include must come last.
#include "config_center/detail/annotations_def.h"

namespace config_center::detail {

using Clock = std::chrono::steady_clock;

bool is_http_url(const std::string& url);

// Returns the URL of a server with a scheme and without a final slash, or "" if it is invalid.
std::string normalize_server_url(const std::string& server);

// Escapes `name` for use as one segment of a URL path.
std::string percent_encode(const std::string& name);

struct Response {
  long status = 0;
  std::string error;  // Why there is no complete response. The status is then 0.
  std::string body;
  bool stale = false;
  bool aborted = false;  // by stop() or interrupt()
  std::chrono::seconds retry_after{0};
};

// Sends requests on one connection. Only stop() and interrupt() can be called from another thread.
class Transport {
 public:
  // The settings must come from resolve_settings(), and must outlive this object.
  explicit Transport(const Settings& settings);

  // Blocks until the response arrives, the deadline passes or stop() is called. Network failures are returned in
  // Response::error. Throws Error of the kind bad_settings if the token or a certificate is unusable.
  Response post(const std::string& url, const std::string& body, Clock::time_point deadline);
  // Reads pages of the program itself at the same time, without a proxy, credentials or redirects. The status is 0 for
  // an empty URL, and for a page that cannot be read before the deadline or stop().
  std::vector<Response> get(const std::vector<std::string>& urls, Clock::time_point deadline);
  // Closes the connection and clears the DNS cache, so that the next request can reach another node.
  void disconnect();
  // Sleeps until the deadline, and returns true. After stop(), it returns false immediately.
  bool sleep_until(Clock::time_point deadline);
  // Ends the current request or sleep, and all later ones.
  void stop();
  bool is_stopped();
  // Ends the current post(), or else the next one.
  void interrupt();

 private:
  // Returns the result of each request, which is CURLE_ABORTED_BY_CALLBACK after stop() or interrupt().
  std::map<CURL*, CURLcode> perform(const std::vector<CURL*>& requests, bool is_interruptible);
  bool should_abort(bool is_interruptible);

  const Settings& settings_;
  Mutex mutex_;
  std::condition_variable_any stop_cv_;
  bool stopped_ CONFIG_CENTER_GUARDED_BY(mutex_) = false;
  bool interrupted_ CONFIG_CENTER_GUARDED_BY(mutex_) = false;
  std::unique_ptr<CURLM, decltype(&curl_multi_cleanup)> multi_ CONFIG_CENTER_GUARDED_BY(mutex_){nullptr,
                                                                                                curl_multi_cleanup};
};

}  // namespace config_center::detail

#include "config_center/detail/annotations_undef.h"

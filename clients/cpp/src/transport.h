#pragma once

#include <chrono>
#include <condition_variable>
#include <memory>
#include <mutex>
#include <string>

#include <curl/curl.h>

#include "config_center/options.h"

namespace config_center::detail {

using Clock = std::chrono::steady_clock;

// Returns the URL of a server with a scheme and without a final slash, or "" if it is invalid.
std::string normalize_server_url(const std::string& server);

std::string percent_encode(const std::string& name);

struct Response {
  long status = 0;
  std::string error;  // Why there is no complete response. The status is then 0.
  std::string body;
  bool stale = false;
  std::chrono::seconds retry_after{0};
};

// Sends requests on one connection. Only stop() can be called from another thread.
class Transport {
 public:
  // The settings must be complete, and outlive this object.
  explicit Transport(const Settings& settings);

  // Throws Error of the kind bad_settings if the token or a certificate is unusable.
  Response post(const std::string& url, const std::string& body, Clock::time_point deadline);
  void disconnect();
  // Returns false after stop().
  bool sleep_until(Clock::time_point deadline);
  // Ends the current request or sleep, and all later ones.
  void stop();
  bool is_stopped();

 private:
  CURLcode perform(CURL* request);

  const Settings& settings_;
  std::mutex mutex_;  // Guards stopped_, and the replacement of multi_.
  std::condition_variable stop_cv_;
  bool stopped_ = false;
  std::unique_ptr<CURLM, decltype(&curl_multi_cleanup)> multi_{nullptr, curl_multi_cleanup};
};

}  // namespace config_center::detail

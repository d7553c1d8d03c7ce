#include "server/backup/object_store/http_client.h"

#include <algorithm>
#include <optional>

#include <boost/json.hpp>
#include <fmt/format.h>
#include <pugixml.hpp>

#include "base/async/backoff.h"
#include "base/async/errors.h"
#include "base/text/text.h"
#include "server/backup/errors.h"

namespace cc::backup {
namespace {

constexpr int kAttempts = 8;
constexpr std::chrono::seconds kLongestPause{30};

bool is_passing(unsigned status) {
  return status == 408 || status == 429 || status >= 500;
}

// Whether the body is the part that begins at `first`. rclone sends it with status 200.
bool is_range_from(const HttpResponse& answer, std::uint64_t first) {
  return answer.status == 206 ||
         (answer.status == 200 && answer.header("content-range").starts_with(fmt::format("bytes {}-", first)));
}

std::string without_query(std::string_view url) {
  return std::string(url.substr(0, url.find('?')));  // the query may contain a signature
}

bool is_for_good(curl::Failure failure) {
  return failure == curl::Failure::untrusted || failure == curl::Failure::unreadable_ca_file ||
         failure == curl::Failure::invalid_url;
}

std::unexpected<Error> no_response(const curl::Transfer& done, const std::string& url, const curl::Options& options) {
  if (done.failure == curl::Failure::unreadable_ca_file)
    return fail(errors::StoreCaFileUnreadable{.url = without_query(url), .file = options.ca_file});
  const Code code = done.failure == curl::Failure::untrusted ? Code::permission_denied
                    : is_for_good(done.failure)              ? Code::invalid_argument
                                                             : Code::unavailable;
  return fail(code, errors::StoreUnreachable{.url = without_query(url), .cause = done.cause});
}

void pause_after(const curl::Transfer& done, Backoff& backoff, const std::stop_token& stop) {
  if (done.failure == curl::Failure::none)
    interruptible_sleep(std::min(done.response.retry_after(), kLongestPause), stop);
  backoff.wait(stop);
}

std::string said_in_xml(const std::string& body) {
  pugi::xml_document document;
  if (!document.load_buffer(body.data(), body.size())) return {};
  const pugi::xml_node of_sts = document.child("ErrorResponse").child("Error");
  const pugi::xml_node error = of_sts.empty() ? document.child("Error") : of_sts;
  const std::string code = error.child_value("Code");
  return code.empty() ? code : fmt::format("{}: {}", code, error.child_value("Message"));
}

std::string said_in_json(const std::string& body) {
  boost::system::error_code wrong;
  const auto parsed = boost::json::parse(body, wrong);
  if (wrong || !parsed.is_object()) return {};
  if (const auto* description = parsed.get_object().if_contains("error_description");
      description && description->is_string())
    return std::string(description->get_string());
  const auto* error = parsed.get_object().if_contains("error");
  if (error == nullptr || !error->is_object()) return {};
  const auto* message = error->get_object().if_contains("message");
  return message != nullptr && message->is_string() ? std::string(message->get_string()) : std::string();
}

}  // namespace

HttpClient::HttpClient(const Options& options)
    : options_{.ca_file = options.ca_file,
               .trust = curl::Trust::file_and_system,
               .timeout = options.timeout,
               .timeout_only_if_stalled = true,
               .stop = options.stop} {
  if (options.without_proxy) options_.proxy = "";
}

Result<HttpResponse> HttpClient::send(const Make& make, const Again& again) {
  Backoff backoff;
  for (int attempt = 1;; ++attempt) {
    TRY(const HttpRequest request, make());
    curl::Transfer done = client_.transfer(request, options_);
    if (options_.stop.stop_requested()) return fail(errors::StopRequested{});
    HttpResponse& answer = done.response;
    const bool complete = done.failure == curl::Failure::none;
    const bool passing = !complete || is_passing(answer.status) || (again && again(answer));
    if (!passing) return std::move(answer);
    if (!complete && (is_for_good(done.failure) || attempt == kAttempts))
      return no_response(done, request.url, options_);
    if (attempt == kAttempts) return std::move(answer);
    pause_after(done, backoff, options_.stop);
  }
}

Result<HttpResponse> HttpClient::get(const std::function<Result<HttpRequest>(std::string range)>& make,
                                     std::uint64_t offset, std::size_t size) {
  Backoff backoff;
  std::optional<HttpResponse> out;
  for (int attempt = 1;; ++attempt) {
    const std::size_t got = out ? out->body.size() : 0;
    TRY(const HttpRequest request, make(fmt::format("bytes={}-{}", offset + got, offset + size - 1)));
    curl::Transfer done = client_.transfer(request, options_);
    if (options_.stop.stop_requested()) return fail(errors::StopRequested{});
    HttpResponse& answer = done.response;
    const bool complete = done.failure == curl::Failure::none;
    if (is_range_from(answer, offset + got)) {
      if (!answer.body.empty()) attempt = 0;  // there was progress, so count the attempts again
      if (!out) out = HttpResponse{.status = answer.status, .headers = answer.headers};
      out->body += answer.body;
      if (complete || out->body.size() >= size) return *std::move(out);
    } else if (out && answer.status == 416) {
      return *std::move(out);  // the connection broke after the last byte
    } else if (complete && !is_passing(answer.status)) {
      if (answer.status != 200) return std::move(answer);
      return fail(errors::StoreWithoutRanges{.url = without_query(request.url)});
    }
    if (!complete && (is_for_good(done.failure) || attempt >= kAttempts))
      return no_response(done, request.url, options_);
    if (attempt >= kAttempts) return std::move(answer);
    pause_after(done, backoff, options_.stop);
  }
}

std::unexpected<Error> refused(const HttpResponse& answer, const ErrorValue& what) {
  constexpr std::size_t kLongest = 300;
  std::string said = said_in_xml(answer.body);
  if (said.empty()) said = said_in_json(answer.body);
  said = said.substr(0, said.find('\n'));
  const Code code = answer.status == 404                           ? Code::not_found
                    : answer.status == 401 || answer.status == 403 ? Code::permission_denied
                                                                   : Code::unavailable;
  if (said.empty()) return fail(code, errors::StoreRefused{.what = what, .status = answer.status});
  return fail(code,
              errors::StoreRefusedWithText{.what = what, .status = answer.status, .text = printable(said, kLongest)});
}

}  // namespace cc::backup

#include "server/notifications/http_and_mail_client.h"

#include <algorithm>
#include <optional>
#include <vector>

#include <fmt/format.h>

#include "base/clock.h"
#include "base/text/text.h"
#include "server/identity/address.h"
#include "server/notifications/errors.h"

namespace cc::notifications {
namespace {

constexpr std::size_t kKeptOfAnswer = 4u << 10, kLargestAnswer = 1u << 20;
constexpr std::chrono::hours kLongestWait{1};
// If the response still arrives, the next leader does not send the message again.
constexpr std::chrono::milliseconds kGraceAtStop{500};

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

Result<curl::Url> permitted_url(const OutgoingOptions& options, const std::string& text) {
  TRY(curl::Url url, curl::parse_url(text));
  if (identity::is_address(url.host)) TRYV(check_address(options.address_policy, url.host));
  return url;
}

curl::Options without_proxy(const OutgoingOptions& options, const std::stop_token& stop) {
  return {.ca_file = options.ca_file,
          .trust = curl::Trust::file_and_system,
          .proxy = "",
          .timeout = options.timeout,
          .max_body = kLargestAnswer,
          .resolves_dots = true,
          .stop = stop,
          .grace_at_stop = kGraceAtStop};
}

// A request or a mail, after its end.
struct Sent {
  curl::Transfer transfer{};
  std::string address{};           // the last that was connected to
  std::optional<Error> refused{};  // an address that is not permitted
};

// Connects only to permitted addresses that are not in `skipped`.
Sent send_checked(curl::Client& client, const curl::Request& request, curl::Options how, AddressPolicy policy,
                  const std::vector<std::string>& skipped = {}) {
  Sent sent;
  how.may_connect = [&](const std::string& address) {
    if (std::ranges::find(skipped, address) != skipped.end()) return false;
    if (auto permitted = check_address(policy, address); !permitted) {
      sent.refused = std::move(permitted).error();
      return false;
    }
    sent.address = address;
    return true;
  };
  sent.transfer = client.transfer(request, how);
  return sent;
}

Result<Sent> send_request(curl::Client& client, const OutgoingOptions& options, const curl::Request& request,
                          const std::stop_token& stop) {
  TRY(const curl::Url url, permitted_url(options, request.url));
  curl::Options how = without_proxy(options, stop);
  if (options.proxy.empty() || is_listed(url.host, options.no_proxy))
    return send_checked(client, request, how, options.address_policy);
  how.proxy = options.proxy;
  return Sent{.transfer = client.transfer(request, how)};
}

Result<OutgoingAnswer> answer_of(const Sent& sent, const OutgoingOptions& options, const std::stop_token& stop,
                                 std::size_t kept = kKeptOfAnswer) {
  const auto& [response, failure, cause, recipients] = sent.transfer;
  if (failure == curl::Failure::none || failure == curl::Failure::too_large) {
    const std::chrono::seconds wait = response.retry_after();
    return OutgoingAnswer{.status = response.status,
                          .body = response.body.substr(0, kept),
                          .retry_after = wait <= kLongestWait ? wait : std::chrono::seconds(0)};
  }
  if (stop.stop_requested()) return fail(errors::DeliveryStopped{});
  if (sent.refused && sent.address.empty()) return fail(Code::permission_denied, *sent.refused);
  if (failure == curl::Failure::timeout) return fail(errors::ReceiverTimeout{.time = format_duration(options.timeout)});
  if (failure == curl::Failure::unreadable_ca_file) return fail(errors::ReceiverCaFileUnreadable{});
  return fail(errors::ReceiverUnreachable{.cause = cause});
}

// The addresses come first, because the end of a long answer is cut off.
std::string refusal_text(const std::vector<curl::RefusedRecipient>& refused, std::size_t recipients) {
  std::string addresses;
  for (const curl::RefusedRecipient& each : refused)
    addresses += (addresses.empty() ? "" : ", ") + each.address;
  return fmt::format("{} of {} recipients refused: {} ({})", refused.size(), recipients, addresses,
                     refused.front().reply);
}

curl::Request request_of(const Post& post) {
  return {.method = "POST", .url = post.url, .headers = post.headers, .body = post.body};
}

}  // namespace

Result<> check_url(const OutgoingOptions& options, const std::string& url) {
  TRYV(permitted_url(options, url));
  return {};
}

std::string server_of(const std::string& url) {
  const auto parsed = curl::parse_url(url);
  return parsed ? parsed->origin : std::string();
}

Result<OutgoingAnswer> Outgoing::post(const Post& request, const std::stop_token& stop) {
  TRY(const Sent sent, send_request(client_, options_, request_of(request), stop));
  return answer_of(sent, options_, stop);
}

Result<OutgoingAnswer> Outgoing::get(const std::string& url, const std::stop_token& stop, const std::string& bearer) {
  curl::Request request{.url = url};
  if (!bearer.empty()) request.headers.emplace_back("Authorization", "Bearer " + bearer);
  TRY(const Sent sent, send_request(client_, options_, request, stop));
  if (sent.transfer.failure == curl::Failure::too_large)
    return fail(errors::ReceiverAnswerTooLarge{.size = format_size(kLargestAnswer)});
  return answer_of(sent, options_, stop, kLargestAnswer);
}

Result<OutgoingAnswer> Outgoing::post_to_each(const Post& request, const std::stop_token& stop) {
  constexpr std::size_t kMaxAddresses = 1000;
  TRYV(check_url(options_, request.url));
  curl::Options how = without_proxy(options_, stop);
  how.own_connection = true;
  how.ip_version = curl::IpVersion::v4;  // an instance with an IPv4 and an IPv6 address gets the request once
  std::vector<std::string> done;
  const auto send_to_next = [&] {
    return send_checked(client_, request_of(request), how, options_.address_policy, done);
  };
  Sent sent = send_to_next();
  if (sent.transfer.failure == curl::Failure::unknown_host) {
    how.ip_version = curl::IpVersion::v6;
    sent = send_to_next();
  }
  Result<OutgoingAnswer> first = answer_of(sent, options_, stop);
  while (!sent.address.empty() && done.size() + 1 < kMaxAddresses) {
    done.push_back(sent.address);
    sent = send_to_next();
    if (!sent.address.empty() && first && first->good()) first = answer_of(sent, options_, stop);
  }
  return first;
}

Result<OutgoingAnswer> Outgoing::mail(const MailServer& server, const Mail& mail, const std::stop_token& stop) {
  Sent sent{.transfer = client_.mail(server, mail, without_proxy(options_, stop))};
  curl::Transfer& transfer = sent.transfer;
  if (!transfer.refused.empty()) transfer.response.body = refusal_text(transfer.refused, mail.to.size());
  if (transfer.refused.size() == mail.to.size()) transfer.cause = transfer.response.body;
  return answer_of(sent, options_, stop);
}

}  // namespace cc::notifications

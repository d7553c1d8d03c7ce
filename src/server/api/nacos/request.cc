#include "server/api/nacos/request.h"

#include <algorithm>
#include <utility>

#include <fmt/format.h>

#include "base/text/text.h"
#include "server/service/watch.h"

namespace cc::api::nacos {
namespace {

constexpr char kEndOfField = '\x02', kEndOfEntry = '\x01';
constexpr std::size_t kLongestMd5 = 32;

// As in Nacos: the response is sent kAnsweredBefore earlier than the client's timeout, and a poll waits for at least
// kShortestPoll.
constexpr std::chrono::milliseconds kShortestPoll{10'000}, kAnsweredBefore{500};

std::unexpected<Error> invalid_list(std::string_view why) {
  return fail(Code::invalid_argument, fmt::format("Listening-Configs is invalid: {}", why));
}

// The first parameter with this name in upper or lower case, as Nacos finds credentials; "" if there is none.
std::string parameter_in_any_case(const http::Request& request, std::string_view name) {
  const std::string_view target = request.target;
  for (std::size_t at = target.find('?'); at != std::string_view::npos; at = target.find('&', at + 1)) {
    const std::string_view sent = target.substr(at + 1, name.size());
    if (equal_ignoring_case(sent, name) && target.substr(at + 1 + sent.size()).starts_with('='))
      return request.query(sent).value_or("");
  }
  return "";
}

Credential credential_in(const http::Request& request, const http::Request& form) {
  const auto find = [&](std::string_view name) {
    std::string value = parameter_in_any_case(request, name);
    if (value.empty()) value = parameter_in_any_case(form, name);
    return value.empty() ? std::string(request.header(name)) : value;
  };
  return choose_credential({.authorization = find("Authorization"),
                            .access_token = find("accessToken"),
                            .user = find("username"),
                            .password = find("password")});
}

}  // namespace

Parameters::Parameters(http::Request& request) : request_(request) {
  if (request.body.empty()) return;
  // Other requests may be deferred, and are then parsed again. With a key, the body is needed for the fingerprint.
  const bool is_last_use = request.method == http::Method::post && request.header("Idempotency-Key").empty();
  form_.target = is_last_use ? std::move(request.body) : request.body;
  form_.target.insert(form_.target.begin(), '?');
}

std::string Parameters::get(std::string_view name) const {
  if (auto value = request_.query(name); value && !value->empty()) return *std::move(value);
  return form_.query(name).value_or("");
}

std::string Parameters::get(std::string_view name, std::string_view other) const {
  std::string value = get(name);
  return value.empty() ? get(other) : value;
}

Address Parameters::address() const {
  return {.tenant = get("tenant", "namespaceId"), .group = get("group", "groupName"), .data_id = get("dataId")};
}

std::string Parameters::header_or_parameter(std::string_view name) const {
  const std::string_view header = request_.header(name);
  return header.empty() ? get(name) : std::string(header);
}

Credential Parameters::credential() const {
  return credential_in(request_, form_);
}

std::string authorization_in_head(const http::Request& request) {
  return credential_in(request, http::Request()).authorization;
}

bool is_nacos_path(std::string_view path) {
  return path.starts_with("/nacos/");
}

Result<std::vector<ListenedConfig>> parse_listened(std::string_view text) {
  std::vector<ListenedConfig> listened;
  while (!text.empty()) {
    const std::size_t end = text.find(kEndOfEntry);
    if (end == std::string_view::npos) return invalid_list("an entry does not end with byte 1");
    const auto fields = split(text.substr(0, end), kEndOfField);
    text.remove_prefix(end + 1);
    if (fields.size() < 3 || fields.size() > 4) return invalid_list("an entry must have dataId, group, MD5 and tenant");
    if (fields[2].size() > kLongestMd5) return invalid_list("an MD5 has at most 32 digits");
    if (listened.size() == service::kMaxInterests)
      return invalid_list(fmt::format("it has more than {} entries", service::kMaxInterests));
    const std::string_view tenant = fields.size() == 4 ? fields[3] : std::string_view();
    listened.push_back(
        {.address = {.tenant = std::string(tenant), .group = std::string(fields[1]), .data_id = std::string(fields[0])},
         .has_tenant = !tenant.empty(),
         .md5 = std::string(fields[2])});
  }
  if (listened.empty()) return invalid_list("it is missing or empty");
  return listened;
}

std::string encode_changed(const ListenedConfig& one) {
  std::string line = percent_encode(one.address.data_id) + "%02" + percent_encode(one.address.group);
  if (one.has_tenant) line += "%02" + percent_encode(one.address.tenant);
  return line + "%01";
}

std::optional<std::chrono::milliseconds> wait_of(const http::Request& request) {
  const std::string_view given = request.header("Long-Pulling-Timeout");
  if (given.empty() || request.header("Long-Pulling-Timeout-No-Hangup") == "true") return std::nullopt;
  const auto number = parse_uint(given, "Long-Pulling-Timeout");
  if (!number) return std::nullopt;
  constexpr std::chrono::milliseconds longest = service::kLongestWait;
  const auto asked = number.value() >= std::uint64_t(longest.count())
                         ? longest
                         : std::chrono::milliseconds(static_cast<std::int64_t>(number.value()));
  return std::max(kShortestPoll, asked - kAnsweredBefore);
}

}  // namespace cc::api::nacos

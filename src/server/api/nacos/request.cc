#include "server/api/nacos/request.h"

#include <algorithm>
#include <cstddef>
#include <span>
#include <utility>

#include <fmt/format.h>

#include "base/text/text.h"
#include "server/api/authentication.h"
#include "server/service/watch.h"

namespace cc::api::nacos {
namespace {

constexpr char kEndOfField = '\x02', kEndOfEntry = '\x01';
constexpr std::size_t kMaxMd5 = 32;
constexpr std::size_t kMaxFormFields = 1000;

// As in Nacos: the response is sent kResponseMargin earlier than the client's timeout, and a poll waits for at least
// kMinPoll.
constexpr std::chrono::milliseconds kMinPoll{10'000}, kResponseMargin{500};

std::unexpected<Error> invalid_list_error(std::string_view reason) {
  return fail(Code::invalid_argument, fmt::format("Listening-Configs is invalid: {}", reason));
}

// Returns the first value, or "" if there is none.
std::string_view find_field(std::span<const http::FormField> fields, std::string_view name, bool ignore_case = false) {
  for (const http::FormField& field : fields) {
    if (field.name.size() == name.size() && (ignore_case ? equals_ignore_case(field.name, name) : field.name == name))
      return field.value;
  }
  return {};
}

// Nacos ignores the case of these names.
Credential find_credential(const http::Request& request, std::span<const http::FormField> query,
                           std::span<const http::FormField> form) {
  const auto find = [&](std::string_view name) {
    std::string_view value = find_field(query, name, true);
    if (value.empty()) value = find_field(form, name, true);
    return value.empty() ? request.header(name) : value;
  };
  return choose_credential({.authorization = find("Authorization"),
                            .access_token = find("accessToken"),
                            .user = find("username"),
                            .password = find("password")});
}

// `b` of the header value `form-data; name="b"`; "" if it has no such attribute.
std::string_view header_attribute(std::string_view value, std::string_view name) {
  for (const std::string_view attribute : split(value, ';')) {
    const std::size_t equals = attribute.find('=');
    if (equals == std::string_view::npos || !equals_ignore_case(trim(attribute.substr(0, equals)), name)) continue;
    const std::string_view text = trim(attribute.substr(equals + 1));
    return text.size() >= 2 && text.front() == '"' && text.back() == '"' ? text.substr(1, text.size() - 2) : text;
  }
  return {};
}

std::string_view form_part_name(std::string_view headers) {
  constexpr std::string_view kHeader = "Content-Disposition:";
  for (const std::string_view line : split(headers, '\n')) {
    if (equals_ignore_case(line.substr(0, kHeader.size()), kHeader))
      return header_attribute(line.substr(0, line.find('\r')), "name");
  }
  return {};
}

}  // namespace

std::optional<std::string> multipart_to_query(std::string_view content_type, std::string_view body) {
  constexpr std::size_t kMaxBoundary = 70, kMaxParts = 64, kMaxHeaders = 2048;
  constexpr std::string_view kEndOfLine = "\r\n", kEndOfHeaders = "\r\n\r\n";
  const std::string_view boundary = header_attribute(content_type, "boundary");
  if (boundary.empty() || boundary.size() > kMaxBoundary) return std::nullopt;
  const std::string first = fmt::format("--{}", boundary), delimiter = std::string(kEndOfLine) + first;
  if (body.starts_with(kEndOfLine)) body.remove_prefix(kEndOfLine.size());
  if (!body.starts_with(first)) return std::nullopt;
  body.remove_prefix(first.size());
  std::string query;
  for (std::size_t count = 0; !body.starts_with("--"); ++count) {
    const std::size_t end = body.find(delimiter);
    if (count == kMaxParts || end == std::string_view::npos || !body.starts_with(kEndOfLine)) return std::nullopt;
    const std::string_view part = body.substr(0, end);
    const std::size_t headers = part.substr(0, kMaxHeaders).find(kEndOfHeaders);
    if (headers == std::string_view::npos) return std::nullopt;
    const std::string_view name = form_part_name(part.substr(0, headers));
    if (name.empty()) return std::nullopt;
    if (count != 0) query += '&';
    query += percent_encode(name) + '=';
    query += percent_encode(part.substr(headers + kEndOfHeaders.size()));
    body.remove_prefix(end + delimiter.size());
  }
  return query;
}

RequestParameters::RequestParameters(const http::Request& request) : request_(request) {
  const auto parse = [this](std::string_view text) {
    auto fields = http::parse_form(text, kMaxFormFields);
    if (!fields)
      problem_ = "The request has too many parameters: URL-encode the content, as curl --data-urlencode does";
    return std::move(fields).value_or(std::vector<http::FormField>());
  };
  query_ = parse(request.query());
  if (request.body.empty()) return;
  if (const std::string_view type = request.header("Content-Type"); !type.starts_with("multipart/")) {
    form_ = parse(request.body);
  } else if (const auto query = multipart_to_query(type, request.body)) {
    form_ = parse(*query);
  } else {
    problem_ =
        "The multipart form is invalid or incomplete: send it as curl -F does, or send "
        "application/x-www-form-urlencoded";
  }
}

Result<> RequestParameters::validate() const {
  if (!problem_.empty()) return fail(Code::invalid_argument, std::string(problem_));
  for (const auto& [name, value] : form_) {
    if (find_invalid_utf8(name) != std::string_view::npos || find_invalid_utf8(value) != std::string_view::npos)
      return fail(Code::invalid_argument, "The form is not valid UTF-8: send its names and values as UTF-8");
  }
  return {};
}

std::string RequestParameters::get(std::string_view name) const {
  const std::string_view value = find_field(query_, name);
  return std::string(value.empty() ? find_field(form_, name) : value);
}

std::string RequestParameters::get(std::string_view name, std::string_view fallback_name) const {
  std::string value = get(name);
  return value.empty() ? get(fallback_name) : value;
}

ConfigId RequestParameters::config_id() const {
  return {.tenant = get("tenant", "namespaceId"), .group = get("group", "groupName"), .data_id = get("dataId")};
}

std::string RequestParameters::header_or_parameter(std::string_view name) const {
  const std::string_view header = request_.header(name);
  return header.empty() ? get(name) : std::string(header);
}

Credential RequestParameters::credential() const {
  return find_credential(request_, query_, form_);
}

std::string peek_authorization(const http::Request& request) {
  const auto query = http::parse_form(request.query(), kMaxFormFields).value_or(std::vector<http::FormField>());
  return find_credential(request, query, {}).authorization;
}

InstanceIdentity identify_http_instance(const http::Request& request, const identity::Caller& caller) {
  InstanceIdentity instance =
      identify_client_instance(request, caller, normalize_app_name(request.header("Client-AppName")));
  if (const std::string_view tag = request.header("Vipserver-Tag"); !tag.empty())
    instance.add_label(fmt::format("Vipserver-Tag={}", tag));
  return instance;
}

bool is_nacos_path(std::string_view path) {
  return path.starts_with("/nacos/");
}

Result<std::vector<ListeningConfig>> parse_listening_configs(std::string_view text) {
  std::vector<ListeningConfig> listened;
  while (!text.empty()) {
    const std::size_t end = text.find(kEndOfEntry);
    if (end == std::string_view::npos) return invalid_list_error("an entry does not end with byte 1");
    const auto fields = split(text.substr(0, end), kEndOfField);
    text.remove_prefix(end + 1);
    if (fields.size() < 3 || fields.size() > 4)
      return invalid_list_error("an entry must have dataId, group, MD5 and tenant");
    if (fields[2].size() > kMaxMd5) return invalid_list_error("an MD5 has at most 32 digits");
    if (listened.size() == service::kMaxWatchKeys)
      return invalid_list_error(fmt::format("it has more than {} entries", service::kMaxWatchKeys));
    const std::string_view tenant = fields.size() == 4 ? fields[3] : std::string_view();
    listened.push_back({.config_id = {.tenant = std::string(tenant),
                                      .group = std::string(fields[1]),
                                      .data_id = std::string(fields[0])},
                        .md5 = std::string(fields[2])});
  }
  if (listened.empty()) return invalid_list_error("it is missing or empty");
  return listened;
}

std::string encode_changed_config(const ListeningConfig& config) {
  std::string line = percent_encode(config.config_id.data_id) + "%02" + percent_encode(config.config_id.group);
  if (!config.config_id.tenant.empty()) line += "%02" + percent_encode(config.config_id.tenant);
  return line + "%01";
}

std::optional<std::chrono::milliseconds> parse_poll_timeout(const http::Request& request) {
  const std::string_view header = request.header("Long-Pulling-Timeout");
  if (header.empty() || request.header("Long-Pulling-Timeout-No-Hangup") == "true") return std::nullopt;
  const auto number = parse_uint(header, "Long-Pulling-Timeout");
  if (!number) return std::nullopt;
  constexpr std::chrono::milliseconds max_wait = service::kMaxWatchTimeout;
  const auto requested = number.value() >= std::uint64_t(max_wait.count())
                             ? max_wait
                             : std::chrono::milliseconds(static_cast<std::int64_t>(number.value()));
  return std::max(kMinPoll, requested - kResponseMargin);
}

}  // namespace cc::api::nacos

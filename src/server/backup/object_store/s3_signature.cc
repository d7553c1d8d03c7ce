#include "server/backup/object_store/s3_signature.h"

#include <algorithm>

#include <fmt/chrono.h>
#include <fmt/format.h>

#include "base/crypto/crypto.h"
#include "base/text/lower_case.h"
#include "base/text/text.h"

namespace cc::backup {
namespace {

constexpr std::string_view kAlgorithm = "AWS4-HMAC-SHA256";

// Removes spaces at both ends, and replaces several spaces by one.
std::string collapse_spaces(std::string_view value) {
  std::string out;
  for (const char c : trim(value)) {
    if (c != ' ' || !out.ends_with(' ')) out.push_back(c);
  }
  return out;
}

using Fields = std::vector<std::pair<std::string, std::string>>;

// Sorted by name, in lower case. Values with the same name stay in their order.
Fields canonical_headers(const Fields& headers) {
  Fields out;
  out.reserve(headers.size());
  for (const auto& [name, value] : headers) {
    std::string lower_name = to_ascii_lower(name);
    const auto same = std::ranges::find(out, lower_name, [](const auto& header) { return header.first; });
    if (same != out.end()) {
      same->second += "," + collapse_spaces(value);
    } else {
      out.emplace_back(std::move(lower_name), collapse_spaces(value));
    }
  }
  std::ranges::sort(out);
  return out;
}

std::string signed_header_names(const Fields& headers) {
  std::string out;
  for (const auto& [name, value] : headers)
    out += (out.empty() ? "" : ";") + name;
  return out;
}

}  // namespace

std::string encode_canonical_query(Fields query) {
  for (auto& [name, value] : query) {
    name = percent_encode(name);
    value = percent_encode(value);
  }
  std::ranges::sort(query);
  std::string out;
  for (const auto& [name, value] : query)
    out += fmt::format("{}{}={}", out.empty() ? "" : "&", name, value);
  return out;
}

std::string build_canonical_request(const SignableRequest& request) {
  const Fields headers = canonical_headers(request.headers);
  std::string out = fmt::format("{}\n{}\n{}\n", request.method, request.path, encode_canonical_query(request.query));
  for (const auto& [name, value] : headers)
    out += fmt::format("{}:{}\n", name, value);
  return out + fmt::format("\n{}\n{}", signed_header_names(headers), request.payload_sha256);
}

std::string format_amz_date(Timestamp time) {
  // fmt 9 would format a time point in the local time zone.
  return fmt::format("{:%Y%m%dT%H%M%SZ}", fmt::gmtime(std::chrono::system_clock::to_time_t(time)));
}

std::string build_s3_authorization_header(const S3SigningKey& key, const SignableRequest& request, Timestamp time) {
  const std::string timestamp = format_amz_date(time), day = timestamp.substr(0, timestamp.find('T'));
  const std::string scope = fmt::format("{}/{}/{}/aws4_request", day, key.region, key.service);
  const std::string to_sign =
      fmt::format("{}\n{}\n{}\n{}", kAlgorithm, timestamp, scope, sha256_hex(build_canonical_request(request)));
  std::string signing = "AWS4" + key.secret_access_key;
  for (const std::string_view part : {std::string_view(day), std::string_view(key.region),
                                      std::string_view(key.service), std::string_view("aws4_request")})
    signing = hmac_sha256(signing, part);
  return fmt::format("{} Credential={}/{}, SignedHeaders={}, Signature={}", kAlgorithm, key.access_key_id, scope,
                     signed_header_names(canonical_headers(request.headers)), to_hex(hmac_sha256(signing, to_sign)));
}

}  // namespace cc::backup

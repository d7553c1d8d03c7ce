// Implements AWS Signature Version 4 in the variant for S3 and compatible services, where the path is encoded once and
// not normalized. Internal to src/server/backup.
#pragma once

#include <string>
#include <string_view>
#include <utility>
#include <vector>

#include "base/clock.h"

namespace cc::backup {

struct S3SigningKey {
  std::string access_key_id, secret_access_key;
  std::string session_token = {};  // session token; empty if there is none
  std::string region;
  std::string service = "s3";
};

struct SignableRequest {
  std::string method;
  std::string path;                                          // encoded
  std::vector<std::pair<std::string, std::string>> query;    // not encoded
  std::vector<std::pair<std::string, std::string>> headers;  // all signed headers, including "host" and "x-amz-date"
  std::string payload_sha256;                                // hex
};

// Returns the encoded query in signing order, such as "a=1&b=".
std::string encode_canonical_query(std::vector<std::pair<std::string, std::string>> query);

std::string build_canonical_request(const SignableRequest& request);
// Formats the time like "20150830T123600Z".
std::string format_amz_date(Timestamp time);
// The value of the header "authorization".
std::string build_s3_authorization_header(const S3SigningKey& key, const SignableRequest& request, Timestamp time);

}  // namespace cc::backup

// Responses in the format of Consul.
#pragma once

#include <any>
#include <cstdint>
#include <string>
#include <string_view>
#include <utility>
#include <vector>

#include "model/types.h"
#include "net/http/message/chunked_response.h"
#include "net/http/message/request_response.h"
#include "server/service/context.h"

namespace cc::api::consul {

// {"LockIndex":0,"Key":…,"Flags":…,"Value":…,"CreateIndex":…,"ModifyIndex":…}; the value in Base64, null when it is
// empty.
struct KvPair {
  std::string_view key, value;
  std::uint64_t flags = 0;
  Revision create_index = 0, modify_index = 0;
};
// `secret_access_log` must belong to the request that revealed the release.
KvPair make_kv_pair(const std::any& secret_access_log, const Release& release);
void append_kv_pair(std::string& json, const KvPair& pair);
void append_json_string(std::string& json, std::string_view text);

// Streams the pairs as a JSON array at the client's pace. With `pretty`, the output matches indent_json().
class KvPairStream {
 public:
  KvPairStream(const std::any& secret_access_log, std::vector<view::PackedReleasePtr> releases, bool pretty)
      : secret_access_log_(secret_access_log), releases_(std::move(releases)), pretty_(pretty) {}
  http::Chunk next();

 private:
  const std::any& secret_access_log_;
  std::vector<view::PackedReleasePtr> releases_;
  std::size_t next_index_ = 0;
  bool pretty_;
};
// Renders the distinct keys, each truncated after the first separator that follows the prefix. `releases` must be
// sorted by address.
std::string render_keys_json(const std::vector<view::PackedReleasePtr>& releases, std::string_view prefix,
                             std::string_view separator);
// Reformats JSON with one value per line, indented by 4 spaces.
std::string indent_json(std::string_view json);

// A response with the headers of all reads.
http::Response make_read_response(const service::ServiceContext& services, unsigned status, Revision index,
                                  std::string_view content_type = "application/json");
http::Response make_write_response(bool succeeded);
// Renders the error as one line of text. The status is never 401.
http::Response error_response(const Error& error);
// Renders an authentication or rate limit error.
http::Response auth_error_response(const Error& error);

}  // namespace cc::api::consul

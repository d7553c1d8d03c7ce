// Responses in the format of Consul.
#pragma once

#include <any>
#include <cstdint>
#include <optional>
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
struct Pair {
  std::string_view key, value;
  std::uint64_t flags = 0;
  Revision created = 0, modified = 0;
};
// `note`: of the request that has opened the release.
Pair pair_of(const std::any& note, const Release& release);
void append(std::string& json, const Pair& pair);
void append_text(std::string& json, std::string_view text);  // a JSON string

// All pairs as a JSON array, written at the speed of the client; `pretty`: formatted as by indented().
class PairsJson {
 public:
  PairsJson(const std::any& note, std::vector<view::PackedPtr> releases, bool pretty)
      : note_(note), releases_(std::move(releases)), pretty_(pretty) {}
  http::Chunk next();

 private:
  const std::any& note_;
  std::vector<view::PackedPtr> releases_;
  std::size_t next_ = 0;
  bool pretty_;
};
// The keys, each cut after the first separator that follows the prefix, without duplicates. `releases` are sorted by
// key.
std::string keys_json(const std::vector<view::PackedPtr>& releases, std::string_view prefix,
                      std::string_view separator);
// The same JSON with one value per line, indented by 4 blanks.
std::string indented(std::string_view json);

// A response with the headers of all reads.
http::Response read_answer(const service::Context& context, unsigned status, Revision index,
                           std::string_view content_type = "application/json");
http::Response done_answer(bool done);  // the response to a write
// One line of text; never status 401.
http::Response error_answer(const Error& error);
// For a caller whose authentication failed, or who sends too many requests.
http::Response caller_error_answer(const Error& error);

}  // namespace cc::api::consul

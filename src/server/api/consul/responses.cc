#include "server/api/consul/responses.h"

#include <algorithm>
#include <iterator>
#include <utility>

#include <boost/json.hpp>
#include <fmt/compile.h>
#include <fmt/format.h>

#include "base/crypto/crypto.h"
#include "server/service/secrets/secret_access.h"

namespace cc::api::consul {

KvPair make_kv_pair(const std::any& secret_access_log, const Release& release) {
  return {.key = release.address_text,
          .value = service::content_if_revealed(secret_access_log, release),
          .flags = release.consul_flags,
          .create_index = release.create_revision,
          .modify_index = release.revision};
}

void append_json_string(std::string& json, std::string_view text) {
  const auto is_plain = [](char c) { return static_cast<unsigned char>(c) >= 0x20 && c != '"' && c != '\\'; };
  if (std::ranges::all_of(text, is_plain)) {
    json.append("\"").append(text).append("\"");
  } else {
    json += boost::json::serialize(boost::json::string_view(text));
  }
}

void append_kv_pair(std::string& json, const KvPair& pair) {
  json.reserve(json.size() + pair.key.size() + pair.value.size() * 4 / 3 + 160);
  json += R"({"LockIndex":0,"Key":)";
  append_json_string(json, pair.key);
  fmt::format_to(std::back_inserter(json), FMT_COMPILE(R"(,"Flags":{},"Value":)"), pair.flags);
  if (pair.value.empty()) {
    json += "null";
  } else {
    json.append("\"").append(to_base64(pair.value)).append("\"");
  }
  fmt::format_to(std::back_inserter(json), FMT_COMPILE(R"(,"CreateIndex":{},"ModifyIndex":{}}})"), pair.create_index,
                 pair.modify_index);
}

http::Chunk KvPairStream::next() {
  http::Chunk chunk;
  if (next_index_ == 0) chunk.bytes = "[";
  while (next_index_ < releases_.size() && chunk.bytes.size() < http::Chunk::kTargetBytes) {
    if (next_index_ > 0) chunk.bytes += ',';
    const ReleasePtr release = std::exchange(releases_[next_index_++], nullptr)->unpack();
    if (pretty_) {
      std::string json = "[";
      append_kv_pair(json, make_kv_pair(secret_access_log_, *release));
      const std::string text = indent_json(json += ']');
      // without the brackets, and without the newline before the closing one
      chunk.bytes.append(text, 1, text.size() - 3);
    } else {
      append_kv_pair(chunk.bytes, make_kv_pair(secret_access_log_, *release));
    }
  }
  chunk.is_last = next_index_ == releases_.size();
  if (chunk.is_last) chunk.bytes += pretty_ && !releases_.empty() ? "\n]" : "]";
  return chunk;
}

std::string render_keys_json(const std::vector<view::PackedReleasePtr>& releases, std::string_view prefix,
                             std::string_view separator) {
  std::string json = "[";
  std::string_view last;
  for (const view::PackedReleasePtr& release : releases) {
    std::string_view key = release->address();
    if (!separator.empty()) {
      const std::size_t at = key.find(separator, prefix.size());
      if (at != std::string_view::npos) key = key.substr(0, at + separator.size());
    }
    if (key == last) continue;
    last = key;
    if (json.size() > 1) json += ',';
    append_json_string(json, key);
  }
  return json += ']';
}

std::string indent_json(std::string_view json) {
  std::string out;
  std::size_t depth = 0;
  bool in_string = false;
  const auto new_line = [&] { out.append("\n").append(4 * depth, ' '); };
  for (std::size_t i = 0; i < json.size(); ++i) {
    const char c = json[i];
    if (in_string) {
      out += c;
      if (c == '\\') out += json[++i];
      in_string = c != '"';
    } else if ((c == '[' || c == '{') && json[i + 1] != ']' && json[i + 1] != '}') {
      out += c;
      ++depth;
      new_line();
    } else if ((c == ']' || c == '}') && json[i - 1] != '[' && json[i - 1] != '{') {
      --depth;
      new_line();
      out += c;
    } else {
      out += c;
      in_string = c == '"';
      if (c == ',') new_line();
      if (c == ':') out += ' ';
    }
  }
  return out;
}

http::Response make_read_response(const service::ServiceContext& services, unsigned status, Revision index,
                                  std::string_view content_type) {
  http::Response response(status);
  response.add_header("Content-Type", content_type)
      .add_header("X-Consul-Index", fmt::format_int(index).str())
      .add_header("X-Consul-KnownLeader", services.raft_cluster->is_local_node_stale() ? "false" : "true")
      .add_header("X-Consul-LastContact", "0");
  return response;
}

http::Response make_write_response(bool succeeded) {
  return http::Response::json(200, succeeded ? "true" : "false");
}

http::Response error_response(const Error& error) {
  const http::Response native = http::Response::error(error, "");  // has the status and Retry-After
  const bool denied = error.code == Code::permission_denied || error.code == Code::unauthenticated;
  http::Response response =
      http::Response::text(denied ? 403 : native.status, (denied ? "Permission denied: " : "") + error.message);
  if (const std::string_view after = native.header("Retry-After"); !after.empty())
    response.add_header("Retry-After", after);
  return response;
}

http::Response auth_error_response(const Error& error) {
  if (error.code == Code::unauthenticated) return http::Response::text(403, "ACL not found");
  return error_response(error);
}

}  // namespace cc::api::consul

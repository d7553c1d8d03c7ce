// Parses the requests of Consul's clients.
#pragma once

#include <chrono>
#include <cstdint>
#include <optional>
#include <string>
#include <string_view>

#include "base/result.h"
#include "net/http/message/request_response.h"
#include "server/service/cluster/read_consistency.h"

namespace cc::api::consul {

// Returns true for /v1/kv, /v1/kv-reports and /v1/txn, whose credential comes from extract_authorization().
bool is_kv_path(std::string_view path);
// Returns "Bearer …" built from the first of ?token=, X-Consul-Token and Authorization, or "" if there is none.
std::string extract_authorization(const http::Request& request);

// Parses a duration such as "55s", "60000ms", "1m30s", "1.5h" or "0".
std::optional<std::chrono::milliseconds> parse_go_duration(std::string_view text);

// Returns the key in the request's path, which is "" for /v1/kv/.
std::string_view requested_key(const http::Request& request);

// Removes leading and repeated slashes, as Consul does by redirecting.
std::string collapse_slashes(std::string_view key);

// The form of the response to a read.
struct ReadOptions {
  bool recurse = false, keys_only = false, raw = false, pretty = false;
  std::string separator;
  bool is_listing() const { return recurse || keys_only; }
};
ReadOptions parse_read_options(const http::Request& request);

// How long a read waits for a change after `index`. Zero means that it does not wait.
struct BlockingQuery {
  std::uint64_t index = 0;
  std::chrono::milliseconds wait_time{};
};
Result<BlockingQuery> parse_blocking_query(const http::Request& request);
// Consul sends every read without ?stale to its leader. Here only reads with ?consistent contact the leader.
// Fails with invalid_argument if it is combined with ?stale, ?max_stale or ?cached.
Result<service::ReadConsistency> parse_consistency(const http::Request& request);

// Fails with invalid_argument unless `name` is empty or "default". Namespaces and partitions are unsupported, and
// ignoring them would mix up their keys. `field` is the parameter, header or JSON member that `name` came from.
Result<> require_default_namespace(std::string_view field, std::string_view name);
// Applies require_default_namespace() to ?ns, ?partition and their headers.
Result<> validate_namespace_parameters(const http::Request& request);

// Parses ?name=N. Returns nullopt if the parameter is absent.
Result<std::optional<std::uint64_t>> parse_uint_parameter(const http::Request& request, std::string_view name);
// Fails with invalid_argument if more than one of `flag_names` is present, or if the request uses sessions, which are
// unsupported.
Result<> check_exclusive_flags(const http::Request& request, std::initializer_list<std::string_view> flag_names);

}  // namespace cc::api::consul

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

// Whether a path is one of /v1/kv and /v1/txn, for which extract_authorization() finds the credential.
bool is_kv_path(std::string_view path);
// "Bearer …" from ?token=, X-Consul-Token or Authorization, in this order; "" if there is none.
std::string extract_authorization(const http::Request& request);

// A duration in the format of Go: "55s", "60000ms", "1m30s", "1.5h", "0".
std::optional<std::chrono::milliseconds> parse_go_duration(std::string_view text);

// "" for /v1/kv/.
std::string_view requested_key(const http::Request& request);

// Without slashes at the start and repeated slashes, as in the redirect with which Consul answers such a key.
std::string collapse_slashes(std::string_view key);

// The form of the response to a read.
struct ReadOptions {
  bool recurse = false, keys_only = false, raw = false, pretty = false;
  std::string separator;
  bool is_listing() const { return recurse || keys_only; }
};
ReadOptions parse_read_options(const http::Request& request);

// How long a read waits for a change after `index`; no wait if it is 0.
struct BlockingQuery {
  std::uint64_t index = 0;
  std::chrono::milliseconds wait_time{};
};
Result<BlockingQuery> parse_blocking_query(const http::Request& request);
// Consul sends all reads without ?stale to its leader. Here only those with ?consistent ask it.
enum class Consistency {
  local,       // the data of this node
  consistent,  // everything acknowledged by any node
};
// invalid_argument for ?consistent with ?stale, ?max_stale or ?cached. A limit of staleness is kept by `usual`.
Result<Consistency> parse_consistency(const http::Request& request);

// invalid_argument unless `name` is empty or "default": there are no namespaces and partitions, and a key of one must
// not be taken for that of another. `field`: the parameter, header or member that has the name.
Result<> require_default_namespace(std::string_view field, std::string_view name);
// The same for ?ns, ?partition and their headers.
Result<> validate_namespace_parameters(const http::Request& request);

// ?name=N; nullopt when it is absent.
Result<std::optional<std::uint64_t>> parse_uint_parameter(const http::Request& request, std::string_view name);
// invalid_argument for more than one consistency flag, and for sessions, which are not supported.
Result<> check_exclusive_flags(const http::Request& request, std::initializer_list<std::string_view> flag_names);

}  // namespace cc::api::consul

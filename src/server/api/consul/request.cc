#include "server/api/consul/request.h"

#include <algorithm>
#include <array>
#include <charconv>
#include <utility>

#include <fmt/format.h>

#include "base/text/text.h"
#include "model/quote.h"
#include "server/service/watch.h"

namespace cc::api::consul {
namespace {

constexpr std::string_view kBearer = "Bearer ";
constexpr std::array<std::pair<std::string_view, double>, 7> kUnits{
    {{"ns", 1e-6}, {"us", 1e-3}, {"µs", 1e-3}, {"ms", 1}, {"s", 1e3}, {"m", 6e4}, {"h", 3.6e6}}};
constexpr double kMaxDurationMs = 1e12;  // milliseconds; longer durations are equivalent

bool has_parameter(const http::Request& request, std::string_view name) {
  return request.query_param(name).has_value();
}

// The length of the digits and decimal points at the start of `text`.
std::size_t number_length(std::string_view text) {
  return std::min(text.find_first_not_of("0123456789."), text.size());
}

}  // namespace

bool is_kv_path(std::string_view path) {
  return path == "/v1/txn" || path == "/v1/kv-reports" || path == "/v1/kv" || path.starts_with("/v1/kv/");
}

std::string extract_authorization(const http::Request& request) {
  std::string bearer(kBearer);
  if (request.target.contains('?')) {
    if (const auto token = request.query_param("token"); token && !token->empty()) return bearer += *token;
  }
  if (const std::string_view token = trim(request.header("X-Consul-Token")); !token.empty()) return bearer += token;
  const std::string_view header = request.header("Authorization");
  if (equals_ignore_case(header.substr(0, kBearer.size()), kBearer)) return std::string(header);
  return {};  // Consul ignores other authentication schemes, which may be for a proxy
}

std::optional<std::chrono::milliseconds> parse_go_duration(std::string_view text) {
  if (text == "0") return std::chrono::milliseconds(0);
  if (text.empty()) return std::nullopt;
  double milliseconds = 0;
  while (!text.empty()) {
    const std::string_view digits = text.substr(0, number_length(text));
    double number = 0;
    const auto [end, error] =
        std::from_chars(digits.data(), digits.data() + digits.size(), number, std::chars_format::fixed);
    if (digits.empty() || error != std::errc() || end != digits.data() + digits.size()) return std::nullopt;
    text.remove_prefix(digits.size());
    const std::string_view unit = text.substr(0, text.find_first_of("0123456789."));
    const auto* const known = std::ranges::find(kUnits, unit, &std::pair<std::string_view, double>::first);
    if (known == kUnits.end()) return std::nullopt;
    milliseconds = std::min(milliseconds + number * known->second, kMaxDurationMs);
    text.remove_prefix(unit.size());
  }
  return std::chrono::milliseconds(static_cast<std::int64_t>(milliseconds));
}

std::string_view requested_key(const http::Request& request) {
  return request.path_params.empty() ? std::string_view() : std::string_view(request.path_params.front());
}

std::string collapse_slashes(std::string_view key) {
  std::string cleaned;
  for (const char c : key) {
    if (c != '/' || (!cleaned.empty() && cleaned.back() != '/')) cleaned += c;
  }
  return cleaned;
}

ReadOptions parse_read_options(const http::Request& request) {
  if (!request.target.contains('?')) return {};
  return {.recurse = has_parameter(request, "recurse"),
          .keys_only = has_parameter(request, "keys"),
          .raw = has_parameter(request, "raw"),
          .pretty = has_parameter(request, "pretty"),
          // Consul also accepts the spelling of its first versions.
          .separator = request.query_param("separator").value_or(request.query_param("seperator").value_or(""))};
}

Result<BlockingQuery> parse_blocking_query(const http::Request& request) {
  BlockingQuery blocking{.wait_time = service::kMaxWatchTimeout};
  if (const auto wait = request.query_param("wait"); wait && !wait->empty()) {
    const auto duration = parse_go_duration(*wait);
    if (!duration) return fail(Code::invalid_argument, "Invalid wait time");
    if (duration->count() != 0) blocking.wait_time = std::min(blocking.wait_time, *duration);
  }
  if (const auto index = request.query_param("index"); index && !index->empty()) {
    const auto number = parse_uint(*index, "index");
    if (!number) return fail(Code::invalid_argument, "Invalid index");
    blocking.index = *number;
  }
  return blocking;
}

Result<service::ReadConsistency> parse_consistency(const http::Request& request) {
  const std::string limit = request.query_param("max_stale").value_or("");
  const auto max = limit.empty() ? std::optional(std::chrono::milliseconds(0)) : parse_go_duration(limit);
  if (!max) return fail(Code::invalid_argument, fmt::format("Invalid max_stale value {}", quote_for_message(limit)));
  const bool limited = max->count() != 0, stale = has_parameter(request, "stale");
  if (!has_parameter(request, "consistent")) return service::ReadConsistency{};
  if (stale || limited)
    return fail(Code::invalid_argument, "Cannot specify ?stale with ?consistent, conflicting semantics.");
  if (has_parameter(request, "cached"))
    return fail(Code::invalid_argument, "Cannot specify ?cached with ?consistent, conflicting semantics.");
  return service::ReadConsistency{.linearizable = true};
}

Result<> require_default_namespace(std::string_view field, std::string_view name) {
  if (name.empty() || name == "default") return {};
  return fail(Code::invalid_argument,
              fmt::format("Namespaces and partitions are not supported, and {} is {}: remove it, and choose the "
                          "environment and the application by the key",
                          field, quote_for_message(name)));
}

Result<> validate_namespace_parameters(const http::Request& request) {
  for (const std::string_view name : {"X-Consul-Namespace", "X-Consul-Partition"})
    TRYV(require_default_namespace(name, request.header(name)));
  if (!request.target.contains('?')) return {};
  for (const std::string_view name : {"ns", "partition"})
    TRYV(require_default_namespace(name, request.query_param(name).value_or("")));
  return {};
}

Result<std::optional<std::uint64_t>> parse_uint_parameter(const http::Request& request, std::string_view name) {
  const auto text = request.query_param(name);
  if (!text) return std::nullopt;
  TRY(const std::uint64_t number, parse_uint(*text, name));
  return number;
}

Result<> check_exclusive_flags(const http::Request& request, std::initializer_list<std::string_view> flag_names) {
  std::string flags;
  unsigned count = 0;
  for (const std::string_view name : flag_names) {
    const auto value = request.query_param(name);
    if (!value) continue;
    flags += fmt::format("{}{}={}", count++ == 0 ? "" : "&", name, *value);
  }
  if (count > 1) return fail(Code::invalid_argument, fmt::format("Conflicting flags: {}", flags));
  if (has_parameter(request, "acquire") || has_parameter(request, "release"))
    return fail(Code::invalid_argument, "Sessions and locks are not supported: write without acquire and release");
  return {};
}

}  // namespace cc::api::consul

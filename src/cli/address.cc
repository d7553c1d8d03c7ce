#include "cli/address.h"

#include <array>
#include <optional>

#include <fmt/format.h>

#include "base/text/text.h"
#include "cli/i18n.h"

namespace cc::cli {
namespace {

bool is_release_ref(std::string_view text) {
  if (text.starts_with('#')) return parse_uint(text.substr(1), "a change").has_value();
  return text == "draft" || text == "published" || parse_uint(text, "").value_or(0) > 0;
}

}  // namespace

Result<ConfigAddress> parse_config_address(std::string_view text) {
  if (const ConfigAddressParts parts = split_config_address(text); !parts.cluster.empty() && parts.name.empty())
    return usage_error(tr("\"{0}\" is a cluster, not a config; add a name, such as {0}application.yaml", text));
  return or_usage_error(ConfigAddress::parse(text));
}

Result<AddressFilter> parse_address_filter(std::string_view text) {
  AddressFilter filter;
  const std::array<std::string*, 3> members = {&filter.environment, &filter.application, &filter.cluster};
  std::string_view rest = text;
  for (std::string* member : members) {
    if (rest.empty()) return filter;
    const std::size_t slash = rest.find('/');
    *member = rest.substr(0, slash);
    if (member->empty()) {
      return usage_error(tr("\"{}\" is not a config address prefix; use dev, dev/shop or dev/shop/default", text));
    }
    rest = slash == std::string_view::npos ? "" : rest.substr(slash + 1);
  }
  filter.name_prefix = rest;
  return filter;
}

std::optional<std::string> as_dotted_cluster(const AddressFilter& scope) {
  if (scope.cluster != "default" || !scope.name_prefix.contains('.') || scope.name_prefix.contains('/'))
    return std::nullopt;
  return fmt::format("{}/{}/{}/", scope.environment, scope.application, scope.name_prefix);
}

std::unexpected<Error> scope_usage_error(std::string message, const AddressFilter& scope) {
  if (const auto cluster = as_dotted_cluster(scope))
    message += "\n" + tr("A cluster with a dot in its name needs a final slash: {}", *cluster);
  return usage_error(std::move(message));
}

Result<ReleaseRange> parse_release_range(std::string_view text) {
  if (text.empty()) return ReleaseRange{"published", "draft"};
  const std::size_t dots = text.find("..");
  ReleaseRange range = dots == std::string_view::npos
                           ? ReleaseRange{std::string(text), "published"}
                           : ReleaseRange{std::string(text.substr(0, dots)), std::string(text.substr(dots + 2))};
  if (!is_release_ref(range.from) || !is_release_ref(range.to)) {
    return usage_error(
        tr("\"{}\" is not a range of releases; use 3..5, 3 (compared with the published release) or published..draft",
           text));
  }
  return range;
}

std::string strip_trailing_slashes(std::string scope) {
  while (scope.ends_with('/'))
    scope.pop_back();
  return scope;
}

std::string format_etag(const std::optional<std::uint64_t>& revision) {
  return revision ? fmt::format("\"{}\"", *revision) : std::string();
}

Result<std::optional<ConfigFormat>> parse_format_option(std::string_view text) {
  if (text.empty()) return std::nullopt;
  return or_usage_error(parse_format(text));
}

}  // namespace cc::cli

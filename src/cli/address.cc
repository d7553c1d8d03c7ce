#include "cli/address.h"

#include <array>
#include <optional>

#include <fmt/format.h>

#include "base/text/text.h"
#include "cli/suggestion.h"
#include "cli/translated.h"

namespace cc::cli {
namespace {

bool is_version(std::string_view text) {
  if (text.starts_with('@')) return parse_uint(text.substr(1), "a revision").has_value();  // of a gray release
  return text == "draft" || text == "published" || parse_uint(text, "").value_or(0) > 0;
}

}  // namespace

Result<ConfigKey> parse_key(std::string_view text) {
  auto key = ConfigKey::parse(text);
  if (key) return key;
  // The cluster is the part that is most often left out.
  const std::vector<std::string_view> parts = split(text, '/');
  if (parts.size() != 3 || parts[2] == "default") return wrong_usage(std::move(key).error());
  const std::string meant = fmt::format("{}/{}/default/{}", parts[0], parts[1], parts[2]);
  if (!ConfigKey::parse(meant)) return wrong_usage(std::move(key).error());
  return wrong_usage(translated("\"{}\" is not a config address; use environment/application/cluster/name", text) +
                     did_you_mean(meant));
}

Result<Where> parse_where(std::string_view text) {
  Where where;
  const std::array<std::string*, 3> members = {&where.environment, &where.application, &where.cluster};
  std::string_view rest = text;
  for (std::string* member : members) {
    if (rest.empty()) return where;
    const std::size_t slash = rest.find('/');
    *member = rest.substr(0, slash);
    if (member->empty()) {
      return wrong_usage(
          translated("\"{}\" is not a config address prefix; use dev, dev/shop or dev/shop/default", text));
    }
    rest = slash == std::string_view::npos ? "" : rest.substr(slash + 1);
  }
  where.name_prefix = rest;
  return where;
}

Result<VersionRange> parse_range(std::string_view text) {
  if (text.empty()) return VersionRange{"published", "draft"};
  const std::size_t dots = text.find("..");
  VersionRange range = dots == std::string_view::npos
                           ? VersionRange{std::string(text), "published"}
                           : VersionRange{std::string(text.substr(0, dots)), std::string(text.substr(dots + 2))};
  if (!is_version(range.from) || !is_version(range.to)) {
    return wrong_usage(translated(
        "\"{}\" is not a range of releases; use 3..5, 3 (compared with the published release) or published..draft",
        text));
  }
  return range;
}

std::string etag_of(std::uint64_t revision) {
  return fmt::format("\"{}\"", revision);
}

std::string etag_of(const std::optional<std::uint64_t>& revision) {
  return revision ? etag_of(*revision) : std::string();
}

Result<std::optional<Format>> parse_format_option(std::string_view text) {
  if (text.empty()) return std::nullopt;
  auto format = parse_format(text);
  if (!format) return wrong_usage(std::move(format).error());
  return *format;
}

}  // namespace cc::cli

#include "operations/deploy/topology/version_range.h"

#include <algorithm>
#include <array>
#include <charconv>
#include <utility>

#include <fmt/format.h>
#include <fmt/ranges.h>

#include "base/text/text.h"
#include "operations/deploy/topology/errors.h"

namespace cc::deploy {
namespace {

std::vector<unsigned long> parse_version_parts(std::string_view version) {
  if (const auto colon = version.find(':'); colon != std::string_view::npos) version.remove_prefix(colon + 1);
  std::vector<unsigned long> numbers;
  while (!version.empty()) {
    unsigned long number = 0;
    const auto [end, error] = std::from_chars(version.data(), version.data() + version.size(), number);
    if (error != std::errc()) break;
    numbers.push_back(number);
    version.remove_prefix(static_cast<std::size_t>(end - version.data()));
    if (!version.starts_with('.')) break;
    version.remove_prefix(1);
  }
  return numbers;
}

bool is_version(std::string_view text) {
  return !text.empty() && std::ranges::all_of(text, [](char c) { return (c >= '0' && c <= '9') || c == '.'; }) &&
         text.front() != '.' && text.back() != '.' && !text.contains("..");
}

// Shortens a version to the number of parts that the condition has.
std::vector<unsigned long> resize_version(std::vector<unsigned long> version, std::size_t size) {
  version.resize(size);  // "15" is 15.0
  return version;
}

}  // namespace

Result<VersionRange> VersionRange::parse(std::string_view text) {
  // Longer operators first.
  static constexpr std::array<std::pair<std::string_view, Relation>, 5> kRelations{{{"<=", Relation::less_equal},
                                                                                    {">=", Relation::greater_equal},
                                                                                    {"<", Relation::less},
                                                                                    {">", Relation::greater},
                                                                                    {"=", Relation::equal}}};
  VersionRange range;
  range.text_ = std::string(trim(text));
  for (std::string_view condition : split(range.text_, ' ')) {
    if (condition.empty()) continue;
    const std::string_view original = condition;
    Relation relation = Relation::equal;
    for (const auto& [symbol, meaning] : kRelations) {
      if (!condition.starts_with(symbol)) continue;
      relation = meaning;
      condition.remove_prefix(symbol.size());
      break;
    }
    if (!is_version(condition) || parse_version_parts(condition).empty()) {
      return fail(errors::InvalidVersionCondition{.text = original});
    }
    range.conditions_.push_back({.relation = relation, .version = parse_version_parts(condition)});
  }
  return range;
}

bool VersionRange::contains(std::string_view version) const {
  const auto numbers = parse_version_parts(version);
  return std::ranges::all_of(conditions_, [&](const Condition& condition) {
    // Only the parts of the condition are compared: 15.4 is at most 15, and not less than 15.
    const auto order = resize_version(numbers, condition.version.size()) <=> condition.version;
    switch (condition.relation) {
      case Relation::equal:
        return order == 0;
      case Relation::less:
        return order < 0;
      case Relation::less_equal:
        return order <= 0;
      case Relation::greater:
        return order > 0;
      case Relation::greater_equal:
        return order >= 0;
    }
    std::unreachable();
  });
}

bool VersionRange::allows_version_prefix(std::string_view version_prefix) const {
  // If any version of the series matches, so does its first version or one at a bound of the range.
  const auto prefix = parse_version_parts(version_prefix);
  return contains(version_prefix) || std::ranges::any_of(conditions_, [&](const Condition& condition) {
           auto next = condition.version;
           ++next.back();
           const auto is_allowed = [&](const auto& version) {
             return resize_version(version, prefix.size()) == prefix &&
                    contains(fmt::format("{}", fmt::join(version, ".")));
           };
           return is_allowed(condition.version) || is_allowed(next);
         });
}

unsigned long major_version(std::string_view version) {
  return resize_version(parse_version_parts(version), 1).front();
}

}  // namespace cc::deploy

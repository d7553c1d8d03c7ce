// How the rules of environments and teams are stored.
#pragma once

#include <optional>
#include <string>
#include <string_view>
#include <vector>

#include "model/gray.h"
#include "model/team.h"
#include "store/state/apply/freezes.h"
#include "store/state/sqlite/columns.h"

namespace cc::state {

struct FreezesCodec {
  struct Bytes {
    operator Blob() const { return {bytes}; }
    std::string bytes;
  };
  static void read(const Rows& rows, int at, std::vector<Freeze>& value) { value = read_freezes(rows.view(at)); }
  static Bytes write(const std::vector<Freeze>& value) { return {write_freezes(value)}; }
};

struct RequiredStepsCodec {
  static std::optional<RequiredSteps> parse(std::string_view text) {
    const auto steps = parse_steps(text);
    if (text.empty() || !steps) return std::nullopt;
    return RequiredSteps::of(*steps);
  }
  static void read(const Rows& rows, int at, std::optional<RequiredSteps>& value) { value = parse(rows.view(at)); }
  static std::string write(const std::optional<RequiredSteps>& value) {
    return value ? to_text(value->with_promotion()) : "";
  }
};

// Without the column `team`.
inline constexpr auto kTeamRulesTable = table_of<TeamRules>(
    "team_rule", column("environment", &TeamRules::environment), column("approvals", &TeamRules::approvals),
    column<FreezesCodec>("freezes", &TeamRules::freezes), column<RequiredStepsCodec>("steps", &TeamRules::steps));

}  // namespace cc::state

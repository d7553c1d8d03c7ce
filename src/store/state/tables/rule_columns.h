// Column codecs for the rules of environments and teams.
#pragma once

#include <optional>
#include <string>
#include <string_view>
#include <vector>

#include "model/gray.h"
#include "model/team.h"
#include "store/state/commands/freeze_codec.h"
#include "store/state/sqlite/table_statements.h"

namespace cc::state {

struct FreezeWindowsCodec {
  struct OwnedBlob {
    operator Blob() const { return {bytes}; }
    std::string bytes;
  };
  static void read(const RowCursor& cursor, int column_index, std::vector<FreezeWindow>& value) {
    value = decode_freeze_windows(cursor.get_string_view(column_index));
  }
  static OwnedBlob write(const std::vector<FreezeWindow>& value) { return {encode_freeze_windows(value)}; }
};

struct RequiredRolloutStepsCodec {
  static std::optional<RequiredRolloutSteps> parse(std::string_view text) {
    const auto steps = parse_gray_steps(text);
    if (text.empty() || !steps) return std::nullopt;
    return RequiredRolloutSteps::from_gray_steps(*steps);
  }
  static void read(const RowCursor& cursor, int column_index, std::optional<RequiredRolloutSteps>& value) {
    value = parse(cursor.get_string_view(column_index));
  }
  static std::string write(const std::optional<RequiredRolloutSteps>& value) {
    return value ? serialize(value->to_gray_steps()) : "";
  }
};

// Omits the column `team`, which callers supply separately.
inline constexpr auto kTeamRulesTable = make_table<TeamRules>(
    "team_rule", column("environment", &TeamRules::environment), column("approvals", &TeamRules::approvals),
    column<FreezeWindowsCodec>("freezes", &TeamRules::freezes),
    column<RequiredRolloutStepsCodec>("steps", &TeamRules::steps));

}  // namespace cc::state

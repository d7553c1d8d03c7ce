// Column codecs for the rules of environments and teams.
#pragma once

#include <optional>
#include <string>
#include <string_view>
#include <vector>

#include "model/changes/steps.h"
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

struct StepsCodec {
  // Throws InvariantViolation if `text` is corrupt. Reading it as "no steps" would let changes skip them.
  static std::optional<Steps> parse(std::string_view text) {
    if (text.empty()) return std::nullopt;
    Result<Steps> steps = parse_steps(text);
    if (!steps) throw InvariantViolation("the stored steps cannot be parsed");
    return *std::move(steps);
  }
  static void read(const RowCursor& cursor, int column_index, std::optional<Steps>& value) {
    value = parse(cursor.get_string_view(column_index));
  }
  static std::string write(const std::optional<Steps>& value) { return value ? serialize(*value) : ""; }
};

// Omits the column `team`, which callers supply separately.
inline constexpr auto kTeamRulesTable = make_table<TeamRules>(
    "team_rule", column("environment", &TeamRules::environment), column("approvals", &TeamRules::approvals),
    column<FreezeWindowsCodec>("freezes", &TeamRules::freezes), column<StepsCodec>("steps", &TeamRules::steps),
    column("quick_rollback", &TeamRules::quick_rollback));

}  // namespace cc::state

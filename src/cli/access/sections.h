// The members of each kind of record. They come from the descriptors of the API's requests, so a member that is added
// there appears in files, plans and the JSON Schema.
#pragma once

#include <span>
#include <string>
#include <string_view>
#include <vector>

#include "base/clock.h"
#include "cli/access/record.h"

namespace cc::access_files {

struct Section {
  Kind kind = Kind::team;
  std::string_view kind_name{};  // "user_grant"
  std::string_view name{};       // Of its list in a file. Empty for the kinds whose members are at the top of a file.
  std::vector<std::string_view> id_members{};  // If there are none, all members identify a record.
  bool is_in_team_file = true, is_in_global_file = true;
  json::object schema{};  // The JSON Schema of a record, without references.

  const json::object& properties() const { return get_object(schema, "properties"); }
};

std::span<const Section> all_sections();  // In the order of Kind.
const Section& section_of(Kind kind);

// Returns the members that default to the name of the file, if that is a team's or an environment's.
std::vector<std::string_view> implied_members(const Record& record);

// Returns what an absent member with this schema means: its default, or else an empty value.
json::value default_value(const json::object& schema);

// Returns `members` in the one form that both sides use: in the order of the schema, with sets sorted, and without
// unknown members, defaults and freeze times that ended before `now`. Fails with invalid_argument.
Result<json::object> normalize(Kind kind, json::object members, Timestamp now);

RecordKey key_of(const Record& record);
std::string to_string(const RecordKey& key);  // "member sales/li"

}  // namespace cc::access_files

#include "cli/access/record_checks.h"

#include <algorithm>
#include <functional>
#include <string>
#include <vector>

#include <boost/json/serialize.hpp>

#include "base/text/text.h"
#include "cli/access/errors.h"
#include "cli/access/secret_references.h"
#include "cli/access/sections.h"
#include "documents/keys/key_patterns.h"
#include "documents/lint/parser.h"
#include "documents/lint/warning_codes.h"
#include "documents/schema/schema.h"
#include "model/name_mappings.h"
#include "model/name_validation.h"
#include "model/time_zone.h"
#include "server/notifications/events.h"

namespace cc::access_files {
namespace {

void check_steps(const Record& record, Problems& problems) {
  const json::object &steps = get_object(record.members, "steps"), &guard = get_object(steps, "guard");
  const json::array& percents = get_array(steps, "percents");
  const auto to_double = [](const json::value& percent) { return percent.to_number<double>(); };
  if (std::ranges::adjacent_find(percents, std::ranges::greater_equal(), to_double) != percents.end())
    problems.add(record, errors::AccessPercentsNotIncreasing{}, "steps");
  const bool has_prometheus = guard.contains("prometheus_url");
  if (steps.contains("guard") &&
      (has_prometheus == guard.contains("webhook_url") || has_prometheus != guard.contains("query")))
    problems.add(record, errors::AccessGuardIncomplete{}, "steps");
}

}  // namespace

void check_record(const Record& record, Problems& problems) {
  const json::object& members = record.members;
  const auto check = [&](std::string_view member, const auto& result) {
    if (!result) problems.add(record, result.error(), member);
  };
  const std::string name = record.text("name");
  const Kind kind = record.kind;
  if (kind == Kind::team || kind == Kind::environment || kind == Kind::application || kind == Kind::subscription)
    check("name", validate_name(name, section_of(kind).kind_name));
  if (kind == Kind::group) check("name", validate_display_text(name, "group"));
  if (!record.text("team").empty() && (members.contains("application") || members.contains("applications")))
    problems.add(record, errors::AccessApplicationAndTeam{}, "team");
  for (const std::string& parser : get_texts(members, "parsers"))
    check("parsers", lint::resolve_parser(parser));
  for (const std::string& code : get_texts(members, "refuse_warnings")) {
    if (code == "all" || std::ranges::count(lint::warning_codes(), code) != 0) continue;
    problems.add(record, errors::AccessValueNotAllowed{.value = code, .values = lint::warning_codes()},
                 "refuse_warnings");
  }
  for (const json::value& freeze : get_array(members, "freezes")) {
    const std::string zone = get_text(freeze.as_object(), "zone");
    if (!zone.empty()) check("freezes", load_time_zone_transitions(zone, SystemClock().wall_time()));
    if (zone.empty() && get_text(freeze.as_object(), "until") <= get_text(freeze.as_object(), "from"))
      problems.add(record, errors::AccessFreezeReversed{}, "freezes");
  }
  check_steps(record, problems);
  if (members.contains("secrets") && members.contains("role"))
    problems.add(record, errors::AccessSecretsNeedViewer{}, "secrets");
  if (members.contains("events")) check("events", notifications::validate_event_types(get_texts(members, "events")));
  if (kind == Kind::environment_keys) check("patterns", validate_key_patterns(get_texts(members, "patterns")));
  if (kind == Kind::mapping)
    check("name", validate(NameMappingEntry{*parse_mapping_kind(record.text("kind")), name, record.text("target")}));
  if (kind == Kind::schema) {
    check("pattern", ConfigAddress::parse(record.text("pattern")));
    check("schema", schema::Schema::parse(members.contains("schema") ? json::serialize(members.at("schema")) : "null"));
  }
  if (const std::string role = record.text("role"); kind == Kind::key && (role == "admin" || role == "auditor"))
    problems.add(record, errors::AccessKeyRoleNotInFiles{.role = role}, "role");
  if (kind == Kind::subscription || members.contains("steps")) check_secret_references(record, problems);
}

}  // namespace cc::access_files

#include "cli/transfer/import_target.h"

#include <vector>

#include <boost/json.hpp>

#include "cli/translated.h"
#include "cli/yaml.h"

namespace cc::cli {
namespace {

Result<NameMappings> fetch_mappings(Session& session) {
  // Another node may have just acknowledged a mapping.
  TRY(const boost::json::value answer, session.get_json("/v1/mappings?consistency=strong"));
  std::vector<Mapping> mappings;
  for (const boost::json::value& each : answer.at("items").as_array()) {
    if (const auto kind = parse_mapping_kind(member_text(each, "kind")))
      mappings.push_back({.kind = *kind, .name = member_text(each, "name"), .target = member_text(each, "target")});
  }
  return NameMappings(mappings);
}

}  // namespace

Result<Where> parse_import_where(std::string_view text) {
  TRY(Where where, parse_where(text));
  if (!where.environment.empty() && where.name_prefix.empty()) return where;
  return wrong_usage(
      translated("give the target: ENVIRONMENT, ENVIRONMENT/APPLICATION or ENVIRONMENT/APPLICATION/CLUSTER"));
}

ImportTarget import_target_of(Session& session, const Where& where) {
  return {.environment = where.environment,
          .application = where.application,
          .cluster = where.cluster,
          .mappings = [&session] { return fetch_mappings(session); }};
}

}  // namespace cc::cli

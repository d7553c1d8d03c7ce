#include "cli/releases/transfer/import_target.h"

#include <vector>

#include "cli/translated.h"
#include "contract/configs/mappings.h"

namespace cc::cli {
namespace {

Result<NameMappings> fetch_mappings(Session& session) {
  // Another node may have just acknowledged a mapping.
  TRY(const http::ClientResponse response,
      session.call(client::consistent(client::request_of(contract::kListMappings, {}), {"strong", ""})));
  TRY(const auto all, client::response_of(contract::kListMappings, response));
  std::vector<Mapping> mappings;
  for (const contract::ShownMapping& each : all.items) {
    if (const auto kind = parse_mapping_kind(each.kind))
      mappings.push_back({.kind = *kind, .name = each.name, .target = each.target});
  }
  return NameMappings(mappings);
}

}  // namespace

Result<Where> parse_import_where(std::string_view text) {
  TRY(Where where, parse_where(text));
  if (!where.environment.empty() && where.name_prefix.empty()) return where;
  return wrong_usage(
      translated("specify the target: ENVIRONMENT, ENVIRONMENT/APPLICATION or ENVIRONMENT/APPLICATION/CLUSTER"));
}

ImportTarget import_target_of(Session& session, const Where& where) {
  return {.environment = where.environment,
          .application = where.application,
          .cluster = where.cluster,
          .mappings = [&session] { return fetch_mappings(session); }};
}

}  // namespace cc::cli

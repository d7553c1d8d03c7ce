#include "cli/releases/transfer/import_target.h"

#include <vector>

#include "cli/i18n.h"
#include "contract/configs/mappings.h"

namespace cc::cli {
namespace {

Result<NameMappings> fetch_mappings(Session& session) {
  // Another node may have just acknowledged a mapping.
  TRY(const http::ClientResponse response,
      session.call(
          api_client::with_consistency(api_client::make_request(contract::kListNameMappings, {}), {"strong", ""})));
  TRY(const auto list, api_client::parse_response(contract::kListNameMappings, response));
  std::vector<NameMappingEntry> mappings;
  for (const contract::NameMappingInfo& mapping : list.items) {
    if (const auto kind = parse_mapping_kind(mapping.kind))
      mappings.push_back({.kind = *kind, .name = mapping.name, .target = mapping.target});
  }
  return NameMappings(mappings);
}

}  // namespace

Result<AddressFilter> parse_import_scope(std::string_view text) {
  TRY(AddressFilter scope, parse_address_filter(text));
  if (!scope.environment.empty() && scope.name_prefix.empty()) return scope;
  return usage_error(tr("specify the target: ENVIRONMENT, ENVIRONMENT/APPLICATION or ENVIRONMENT/APPLICATION/CLUSTER"));
}

ImportTarget make_import_target(Session& session, const AddressFilter& scope) {
  return {.environment = scope.environment,
          .application = scope.application,
          .cluster = scope.cluster,
          .load_mappings = [&session] { return fetch_mappings(session); }};
}

}  // namespace cc::cli

#include "importers/target.h"

#include "contract/configs/mappings.h"

namespace cc::importers {

Result<http::ClientResponse> Target::read_consistently(const contract::OperationInfo& operation,
                                                       const void* request) const {
  http::ClientRequest encoded = api_client::encode_request(operation, request);
  if ((operation.features & contract::kAcceptsConsistency) == 0) return send(std::move(encoded));
  return send(api_client::with_consistency(std::move(encoded), {"strong", ""}));
}

Result<NameMappings> Target::fetch_mappings() const {
  TRY(const http::ClientResponse response,
      send(api_client::with_consistency(api_client::make_request(contract::kListNameMappings, {}), {"strong", ""})));
  TRY(const auto list, api_client::parse_response(contract::kListNameMappings, response));
  std::vector<NameMappingEntry> mappings;
  for (const contract::NameMappingInfo& mapping : list.items) {
    if (const auto kind = parse_mapping_kind(mapping.kind))
      mappings.push_back({.kind = *kind, .name = mapping.name, .target = mapping.target});
  }
  return NameMappings(mappings);
}

}  // namespace cc::importers

#include "server/service/transfer/planned_policies.h"

#include <algorithm>
#include <utility>

#include "documents/search/address_pattern.h"

namespace cc::service {

Result<> PlannedPolicies::load(contract::PlannedAccess access, const std::vector<ImportFile>& files,
                               const Deadline& deadline) {
  for (const contract::PlannedApplication& application : access.applications) {
    lint::ParserSpecs& parsers = parsers_by_application_[application.name];
    for (const std::string& name : application.parsers) {
      auto parser = lint::resolve_parser(name);
      if (parser && std::ranges::count(parsers, parser->name, &lint::ParserSpec::name) == 0)
        parsers.push_back(*std::move(parser));
    }
  }
  for (contract::PlannedSchema& schema : access.schemas)
    schemas_.push_back(
        {.address_pattern = std::move(schema.pattern), .content = std::move(schema.content), .author = {}});
  for (const ImportFile& file : files) {
    const std::string address = file.edit.address.to_string();
    for (const state::Schema& schema : schemas_) {
      if (matches_address_pattern(schema.address_pattern, address))
        schemas_by_address_[file.edit.address].push_back(&schema);
    }
    TRYV(check_deadline(deadline));
  }
  return {};
}

void PlannedPolicies::apply_to(ContentPolicy& policy) const {
  if (const auto parsers = parsers_by_application_.find(policy.address.application);
      parsers != parsers_by_application_.end())
    policy.parsers = parsers->second;
  const auto planned = schemas_by_address_.find(policy.address);
  if (planned == schemas_by_address_.end()) return;
  std::erase_if(policy.schemas, [&](const state::Schema* stored) {
    return std::ranges::count(planned->second, stored->address_pattern, &state::Schema::address_pattern) != 0;
  });
  policy.schemas.insert(policy.schemas.end(), planned->second.begin(), planned->second.end());
}

}  // namespace cc::service

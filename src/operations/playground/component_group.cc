#include "operations/playground/component_group.h"

#include <algorithm>
#include <iterator>

#include <fmt/format.h>

namespace cc::playground {

std::string PlaygroundSpec::endpoint(const std::string& port_name) const {
  return fmt::format("127.0.0.1:{}", port(port_name));
}

std::string PlaygroundSpec::join_endpoints(std::string_view name_prefix, unsigned count) const {
  std::string result;
  for (unsigned number = 1; number <= count; ++number) {
    if (number > 1) result += ',';
    result += endpoint(indexed_name(name_prefix, number));
  }
  return result;
}

void add_certificate_files(std::vector<ComponentFile>& files, const PlaygroundSpec& spec, const Path& directory,
                           const std::optional<SystemUser>& owner) {
  const CertificateAndKey& pair = spec.certificate.key_pair;
  files.push_back({.path = directory / "host.pem", .content = pair.certificate_pem, .owner = owner});
  files.push_back({.path = directory / "host.pem.key", .content = pair.key_pem, .owner = owner});
  files.push_back({.path = directory / "ca.pem", .content = spec.certificate.ca_certificate, .owner = owner});
}

ComponentGroup make_all_components(const PlaygroundSpec& spec) {
  if (!spec.layout.full_stack) return make_node_components(spec);
  ComponentGroup result;
  for (const auto make : {make_load_balancer_components, make_node_components, make_database_components,
                          make_cache_components, make_monitoring_components}) {
    ComponentGroup group = make(spec);
    std::ranges::move(group.components, std::back_inserter(result.components));
    std::ranges::move(group.files, std::back_inserter(result.files));
  }
  return result;
}

}  // namespace cc::playground

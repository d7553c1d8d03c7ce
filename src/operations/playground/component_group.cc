#include "operations/playground/component_group.h"

#include <algorithm>
#include <iterator>

#include <fmt/format.h>

namespace cc::playground {

std::string Site::address(const std::string& name) const {
  return fmt::format("127.0.0.1:{}", port(name));
}

std::string Site::addresses(std::string_view name, unsigned count, char separator) const {
  std::string all;
  for (unsigned number = 1; number <= count; ++number) {
    if (number > 1) all += separator;
    all += address(numbered(name, number));
  }
  return all;
}

void add_certificate(std::vector<File>& files, const Site& site, const Path& folder, const std::optional<User>& owner) {
  const KeyPair& pair = site.certificate.pair;
  files.push_back({.path = folder / "host.pem", .content = pair.certificate, .owner = owner});
  files.push_back({.path = folder / "host.pem.key", .content = pair.key, .owner = owner});
  files.push_back({.path = folder / "ca.pem", .content = site.certificate.authority, .owner = owner});
}

ComponentGroup all_of(const Site& site) {
  if (!site.layout.full) return nodes(site);
  ComponentGroup all;
  for (const auto part : {load_balancers, nodes, databases, caches, monitoring}) {
    ComponentGroup one = part(site);
    std::ranges::move(one.components, std::back_inserter(all.components));
    std::ranges::move(one.files, std::back_inserter(all.files));
  }
  return all;
}

}  // namespace cc::playground

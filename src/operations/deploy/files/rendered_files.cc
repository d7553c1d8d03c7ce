#include "operations/deploy/files/rendered_files.h"

#include <algorithm>
#include <iterator>
#include <utility>

#include "operations/deploy/files/tls_files.h"
#include "operations/deploy/topology/sites.h"

namespace cc::deploy {

RenderedFiles files_of(const Topology& topology, const Secrets& secrets, const Host& host) {
  const Topology own = topology_for(topology, host.name);
  RenderedFiles all;
  for (const auto component :
       {authority_files, database_files, cache_files, app_files, load_balancer_files, monitoring_files})
    std::ranges::move(component(own, secrets, host), std::back_inserter(all));
  return all;
}

}  // namespace cc::deploy

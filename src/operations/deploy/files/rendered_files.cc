#include "operations/deploy/files/rendered_files.h"

#include <algorithm>
#include <iterator>

#include "operations/deploy/files/tls_files.h"
#include "operations/deploy/topology/sites.h"

namespace cc::deploy {

RenderedFiles render_host_files(const Topology& topology, const Secrets& secrets, const Host& host) {
  const Topology host_view = effective_topology(topology, host.name);
  RenderedFiles files;
  for (const auto render : {render_ca_files, render_database_files, render_cache_files, render_node_files,
                            render_load_balancer_files, render_monitoring_files})
    std::ranges::move(render(host_view, secrets, host), std::back_inserter(files));
  return files;
}

}  // namespace cc::deploy

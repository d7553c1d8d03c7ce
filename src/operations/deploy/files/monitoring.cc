#include "operations/deploy/files/monitoring.h"

#include <iterator>

#include "operations/deploy/files/monitoring_tls.h"

namespace cc::deploy {

RenderedFiles render_monitoring_files(const Topology& topology, const Secrets& secrets, const Host& host) {
  RenderedFiles files;
  for (RenderedFiles& group :
       std::vector{render_monitoring_tls_files(topology, secrets, host), render_exporter_files(topology, secrets, host),
                   render_prometheus_files(topology, host), render_alertmanager_files(topology, host),
                   render_grafana_files(topology, secrets, host)})
    std::ranges::move(group, std::back_inserter(files));
  return files;
}

}  // namespace cc::deploy

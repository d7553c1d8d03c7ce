#include "cli/servers/cluster/projection_output.h"

#include "base/text/table.h"
#include "cli/i18n.h"
#include "cli/table_output.h"

namespace cc::cli {

std::string format_projection_status(const ProjectionStatus& status) {
  const double lag = std::chrono::duration<double>(status.lag).count();
  std::string out = status.lag_revisions == 0
                        ? tr("revision  {}, which is the latest\n", status.revision)
                        : tr("revision  {}, {} behind, {:.1f} s\n", status.revision, status.lag_revisions, lag);
  out += status.is_writer ? tr("written   by this node, the leader\n") : tr("written   by the leader\n");
  if (!status.error.empty()) out += tr("error     {}\n", status.error);
  out += tr("so far    batches: {}, errors: {}, connections: {}, rewinds detected: {}\n", status.batch_count,
            status.error_count, status.connect_count, status.rewind_count);
  TextTable endpoints(translate_table_headers({"SERVER", "ROLE", "REVISION", "ERROR"}));
  for (const ProjectionStatus::Endpoint& endpoint : status.endpoints) {
    endpoints.add_row({endpoint.address, endpoint.role.empty() ? "-" : translate_term("node", endpoint.role),
                       endpoint.revision == 0 ? "-" : to_cell(endpoint.revision), endpoint.error});
  }
  return out + "\n" + endpoints.render();
}

}  // namespace cc::cli

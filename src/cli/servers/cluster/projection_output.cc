#include "cli/servers/cluster/projection_output.h"

#include "base/text/table.h"
#include "cli/table_output.h"
#include "cli/translated.h"

namespace cc::cli {

std::string projection_text(const ProjectionStatus& status) {
  const double lag = std::chrono::duration<double>(status.lag).count();
  std::string out = status.lag_revisions == 0
                        ? translated("revision  {}, which is the latest\n", status.revision)
                        : translated("revision  {}, {} behind, {:.1f} s\n", status.revision, status.lag_revisions, lag);
  out += status.writing ? translated("written   by this node, the leader\n") : translated("written   by the leader\n");
  if (!status.error.empty()) out += translated("trouble   {}\n", status.error);
  out += translated("so far    {} batches, {} errors, {} connections; {} rollbacks detected\n", status.batches,
                    status.errors, status.connects, status.went_back);
  Table endpoints(columns({"SERVER", "ROLE", "REVISION", "TROUBLE"}));
  for (const ProjectionStatus::Endpoint& each : status.endpoints) {
    endpoints.add({each.address, each.role.empty() ? "-" : translated_word("node", each.role),
                   each.revision == 0 ? "-" : cell(each.revision), each.error});
  }
  return out + "\n" + endpoints.to_text();
}

}  // namespace cc::cli

// Checks of contents, comments and descriptions before they are proposed.
#pragma once

#include <optional>
#include <string>
#include <string_view>
#include <vector>

#include "base/async/task.h"
#include "base/result.h"
#include "model/types.h"
#include "server/service/checks/content_policy.h"
#include "server/service/context.h"

namespace cc::service {

// exhausted when the content is larger than the limit.
Result<> validate_content_size(const SizeLimits& limits, std::string_view content, std::string_view name);
// invalid_argument when a comment or a description is too long or not UTF-8; `field_name` names it.
Result<> validate_text_field(const SizeLimits& limits, std::string_view text, std::string_view field_name);

// The default format of a config: that of the published release, otherwise by its name. A deleted config whose name has
// no format keeps its last one while a schema applies.
Format default_config_format(const ServiceContext& services, const ConfigAddress& address, std::string_view content);

// Names of new configs must be in Unicode form NFC.
Result<> validate_new_address(const ServiceContext& services, const ConfigAddress& address);

// Refuses blank content for a config that has content: usually it comes from a script that failed.
Result<> check_content_not_cleared(const ServiceContext& services, const ConfigAddress& address,
                                   std::string_view content);

struct ContentCheckResult {
  std::string md5, sha256;
  std::vector<lint::Problem> warnings{};
  // The release whose encrypted values the content was compared with; 0: there was none. Absent: not compared, since
  // nothing is encrypted yet.
  std::optional<Revision> base_revision{};
  Revision schema_revision = 0;  // the latest schema when the content was checked
};

// Whether parsing the content needs a worker thread.
bool needs_worker_thread(std::string_view content);
// Which worker: short work does not wait behind imports.
WorkKind select_parse_work_kind(std::string_view content);
// The same for checking it. With a schema any content may be slow.
WorkKind select_check_work_kind(const ContentPolicy& policy, std::string_view content);
// Checks `content` with the parsers of clients, and calculates checksums. Blocks.
Result<ContentCheckResult> check_content(const ContentPolicy& policy, Format format, std::string_view content,
                                         std::string_view name, const Deadline& deadline = {});
// The same, on a worker thread when it is slow. The arguments must stay valid until it returns.
Task<Result<ContentCheckResult>> check_content_async(ServiceContext& services, const RequestContext& ctx,
                                                     const ContentPolicy& policy, Format format,
                                                     std::string_view content, std::string_view name);

}  // namespace cc::service

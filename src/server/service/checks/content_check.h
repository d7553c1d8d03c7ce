// Checks of contents, comments and descriptions before they are proposed.
#pragma once

#include <functional>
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

// Fails with exhausted if the content exceeds the size limit.
Result<> validate_content_size(const SizeLimits& limits, std::string_view content, std::string_view display_name);
// Fails with invalid_argument if a comment or description is too long or not UTF-8. `field_name` appears in the error.
Result<> validate_text_field(const SizeLimits& limits, std::string_view text, std::string_view field_name);

// Returns the format of the published release, or else the one detected from the name. A deleted config whose name
// implies no format keeps its last one while a schema applies.
ConfigFormat default_config_format(const ServiceContext& services, const ConfigAddress& address);

// Names of new configs must be in Unicode form NFC.
Result<> validate_new_address(const ServiceContext& services, const ConfigAddress& address);

// Rejects blank content that would replace non-blank content, since it usually comes from a failed script.
Result<> check_content_not_cleared(const ServiceContext& services, const ConfigAddress& address,
                                   std::string_view content);

struct ContentCheckResult {
  std::string md5, sha256;
  std::vector<lint::Problem> warnings{};
  // The revision of the release whose encrypted values the content was compared with, or 0 if there was none. Unset if
  // there is no keyring yet.
  std::optional<Revision> base_revision{};
  Revision schema_revision = 0;  // revision of the latest schema at the time of the check
};

// Selects the pool for parsing `content`, so that short jobs do not wait behind imports.
WorkKind select_parse_work_kind(std::string_view content);
// Selects the pool for checking `content`. With a schema, even small content can be slow.
WorkKind select_check_work_kind(const ContentPolicy& policy, std::string_view content);
// Calls enforce_content_policy() and computes the checksums. `display_name` prefixes error messages. Blocks.
Result<ContentCheckResult> check_content(const ContentPolicy& policy, ConfigFormat format, std::string_view content,
                                         std::string_view display_name, const Deadline& deadline = {});
// Calls `check`, which costs as much as check_content() with these arguments, on a worker if that may be slow.
Task<Result<>> run_content_check(ServiceContext& services, const RequestContext& ctx, const ContentPolicy& policy,
                                 ConfigFormat format, std::string_view content,
                                 std::function<void(const Deadline&)> check);

}  // namespace cc::service

// Turns a ProposedEdit into the content that would be published. Only submit() and destinations use this.
#pragma once

#include <optional>
#include <string>
#include <string_view>

#include "base/async/task.h"
#include "base/result.h"
#include "server/service/checks/content_check.h"
#include "server/service/checks/warning_collector.h"
#include "server/service/context.h"
#include "server/service/writes/proposed_edit.h"
#include "store/proto/command.pb.h"

namespace cc::service {

struct EditOptions {
  // Accepts clear text in place of an encrypted value.
  bool force = false;
  // The command publishes and deletes drafts, so the state reports one that is missing or was saved again. With
  // `force`, they replace what was published since their base.
  bool consumes_drafts = false;
  bool names_address = false;    // Errors have the whole address, and not only the name of the config.
  std::string_view gray_name{};  // The gray release that the edit replaces, if any.
};

struct PreparedEdit {
  const ProposedEdit* proposed = nullptr;
  ConfigFormat format = ConfigFormat::text;
  std::string content{};  // Its values are encrypted, but not yet the whole of a secret config.
  ContentCheckResult check_result{};
  std::optional<bool> secret{};  // ProposedEdit::secret, or true for a secret draft.
  bool is_secret = false;        // The release would be secret.
  std::string draft_md5{};       // Of the draft as it is stored. Empty unless there is one.
  // The revision of the release that the edit is up to date with, or 0 if there is none. Absent if it has no base.
  std::optional<Revision> merged_revision{};
  bool is_merged = false;  // `content` has edits of others.
};

// Loads the content, merges it with what was published since its base, validates it and encrypts its values. Adds it to
// `warnings` if the caller may see it. `edit` must outlive the result. Checks no permission to write.
Task<Result<PreparedEdit>> prepare_edit(ServiceContext& services, const RequestContext& ctx, const ProposedEdit& edit,
                                        const EditOptions& options, WarningCollector& warnings);

// These two encrypt a secret content, and make the command depend on what the edit was merged with.
void to_proto(const ServiceContext& services, PreparedEdit edit, log::PublishConfigs::Item& out);
void to_proto(const ServiceContext& services, PreparedEdit edit, log::PutChange::Edit& out);

}  // namespace cc::service

// An edit with the content that would be published.
#pragma once

#include <optional>
#include <string>
#include <string_view>

#include "base/result.h"
#include "documents/lint/check.h"
#include "server/service/checks/content_check.h"
#include "server/service/context.h"
#include "server/service/writes/proposed_edit.h"
#include "store/proto/command.pb.h"

namespace cc::service {

// All the ways in which the checks of an edit depend on where it goes.
struct EditOptions {
  // Accepts clear text in place of an encrypted value, and an access key's rollback of a person's rollback.
  bool force = false;
  // The command publishes and deletes drafts, so the state reports one that is missing or was saved again. With
  // `force`, they replace what was published since their base.
  bool consumes_drafts = false;
  // A draft is merged only when it is used. It may be invalid, and may have clear text in place of an encrypted value.
  bool saves_drafts = false;
  // A schema does not apply to a content that is already published, so that it does not block a whole directory.
  bool accepts_published = false;
  bool names_address = false;            // Errors have the whole address, and not only the name of the config.
  std::string_view gray_name{};          // The gray release that the edit replaces, if any.
  lint::ParserSpecs detected_parsers{};  // If any, they replace those that are guessed from the application's clients.
};

struct PreparedEdit {
  const ProposedEdit* proposed = nullptr;
  ConfigFormat format = ConfigFormat::text;
  std::string content{};  // Its values are encrypted, but not yet the whole of a secret config.
  ContentCheckResult check_result{};
  std::optional<Error> problem{};  // Why a draft cannot be published.
  std::optional<bool> secret{};    // ProposedEdit::secret, or true if the source is secret.
  bool is_secret = false;          // The release would be secret.
  bool has_warnings = false;       // The content was linted, and the caller may see the result.
  std::string draft_md5{};         // Of the draft as it is stored. Empty unless there is one.
  ReleasePtr origin{};             // The release that is restored or copied.
  // The revision of the release that the edit is up to date with, or 0 if there is none. Absent if it has no base.
  std::optional<Revision> merged_revision{};
  bool is_merged = false;  // `content` has edits of others.
};

// These encrypt a secret content, and make the command depend on what the edit was merged with.
void to_proto(const ServiceContext& services, PreparedEdit edit, log::PublishConfigs::Item& out);
void to_proto(const ServiceContext& services, PreparedEdit edit, log::PutChange::Edit& out);
// REQUIRES: The edit has a base.
void to_proto(const ServiceContext& services, PreparedEdit edit, log::SaveDraft& out);

}  // namespace cc::service

// Change requests: several configs of one environment that are reviewed and published together.
#pragma once

#include <cstddef>
#include <cstdint>
#include <functional>
#include <optional>
#include <set>
#include <string>
#include <string_view>
#include <vector>

#include "base/clock.h"
#include "model/types.h"

namespace cc {

// The proposed change of one config.
struct ProposedConfig {
  ConfigAddress address;
  bool remove = false;
  ConfigFormat format = ConfigFormat::text;
  std::optional<bool> secret{};  // nothing to keep the current state
  // As stored, possibly encrypted (model/encrypted_content.h); empty after the request is closed.
  std::string content{};
  std::uint64_t size = 0;          // bytes of the stored content, also if it was not read; 0 in lists
  std::string author{};            // author of the content
  ReleaseNumber base_release = 0;  // the published release when the change was proposed; 0 if there was none
  Revision base_revision = 0;
  ReleaseNumber release_number = 0;  // the release published from it; 0 if it was not published or nothing changed
  bool masked = false;  // the content requires the permission reveal. Set by services if it was removed for the caller
  Revision draft_revision = 0;         // the revision of the draft with this content; 0: none
  ReleaseNumber rolled_back_from = 0;  // the release that had this content, or that a removal undoes; 0: no rollback
  std::string source{};                // as in ReleaseInfo
  // Of a rollback: the names of the gray releases that its publish ends.
  std::vector<std::string> gray_releases_to_abandon{};
  std::vector<std::string> approvals{};  // those of the request's approvals that count for this config
  std::uint32_t approvals_needed = 0;    // by the rules of its environment and its team
  bool insufficient_approvers = false;   // fewer users could approve it than it needs. Set by services
};

struct ReviewEvent {
  Timestamp time{};
  std::string user;
  std::string action;  // see log.ChangeRequest.Event
  std::string text;
  std::string address;             // the config that a comment refers to; "" for all
  std::uint32_t line = 0;          // line of its content, from 1; 0 for the whole content
  Revision revision = 0;           // revision of the contents at that time
  std::uint32_t id = 0;            // from 1, for each change request
  std::uint32_t thread = 0;        // of a reply: the id of the first comment
  std::uint32_t current_line = 0;  // where `line` is in the current content; 0: nowhere
  bool outdated = false;           // its line was changed, or its config is not in the change request any more
  std::string quote{};             // the text of `line`. It and `text` are as stored, until a service decrypts them
  std::string resolved_by{};
  // Its texts require the permission reveal, except for `user` and `content_author`. Set by services if they were
  // removed for the caller.
  bool masked = false;
  std::string content_author{};  // of the content when the thread began
};

struct ChangeRequest {
  std::uint64_t number = 0;
  std::string environment, title, description;
  std::string status;  // "open", "sent_back", "published" or "withdrawn"
  std::string author;
  Timestamp created_at{}, updated_at{};
  Revision revision = 0;  // revision of the commit that set its contents
  std::vector<ProposedConfig> configs;
  std::vector<std::string> authors;    // users who opened it, changed a content, or created the access keys that did
  std::vector<std::string> approvals;  // users who have approved a config; while it is open, only valid approvals
  std::vector<std::string> ignored_approvals{};  // these users may no longer publish or see what they approved
  std::vector<std::string> gray_names{};         // names of the gray releases with its contents
  std::vector<ReviewEvent> events;               // oldest first; not in lists
  std::optional<Timestamp> publish_at{};  // time of the scheduled publication, with the permissions of `scheduled_by`
  std::string scheduled_by{};
  std::uint32_t approvals_needed = 0;    // the most that one of its configs needs
  std::vector<std::string> reviewers{};  // users who are asked for a review; until it is closed, only who could approve
  Revision published_revision = 0;       // of the commit that published it; 0 if there is none, or it changed no config
  std::uint32_t approvals_missing = 0;   // the most that one of its configs lacks; 0 if it is closed
  std::uint32_t hidden_config_count = 0;  // the number of configs that remove_hidden_configs() has removed

  // For "1 of 2 approvals": all of approvals_needed only if each config has its approvals.
  std::size_t approval_count() const {
    return approvals_missing == 0 ? approvals.size() : approvals_needed - approvals_missing;
  }
  bool is_closed() const { return status == "published" || status == "withdrawn"; }
  // "prod/12", as in the audit log.
  std::string audit_target() const { return environment + "/" + std::to_string(number); }
};

// Removes the configs that are not visible, the comments on them, and the texts of the server that could name them.
// Title, description and comments on the whole request are for all its readers.
void remove_hidden_configs(ChangeRequest& request, const std::function<bool(const ConfigAddress&)>& is_visible);

// The applications that an event of a change request concerns. `details_json`: of its audit record.
std::set<std::string> parse_event_applications(std::string_view details_json);
// Like remove_hidden_configs(), for the audit record of such an event and the configs of one application.
void restrict_to_application(AuditRecord& record, const std::string& application);

struct ChangeRequestFilter {
  std::string environment, application, author;  // "" for any
  std::string status;                            // "" for those that are not closed; "closed"; "all" for any
  bool awaiting_caller = false;                  // only those that wait for `caller`
  std::string caller{};                          // set by services
};

}  // namespace cc

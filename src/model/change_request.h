// Change requests: several configs of one environment that are reviewed and published together.
#pragma once

#include <cstdint>
#include <functional>
#include <optional>
#include <string>
#include <vector>

#include "base/clock.h"
#include "model/types.h"

namespace cc {

// The proposed change of one config.
struct ProposedConfig {
  ConfigKey key;
  bool remove = false;
  Format format = Format::text;
  std::optional<bool> secret{};  // nothing to keep the current state
  std::string content{};         // as stored, possibly encrypted (model/sealed.h); empty after the request is closed
  std::uint64_t size = 0;        // bytes of the stored content, also if it was not read; 0 in lists
  std::string author{};          // author of the content
  Version base_version = 0;      // the published version when the change was proposed; 0 if there was none
  Revision base_revision = 0;
  Version version = 0;  // the version published from it; 0 if it was not published or nothing changed
  bool hidden = false;  // the content requires the permission reveal. Set by services if it was removed for the caller
};

struct ReviewEvent {
  Wall time{};
  std::string user;
  std::string what;  // see log.ChangeRequest.Event
  std::string text;
  std::string key;         // the config that a comment refers to; "" for all
  std::uint32_t line = 0;  // line of its content, from 1; 0 for the whole content
  Revision revision = 0;   // revision of the contents at that time
};

struct ChangeRequest {
  std::uint64_t number = 0;
  std::string environment, title, description;
  std::string status;  // "open", "sent_back", "published" or "withdrawn"
  std::string author;
  Wall created{}, updated{};
  Revision revision = 0;  // revision of the commit that set its contents
  std::vector<ProposedConfig> configs;
  std::vector<std::string> authors;    // users who opened it, changed a content, or created the access keys that did
  std::vector<std::string> approvals;  // users who have approved the contents; while it is open, only valid approvals
  std::vector<std::string> ignored_approvals{};  // these users may not publish or see all of it
  std::vector<std::string> gray{};               // names of the gray releases with its contents
  std::vector<ReviewEvent> events;               // oldest first; not in lists
  std::optional<Wall> due{};  // time of the scheduled publication, with the permissions of `scheduled_by`
  std::string scheduled_by{};
  std::uint32_t approvals_needed = 0;  // by its environment. Set by services

  bool is_closed() const { return status == "published" || status == "withdrawn"; }
  // "prod/12", as in the audit log.
  std::string target() const { return environment + "/" + std::to_string(number); }
};

struct ChangeRequestFilter {
  std::string environment, application, author;  // "" for any
  std::string status;                            // "" for those that are not closed; "all" for any
};

}  // namespace cc

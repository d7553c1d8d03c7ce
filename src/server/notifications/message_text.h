// Descriptions of changes for people, in English or Chinese.
#pragma once

#include <cstddef>
#include <span>
#include <string>
#include <vector>

#include "model/subscription.h"
#include "server/notifications/change_describer.h"

namespace cc::notifications {

// The changes of one commit, as one line with details.
struct MessageEntry {
  std::string headline{};
  std::string comment{};               // can be empty
  std::vector<std::string> details{};  // changed keys, other actions of the commit, members of the audit record
  std::string url{};                   // page in the console; empty: unknown
};

// Each string is one line; control characters are replaced by visible ones.
struct MessageText {
  std::string title{};  // contains "config-center", which robots of DingTalk and Feishu can require as a keyword
  std::vector<MessageEntry> entries{};
  std::string link_label{};  // label for the URLs
};

// The changes of one commit are one entry. `console_url` is "" if it is unknown.
MessageText build_message_text(std::span<const AuditEvent> changes, NotificationLanguage language,
                               std::string_view console_url);

// The page of the console for a change; "" if there is none.
std::string build_console_link(const AuditRecord& record, std::string_view console_url);

}  // namespace cc::notifications

// Options from the settings notifications.*.
#pragma once

#include <chrono>
#include <string>

#include "server/notifications/outbound_client.h"

namespace cc::notifications {

struct Options {
  bool enabled = true;  // whether this node sends notifications
  OutboundOptions outbound;
  MailServer mail_server;   // without a URL: no mails are sent
  std::string mail_from{};  // an address without a name
  std::string console_url{};
  std::chrono::milliseconds give_up_after = std::chrono::hours(72);
  std::string allowed_guard_hosts{};  // comma-separated hosts that guards may query; optional
};

}  // namespace cc::notifications

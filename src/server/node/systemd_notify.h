// Reports the state of the service to systemd (sd_notify's protocol: one datagram to $NOTIFY_SOCKET); does nothing
// without it.
#pragma once

#include <string_view>

namespace cc::node {

void notify_systemd(std::string_view state);  // "READY=1", "STOPPING=1", "RELOADING=1", "STATUS=…"

}  // namespace cc::node

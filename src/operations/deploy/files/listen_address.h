// The addresses on which the programs of a host listen.
#pragma once

#include <string>
#include <string_view>

#include "operations/deploy/files/rendered_files.h"

namespace cc::deploy {

bool is_ip_address(std::string_view address);

// Binds only to the host's IP address, because most of these programs accept any client. If the address is a host name,
// binds to all interfaces (":9090"), because the name can resolve to loopback on the host itself.
std::string listen_address(const Host& host, Port port);

// The address at which the host itself reaches such a program.
std::string local_connect_address(const Host& host);

// Returns a drop-in that delays a systemd service until its listen addresses exist. `unit` omits ".service".
RenderedFile render_network_online_drop_in(std::string_view unit);

}  // namespace cc::deploy

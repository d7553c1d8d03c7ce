// The addresses on which the programs of a host listen.
#pragma once

#include <string>
#include <string_view>

#include "operations/deploy/files/rendered_files.h"

namespace cc::deploy {

bool is_ip_address(std::string_view address);

// Only the address of the host, because most of these programs accept every client. A host name can resolve to the
// loopback interface on the host itself, so for a name, the programs listen on all interfaces (":9090").
std::string listen_address(const Host& host, Port port);

// The address at which the host itself reaches such a program.
std::string local_address(const Host& host);

// Delays the start of a systemd service until the network addresses exist on which it listens. `unit` without
// ".service".
RenderedFile render_network_online_drop_in(std::string_view unit);

}  // namespace cc::deploy

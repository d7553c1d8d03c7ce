// For a statically linked program that runs on any Linux.
#pragma once

#include <string>

namespace cc::http {

// Call it first. Resolves hosts and users by files and DNS only, and makes OpenSSL ignore its configuration file:
// system settings may require shared libraries, which a static program cannot load.
void prepare_static_binary();

// The system's CA certificates, if OpenSSL does not find them by default; otherwise empty.
std::string other_ca_file();

}  // namespace cc::http

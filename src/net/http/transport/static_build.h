// For a program that runs on any Linux: it is linked statically, or brings its libraries.
#pragma once

#include <string>

namespace cc::http {

// Call it first. Resolves hosts and users by files and DNS only, and makes OpenSSL ignore its configuration file:
// system settings may require shared libraries, which do not fit the program.
void prepare_static_binary();

// The system's CA certificates, if OpenSSL does not find them by default; otherwise empty. `fallback_path` is
// for a system without any.
std::string find_system_ca_bundle(const std::string& fallback_path = "");

}  // namespace cc::http

// Support for binaries that run on any Linux distribution, because they are static or bundle their libraries.
#pragma once

#include <string>

namespace cc::http {

// Call this first in main(). It restricts host and user lookups to files and DNS, and makes OpenSSL ignore its
// configuration file. The system's settings could otherwise load shared libraries incompatible with this binary.
void disable_dynamic_module_loading();

// Returns the path of the system's CA bundle, or `fallback_path` if there is none. Returns "" if OpenSSL's defaults
// already locate one.
std::string find_system_ca_bundle(const std::string& fallback_path = "");

}  // namespace cc::http

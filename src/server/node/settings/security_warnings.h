// Warnings about settings that let other machines read or change configs without protection.
#pragma once

#include <vector>

#include "base/error.h"

namespace cc::node {

struct Settings;

// Warnings with what to do: about reading without a login on an address that other machines reach. In production also
// about observers without certificates, and about weak secrets.
std::vector<MessageArg> collect_security_warnings(const Settings& settings);

}  // namespace cc::node

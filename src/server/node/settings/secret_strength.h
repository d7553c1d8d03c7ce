// Detects weak secrets. For passwords see server/identity/password.h.
#pragma once

#include <optional>
#include <string_view>
#include <vector>

#include "base/error.h"

namespace cc::node {

struct Settings;

// Whether it is an example from a manual, in upper or lower case. Also knows the two examples of Nacos in Base64.
bool is_well_known_secret(std::string_view secret);

// Why a secret of 32 bytes or more was probably not generated, as the end of a sentence: "has few different
// characters or repeats a pattern"; nullopt if it looks random.
std::optional<LocalizedMessage> find_secret_weakness(std::string_view secret);

// In production: a warning for each weak secret, with what to do.
std::vector<MessageArg> collect_weak_secret_warnings(const Settings& settings);

}  // namespace cc::node

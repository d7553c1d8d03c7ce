// Password hashes for the web pages of Prometheus, its exporters and Alertmanager.
#pragma once

#include <string>
#include <string_view>

namespace cc::deploy {

// bcrypt ("$2b$…") with a fixed salt, so that a file with the hash does not change. Only for generated passwords: the
// hash is fast to compute, and equal passwords have equal hashes.
std::string deterministic_bcrypt_hash(std::string_view password);

}  // namespace cc::deploy

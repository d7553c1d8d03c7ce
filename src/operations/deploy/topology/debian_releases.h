// The systems that can be deployed to.
#pragma once

#include <array>
#include <string_view>

namespace cc::deploy {

// A release of Debian, and the versions of its packages. A deployment uses the versions that it finds on a host.
struct DebianRelease {
  std::string_view version, postgresql_version, redis_version;
};
inline constexpr std::array<DebianRelease, 2> kDebianReleases{{{"12", "15", "7.0"}, {"13", "17", "8.0"}}};

}  // namespace cc::deploy

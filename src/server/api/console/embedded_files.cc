#include "server/api/console/embedded_files.h"

#include <array>
#include <utility>

namespace cc::api::console {
namespace {

constinit std::array<std::span<const File>, 2> embedded;

}  // namespace

std::span<const File> embedded_files(Site site) noexcept {
  return embedded[std::to_underlying(site)];
}

bool embed(Site site, std::span<const File> files) noexcept {
  embedded[std::to_underlying(site)] = files;
  return true;
}

}  // namespace cc::api::console

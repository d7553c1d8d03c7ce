#include "server/api/console/embedded_files.h"

#include <array>
#include <utility>

namespace cc::api::console {
namespace {

constinit std::array<std::span<const EmbeddedFile>, 2> embedded;

}  // namespace

std::span<const EmbeddedFile> embedded_files(AssetBundle bundle) noexcept {
  return embedded[std::to_underlying(bundle)];
}

bool register_embedded_files(AssetBundle bundle, std::span<const EmbeddedFile> files) noexcept {
  embedded[std::to_underlying(bundle)] = files;
  return true;
}

}  // namespace cc::api::console

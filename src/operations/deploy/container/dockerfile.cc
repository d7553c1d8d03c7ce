#include "embedded/dockerfile.h"

#include <fmt/format.h>

#include "operations/deploy/container/container.h"
#include "operations/deploy/container/container_services.h"

namespace cc::deploy {

std::string render_dockerfile(const Topology& topology) {
  constexpr std::string_view kBaseImage = "\nARG BASE_IMAGE=", kImageDataDir = "/var/lib/config-center";
  std::string out =
      fmt::format("# Made by: config-center deploy container dockerfile\n{}", embedded::dockerfile[0].second);
  const std::size_t value = out.find(kBaseImage) + kBaseImage.size();
  out.replace(value, out.find('\n', value) - value, topology.container.base_image);
  if (topology.app.data_dir == kImageDataDir) return out;
  return out + fmt::format(
                   "# A new volume gets the owner that its folder has in the image.\n"
                   "COPY --from=files --chown=10001:10001 [\"/images/server{0}\", {1}]\nENV DATA_DIR={1}\n",
                   kImageDataDir, double_quote(topology.app.data_dir, DollarEscaping::none));
}

}  // namespace cc::deploy

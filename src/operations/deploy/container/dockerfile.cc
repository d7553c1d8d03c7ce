#include "embedded/dockerfile.h"

#include <fmt/format.h>

#include "operations/deploy/container/container.h"
#include "operations/deploy/container/container_services.h"

namespace cc::deploy {

std::string dockerfile(const Topology& topology) {
  constexpr std::string_view kBaseImage = "\nARG BASE_IMAGE=", kDataInImage = "/var/lib/config-center";
  std::string out =
      fmt::format("# Made by: config-center deploy container dockerfile\n{}", embedded::dockerfile[0].second);
  const std::size_t value = out.find(kBaseImage) + kBaseImage.size();
  out.replace(value, out.find('\n', value) - value, topology.container.base_image);
  if (topology.app.data_dir == kDataInImage) return out;
  return out + fmt::format(
                   "# A new volume gets the owner that its folder has in the image.\n"
                   "COPY --from=files --chown=10001:10001 [\"/images/server{0}\", {1}]\nENV DATA_DIR={1}\n",
                   kDataInImage, quoted_text(topology.app.data_dir, Dollars::as_they_are));
}

}  // namespace cc::deploy

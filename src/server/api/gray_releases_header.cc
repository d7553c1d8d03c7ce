#include "server/api/gray_releases_header.h"

#include <cstddef>
#include <string>

#include <fmt/format.h>

#include "base/text/text.h"

namespace cc::api {

std::string gray_releases_text(const service::Change& change) {
  constexpr std::size_t kLongestHeader = 3000;
  std::string all;
  for (const service::Published& config : change.dry_run ? change.would_be_hidden : change.published) {
    for (const std::string& name : config.gray_releases) {
      const std::string one = fmt::format("{}?gray={}", percent_encode(config.key, true), name);
      if (all.empty() || all.size() + one.size() <= kLongestHeader) all += all.empty() ? one : ", " + one;
    }
  }
  return all;
}

void name_gray_releases(http::Response& response, const service::Change& change) {
  if (const std::string all = gray_releases_text(change); !all.empty()) response.header(kGrayReleasesHeader, all);
}

}  // namespace cc::api

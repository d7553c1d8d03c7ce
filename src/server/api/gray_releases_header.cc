#include "server/api/gray_releases_header.h"

#include <cstddef>
#include <string>

#include <fmt/format.h>

#include "base/text/text.h"

namespace cc::api {

void append_bounded_header_item(std::string& list, std::string_view item) {
  constexpr std::size_t kMaxHeaderBytes = 1500;
  if (list.empty() || list.size() + item.size() <= kMaxHeaderBytes) list.append(list.empty() ? "" : ", ").append(item);
}

std::string format_gray_releases_header(const service::PublishResult& change) {
  std::string value;
  for (const service::PublishedConfig& config : change.dry_run ? change.overlaid : change.published) {
    for (const ChangeNumber number : config.overlays)
      append_bounded_header_item(value, fmt::format("{}?change={}", percent_encode(config.address, true), number));
  }
  return value;
}

void add_gray_releases_header(http::Response& response, const service::PublishResult& change) {
  if (const std::string value = format_gray_releases_header(change); !value.empty())
    response.add_header(kGrayReleasesHeader, value);
}

}  // namespace cc::api

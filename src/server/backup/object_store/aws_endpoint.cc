#include "server/backup/object_store/aws_endpoint.h"

#include <array>
#include <utility>

#include <fmt/format.h>

namespace cc::backup {
namespace {

// The regions that have another domain than amazonaws.com, as in partitions.json of Amazon's SDKs.
constexpr std::array<std::pair<std::string_view, std::string_view>, 6> kDomainsByRegionPrefix{{
    {"cn-", "amazonaws.com.cn"},
    {"eusc-", "amazonaws.eu"},
    {"us-iso-", "c2s.ic.gov"},
    {"us-isob-", "sc2s.sgov.gov"},
    {"us-isof-", "csp.hci.ic.gov"},
    {"eu-isoe-", "cloud.adc-e.uk"},
}};

}  // namespace

std::string aws_service_url(std::string_view service, std::string_view region) {
  std::string_view domain = "amazonaws.com";
  for (const auto& [prefix, other] : kDomainsByRegionPrefix) {
    if (region.starts_with(prefix)) domain = other;
  }
  return fmt::format("https://{}.{}.{}", service, region, domain);
}

bool is_virtual_hostable(std::string_view bucket) {
  return bucket.find_first_not_of("abcdefghijklmnopqrstuvwxyz0123456789-") == std::string_view::npos;
}

}  // namespace cc::backup

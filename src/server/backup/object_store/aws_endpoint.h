// The addresses of Amazon's services. Internal to src/server/backup.
#pragma once

#include <string>
#include <string_view>

namespace cc::backup {

// Returns the URL of a service such as "s3" or "sts" in `region`, without a path.
std::string aws_service_url(std::string_view service, std::string_view region);

// Whether `bucket` can be part of the host name. Amazon's wildcard certificates cover one label, so its name must not
// have a dot. Some old buckets have capitals or underscores, which a host name cannot have.
bool is_virtual_hostable(std::string_view bucket);

}  // namespace cc::backup

#include "service/access/user_names.h"

#include <fmt/format.h>

#include "model/quote.h"
#include "service/checks/content_check.h"

namespace cc::service {

Result<> check_user_name(const std::string& name, const Limits& limits) {
  TRYV(check_name(name, "user name", limits.name));
  if (name != "anonymous" && name != "system" && !name.starts_with("key:")) return {};
  return fail(Code::invalid_argument, fmt::format("a user cannot be named {}: the name is reserved", quote(name)));
}

}  // namespace cc::service

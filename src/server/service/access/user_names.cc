#include "server/service/access/user_names.h"

#include <algorithm>
#include <array>
#include <string_view>

#include "base/text/unicode.h"
#include "model/name_validation.h"
#include "server/identity/token.h"
#include "server/service/access/errors.h"
#include "server/service/checks/content_check.h"

namespace cc::service {
namespace {

constexpr std::array<std::string_view, 4> kReservedUserNames{"anonymous", "system", "restore",
                                                             identity::kClusterSecretTokenSubject};
constexpr std::string_view kReservedUserPrefix = "key:";

bool looks_reserved(std::string_view name) {
  for (std::size_t size = 1; size <= name.size(); ++size) {
    if (are_confusable(name.substr(0, size), kReservedUserPrefix)) return true;
  }
  return std::ranges::any_of(kReservedUserNames,
                             [&](std::string_view reserved) { return are_confusable(name, reserved); });
}

}  // namespace

Result<> validate_user_name(const std::string& name) {
  TRYV(validate_name(name, "user name"));
  const bool is_reserved = name.starts_with(kReservedUserPrefix) ||
                           std::ranges::find(kReservedUserNames, std::string_view(name)) != kReservedUserNames.end();
  if (!is_reserved) return {};
  return fail(errors::UserNameReserved{.name = name});
}

Result<> validate_new_user_name(const std::string& name, const identity::Users& users) {
  TRYV(validate_user_name(name));
  TRYV(validate_nfc(name, "user name"));
  if (looks_reserved(name)) {
    return fail(errors::UserNameResemblesReserved{.name = name});
  }
  const auto other = std::ranges::find_if(users, [&](const User& user) { return are_confusable(name, user.name); });
  if (other == users.end()) return {};
  return fail(errors::UserNameResemblesUser{.name = name, .other = other->name});
}

}  // namespace cc::service

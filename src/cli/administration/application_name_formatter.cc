#include "cli/administration/application_name_formatter.h"

#include "cli/i18n.h"
#include "cli/session.h"
#include "contract/identity/login.h"

namespace cc::cli {

ApplicationNameFormatter::ApplicationNameFormatter(Session& session) {
  if (const auto response = session.call(contract::kGetSession)) shared_application_ = response->shared_application;
}

std::string ApplicationNameFormatter::display_name(const std::string& name) const {
  return is_shared(name) ? tr("{} (shared)", name) : name;
}

}  // namespace cc::cli

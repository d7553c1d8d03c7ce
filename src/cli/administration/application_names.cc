#include "cli/administration/application_names.h"

#include "cli/session.h"
#include "cli/translated.h"
#include "contract/identity/login.h"

namespace cc::cli {

ApplicationNames::ApplicationNames(Session& session) {
  if (const auto answer = session.call(contract::kGetSession)) shared_ = answer->shared_application;
}

std::string ApplicationNames::marked(const std::string& name) const {
  return is_shared(name) ? translated("{} (shared)", name) : name;
}

}  // namespace cc::cli

// The scope of an import or export: one application, or the whole environment if `application` is empty.
#pragma once

#include <algorithm>
#include <string>

#include "base/result.h"
#include "server/service/configs/errors.h"
#include "store/state/queries/queries.h"

namespace cc::service {

// Returns the address prefix, such as "dev/" or "dev/shop/".
inline std::string import_export_address_prefix(const std::string& environment, const std::string& application) {
  return application.empty() ? environment + '/' : environment + '/' + application + '/';
}

// Fails with not_found if the environment or application does not exist. Blocks.
inline Result<> check_import_export_scope_exists(const state::Queries& queries, const std::string& environment,
                                                 const std::string& application) {
  TRY(const auto environments, queries.list_environments());
  if (std::ranges::none_of(environments, [&](const Environment& candidate) { return candidate.name == environment; })) {
    return fail(errors::TransferEnvironmentNotFound{.name = environment});
  }
  if (!application.empty()) TRYV(queries.get_application(application));
  return {};
}

}  // namespace cc::service

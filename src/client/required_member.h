#pragma once

#include <string_view>

#include <boost/json/value.hpp>

#include "base/result.h"
#include "client/errors.h"
#include "contract/operation.h"

namespace cc::client {

// A missing member is read as empty or 0, so any JSON object passes as a response. This is for callers that would act
// on such a value. Errors: corruption.
inline Result<> require_member(const contract::OperationInfo& operation, const boost::json::value& response,
                               std::string_view name) {
  if (response.is_object() && response.get_object().contains(name)) return {};
  return fail(errors::ResponseLacksMember{.path = operation.path, .name = name});
}

}  // namespace cc::client

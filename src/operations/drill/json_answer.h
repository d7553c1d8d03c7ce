// Reads responses with a JSON body.
#pragma once

#include <exception>
#include <string_view>
#include <type_traits>

#include <boost/json.hpp>

#include "base/result.h"
#include "net/http/client/client.h"
#include "operations/drill/errors.h"

namespace cc::drill {

// The result of `read` for the body of a successful response. `read` may throw if the body has another structure.
template <class Read>
auto read_json(const Result<http::ClientResponse>& response, const Read& read)
    -> Result<std::invoke_result_t<const Read&, const boost::json::value&>> {
  if (!response) return fail(response.error());
  if (response->status >= 400) return fail(http::error_of(*response));
  try {
    return read(boost::json::parse(response->body));
  } catch (const std::exception& e) {
    return fail(errors::DrillResponseUnparsable{.cause = e.what()});
  }
}

}  // namespace cc::drill

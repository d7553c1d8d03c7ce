// Change requests as JSON.
#pragma once

#include <boost/json.hpp>

#include "base/result.h"
#include "server/service/change_requests/change_requests.h"

namespace cc::api::native {

namespace json = boost::json;

// Reads the members "title", "description" and "configs".
Result<service::ChangeRequestChange> change_request_in(const json::object& body);

// Without contents, as in lists.
json::object change_request_json(const service::ShownChangeRequest& shown);
// With the contents, differences and events.
json::object change_request_with_contents_json(const service::ShownChangeRequest& shown);

}  // namespace cc::api::native

// Names the gray releases that keep a change from instances, in responses whose body has no place for them.
#pragma once

#include "net/http/message/request_response.h"
#include "server/service/configs/configs.h"

namespace cc::api {

// Adds X-Config-Gray-Releases: "KEY?gray=NAME, …", as many as proxies accept. Adds nothing if there are none.
void name_gray_releases(http::Response& response, const service::Change& change);

}  // namespace cc::api

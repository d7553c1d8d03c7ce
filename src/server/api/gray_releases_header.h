// Names the gray releases that keep a change from instances, in responses whose body has no place for them.
#pragma once

#include "net/http/message/request_response.h"
#include "server/service/configs/configs.h"

namespace cc::api {

inline constexpr std::string_view kGrayReleasesHeader = "X-Config-Gray-Releases";
// Its value: "CONFIG?gray=NAME, …", as many as proxies accept.
std::string gray_releases_text(const service::Change& change);
// Adds the header, unless there are none.
void name_gray_releases(http::Response& response, const service::Change& change);

}  // namespace cc::api

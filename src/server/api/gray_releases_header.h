// Names the gray releases that keep a change from instances, in responses whose body has no place for them.
#pragma once

#include "net/http/message/request_response.h"
#include "server/service/configs/configs.h"

namespace cc::api {

inline constexpr std::string_view kGrayReleasesHeader = "X-Config-Gray-Releases";
// Its value: "CONFIG?gray=NAME, …", as many as proxies accept.
std::string format_gray_releases_header(const service::PublishResult& change);
// Adds the header, unless there are none.
void add_gray_releases_header(http::Response& response, const service::PublishResult& change);

// For a header with a list that has no bound. A response can have two such headers, and nginx answers 502 if all its
// headers together exceed 4 KiB.
void append_bounded_header_item(std::string& list, std::string_view item);

}  // namespace cc::api

// A header that lists the gray releases hiding a change from instances, for responses whose body cannot carry them.
#pragma once

#include "net/http/message/request_response.h"
#include "server/service/configs/configs.h"

namespace cc::api {

inline constexpr std::string_view kGrayReleasesHeader = "X-Config-Gray-Releases";
// Returns "CONFIG?change=NUMBER, …", truncated to a size that proxies accept.
std::string format_gray_releases_header(const service::PublishResult& change);
// Does nothing if there are no such gray releases.
void add_gray_releases_header(http::Response& response, const service::PublishResult& change);

// Appends `item` to a comma-separated list, unless that would grow beyond about 1500 bytes. A response can have two
// such headers, and nginx responds with 502 if all headers together exceed 4 KiB.
void append_bounded_header_item(std::string& list, std::string_view item);

}  // namespace cc::api

// Responses that several handlers share: content with its headers, and the results of changes.
#pragma once

#include <string_view>

#include "contract/configs/publish_response.h"
#include "model/types.h"
#include "net/http/message/request_response.h"
#include "server/api/authentication.h"
#include "server/api/native/route_registry.h"
#include "server/service/configs/configs.h"

namespace cc::api::native {

// The published content, not copied; 304 when the request's If-None-Match matches.
http::Response content_response(const http::Request& request, ReleasePtr release);
// 404; for a tombstone with its revision. `release` may be null.
http::Response config_not_found_response(const http::Request& request, std::string_view address,
                                         const ReleasePtr& release);

// The status and the headers of a change of published configs.
ReplyHead make_publish_reply_head(const service::PublishResult& result);
// The only published config of the change; 201 if it is new, 202 if it is rolling out. After a dry run: the gray
// releases that would hide it.
Result<Reply<contract::PublishResponse>> make_publish_reply(const service::PublishResult& result);
// The same for all configs in the commit.
Reply<contract::CommitResponse> make_commit_reply(const service::PublishResult& result);
contract::WatchEvent to_watch_event(const Release& release);

// Sets X-Config-Repeated if the result is that of an earlier request.
void set_repeated_header(http::Response& response, bool replayed);

std::uint64_t visible_content_bytes(const Release& release);  // size of the content; 0 if it is masked

}  // namespace cc::api::native

// Responses that several handlers share: content with its headers, and the results of changes.
#pragma once

#include <string_view>

#include "contract/configs/published.h"
#include "model/types.h"
#include "net/http/message/request_response.h"
#include "server/api/authentication.h"
#include "server/api/native/serve.h"
#include "server/service/configs/configs.h"

namespace cc::api::native {

// The published content, not copied; 304 when the request's If-None-Match matches.
http::Response content_answer(const http::Request& request, ReleasePtr release);
// 404; for a tombstone with its revision. `release` may be null.
http::Response no_content_answer(const http::Request& request, std::string_view key, const ReleasePtr& release);

// The status and the headers of a change of published configs.
ReplyHead head_of_change(const service::Change& change);
// The only published config of the change; 201 if it is new, 202 if it is rolling out. After a dry run: the gray
// releases that would hide it.
Result<Reply<contract::Published>> published_reply(const service::Change& change);
// The same for all configs in the commit.
Reply<contract::Committed> committed_reply(const service::Change& change);
contract::Change change_record(const Release& release);

// Sets X-Config-Repeated if the result is that of an earlier request.
void mark_repeated(http::Response& response, bool repeated);

std::uint64_t shown_size(const Release& release);  // size of the content; 0 if it is masked

}  // namespace cc::api::native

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

// Responds with the published content without copying it, or with 304 if If-None-Match matches.
http::Response content_response(const http::Request& request, ReleasePtr release);
// Responds with 404, including the revision if `tombstone` is a tombstone. `tombstone` may be null.
http::Response config_not_found_response(const http::Request& request, std::string_view address,
                                         const ReleasePtr& tombstone);

void add_superseded_header(ReplyMetadata& metadata, const std::vector<ChangeNumber>& superseded);
// The status and the headers of a change of published configs.
ReplyMetadata make_publish_reply_metadata(const service::PublishResult& result);
// Describes the single config that was published. The status is 201 if it is new, and 202 if it is not published yet.
// After a dry run, the reply lists the gray releases that would hide it.
Result<Reply<contract::PublishResponse>> make_publish_reply(const service::PublishResult& result);
// Like make_publish_reply(), but describes every config in the commit.
Reply<contract::CommitResponse> make_commit_reply(const service::PublishResult& result);
contract::WatchEvent to_watch_event(const Release& release);

// Sets X-Config-Repeated if the result is that of an earlier request.
void set_idempotent_replay_header(http::Response& response, bool replayed);

}  // namespace cc::api::native

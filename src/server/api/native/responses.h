// Responses that several handlers share: content with its headers, changes, entries of a history, as documented in
// docs/api.md.
#pragma once

#include <string>
#include <vector>

#include <boost/json.hpp>

#include "base/async/task.h"
#include "contract/configs/published.h"
#include "model/types.h"
#include "net/http/message/request_response.h"
#include "server/api/authentication.h"
#include "server/api/native/serve.h"
#include "server/service/configs/configs.h"

namespace cc::api::native {

namespace json = boost::json;

// The published content, not copied; 304 when the request's If-None-Match matches.
http::Response content_answer(const http::Request& request, ReleasePtr release);
// 404; for a tombstone with its revision. `release` may be null.
http::Response no_content_answer(const http::Request& request, std::string_view key, const ReleasePtr& release);

// The only published config of the change; 201 if it is new. After a dry run: the gray releases that would hide it.
Result<Reply<contract::Published>> published_reply(const service::Change& change);
// The same for all configs in the commit.
Reply<contract::Committed> committed_reply(const service::Change& change);
contract::Published published_record(const service::Published& published);
contract::Change change_record(const Release& release);

// {"key","version","revision","md5","sha256"} of the only published config. 204 after a dry run.
Result<http::Response> published_answer(const service::Change& change);
// {"revision","published"} of all configs in the commit. 204 after a dry run.
http::Response committed_answer(const service::Change& change);
// Adds {"together_with"}, the keys of other configs whose gray releases changed as well, unless there are none.
void add_other_configs(json::object& body, const std::vector<std::string>& together_with);
// Adds {"emergency":true} if the change was published despite missing approvals or a freeze time.
void mark_emergency(json::object& body, const service::Change& change);
// Sets X-Config-Repeated if the result is that of an earlier request.
void mark_repeated(http::Response& response, bool repeated);

std::uint64_t shown_size(const Release& release);  // size of the content; 0 if it is masked
json::object published_json(const service::Published& published);
// Adds {"warnings"}, unless the list is empty.
void add_warnings(json::object& to, const std::vector<lint::Problem>& warnings);

}  // namespace cc::api::native

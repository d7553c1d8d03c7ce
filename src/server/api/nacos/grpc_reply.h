// Responses of the gRPC services. Clients require some members, and treat null as a value: absent values are omitted.
#pragma once

#include <string>
#include <string_view>

#include "base/result.h"
#include "model/types.h"
#include "server/service/secrets/secret_access.h"

namespace cc::api::nacos {

// Codes on which clients depend.
enum class ErrorCode : int {
  not_found = 300,     // for a query: the config does not exist
  unregistered = 301,  // the client reconnects
  no_handler = 302,
  invalid = 400,
  denied = 403,  // the client logs in again
  failed = 500,
  not_implemented = 501,
  too_many_patterns = 50310,  // for a fuzzy watch: the client tells its application
  too_many_matches = 50311,
};
ErrorCode to_error_code(const Error& error);

// Returns `text` as a JSON string literal.
std::string quote_json(std::string_view text);

// Encodes a message of the given type. Unless it is empty, `json_members` starts with a comma: ,"changedConfigs":[]
std::string encode_success_reply(std::string_view response_type, std::string_view request_id,
                                 std::string_view json_members = "");
std::string encode_error_reply(std::string_view response_type, std::string_view request_id, ErrorCode code,
                               std::string_view message, std::string_view json_members = "");

// These build the response to a ConfigQueryRequest. `json_members` comes from render_config_json_members().
std::string render_config_json_members(const service::RequestContext& ctx, const Release& release);
std::string encode_config_reply(std::string_view request_id, std::string_view json_members);
std::string encode_config_not_found_reply(std::string_view request_id);

}  // namespace cc::api::nacos

// Responses of the gRPC services. Clients require some members, and treat null as a value: absent values are omitted.
#pragma once

#include <string>
#include <string_view>

#include "base/result.h"
#include "model/types.h"
#include "server/service/secrets/open_secrets.h"

namespace cc::api::nacos {

// Codes on which clients depend.
enum class ErrorCode : int {
  not_found = 300,     // for a query: the config does not exist
  unregistered = 301,  // the client reconnects
  no_handler = 302,
  invalid = 400,
  denied = 403,  // the client logs in again
  failed = 500,
  not_served = 501,
  too_many_patterns = 50310,  // for a fuzzy watch: the client tells its application
  too_many_matches = 50311,
};
ErrorCode error_code_of(const Error& error);

// "quoted, with \n", as JSON.
std::string json_text(std::string_view text);

// A message of the type. `members` begins with a comma unless it is empty: ,"changedConfigs":[]
std::string done_reply(std::string_view type, std::string_view request_id, std::string_view members = "");
std::string error_reply(std::string_view type, std::string_view request_id, ErrorCode code, std::string_view message,
                        std::string_view members = "");

// The responses to a ConfigQueryRequest. `members`: config_members().
std::string config_members(const service::Call& call, const Release& release);
std::string config_reply(std::string_view request_id, std::string_view members);
std::string no_config_reply(std::string_view request_id);

}  // namespace cc::api::nacos

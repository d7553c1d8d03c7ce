// Operations on configs for clients of Nacos, for both protocols.
#pragma once

#include <functional>
#include <optional>
#include <string>
#include <string_view>

#include "base/async/task.h"
#include "base/result.h"
#include "model/types.h"
#include "server/service/configs/configs.h"
#include "server/service/context.h"

namespace cc::api::nacos {

inline constexpr std::string_view kConfigNotFoundMessage = "config data not exist";

// The name of the gray release that is the beta release of Nacos.
inline constexpr std::string_view kBetaReleaseName = "beta";

// Null when the config does not exist. permission_denied for secret content that the caller may not see.
Result<ReleasePtr> read_nacos_config(service::ServiceContext& services, const service::RequestContext& ctx,
                                     const ConfigAddress& address);

// The MD5 of the content that `instance` gets, for the comparison with the client's MD5: "" if the config does not
// exist. nullopt if the caller may not read the content: a comparison could confirm a guess of a secret.
std::optional<std::string> find_content_md5(const service::ServiceContext& services, const service::RequestContext& ctx,
                                            const ConfigAddress& address, const InstanceIdentity& instance);

struct PublishRequest {
  std::string data_id;  // as sent
  std::string content;
  std::string type;                  // "yaml"; clients also send "text" when the user chose no type
  std::string expected_md5;          // MD5 of the expected published content; empty: any
  std::string description;           // becomes the comment
  std::string beta_ips;              // "10.0.0.7,10.0.0.8": only these clients get the content; empty: all
  std::string encrypted_data_key{};  // if the client has encrypted the content
};
// Returns conflict when the published content is not `expected_md5`; if the config does not exist, `expected_md5` is
// ignored, as in Nacos. A missing environment is created if the caller has the permission. A new config whose dataId
// begins with cipher- is secret. The result of a beta release is empty.
Task<Result<service::PublishResult>> publish_config(service::ServiceContext& services,
                                                    const service::RequestContext& ctx, const ConfigAddress& address,
                                                    PublishRequest request);
// Not an error when the config does not exist.
Task<Result<>> remove_config(service::ServiceContext& services, const service::RequestContext& ctx,
                             const ConfigAddress& address);

// invalid_argument if the request has a parameter that changes its meaning in Nacos, and that is not supported.
// `get_parameter` returns a value by its name; "" if it is absent.
Result<> reject_unsupported_parameters(const std::function<std::string(std::string_view name)>& get_parameter);

// The type that was declared, or else the format. Like the data key, it needs no escapes in JSON or a header.
std::string_view config_type(const Release& release);

// PollRequest::after for a client that has sent the MD5 `client_md5`. `server_md5`: of find_content_md5().
inline Revision infer_client_revision(const service::ServiceContext& services, std::string_view server_md5,
                                      std::string_view client_md5) {
  return client_md5.empty()         ? 0
         : server_md5 == client_md5 ? services.view.revision()
                                    : service::PollRequest::kOutdatedRevision;
}

}  // namespace cc::api::nacos

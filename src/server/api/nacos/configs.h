// Config operations shared by the HTTP and gRPC protocols of Nacos.
#pragma once

#include <functional>
#include <optional>
#include <string>
#include <string_view>

#include "base/async/task.h"
#include "base/result.h"
#include "model/changes/gray_release.h"
#include "model/types.h"
#include "server/service/configs/configs.h"
#include "server/service/context.h"

namespace cc::api::nacos {

inline constexpr std::string_view kConfigNotFoundMessage = "config data not exist";

// The name of the gray release that represents a Nacos beta release.
inline constexpr std::string_view kBetaReleaseName = kNacosBetaName;

// Returns null if the config does not exist. Fails with permission_denied for secret content that the caller may not
// see.
Result<ReleasePtr> read_nacos_config(service::ServiceContext& services, const service::RequestContext& ctx,
                                     const ConfigAddress& address);

// Returns the MD5 of the content that `instance` receives, or "" if the config does not exist. Returns nullopt if the
// caller may not read the content, because comparing MD5s could confirm a guessed secret.
std::optional<std::string> find_content_md5(const service::ServiceContext& services, const service::RequestContext& ctx,
                                            const ConfigAddress& address, const InstanceIdentity& instance);

struct PublishRequest {
  std::string data_id;  // as sent
  std::string content;
  std::string content_type;          // "yaml"; clients also send "text" when the user chose no type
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
// Succeeds even if the config does not exist.
Task<Result<>> remove_config(service::ServiceContext& services, const service::RequestContext& ctx,
                             const ConfigAddress& address);

// Fails with invalid_argument if the request has an unsupported parameter that would change its meaning in Nacos.
// `get_parameter` must return "" for an absent parameter.
Result<> reject_unsupported_parameters(const std::function<std::string(std::string_view name)>& get_parameter);

// Returns the declared type, or else the format. Like the data key, it needs no escaping in JSON or a header.
std::string_view config_type(const Release& release);

// Returns PollRequest::known_revision for a client that sent `client_md5`. `server_md5` comes from find_content_md5().
inline Revision infer_client_revision(const service::ServiceContext& services, std::string_view server_md5,
                                      std::string_view client_md5) {
  return client_md5.empty()         ? 0
         : server_md5 == client_md5 ? services.view.revision()
                                    : service::PollRequest::kStaleRevisionSentinel;
}

}  // namespace cc::api::nacos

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

inline constexpr std::string_view kNotThere = "config data not exist";

// The name of the gray release that is the beta release of Nacos.
inline constexpr std::string_view kBeta = "beta";

// Null when the config does not exist. permission_denied for secret content that the caller may not see.
Result<ReleasePtr> read(service::Context& context, const service::Call& call, const ConfigKey& key);

// The MD5 of the content that `who` gets, for the comparison with the client's MD5: "" if the config does not exist.
// nullopt if the caller may not read the content: a comparison could confirm a guess of a secret.
std::optional<std::string> md5_for(const service::Context& context, const service::Call& call, const ConfigKey& key,
                                   const InstanceIdentity& who);

struct Publication {
  std::string data_id;  // as sent
  std::string content;
  std::string type;                  // "yaml"; clients also send "text" when the user chose no type
  std::string expected;              // MD5 of the expected published content; empty: any
  std::string description;           // becomes the comment
  std::string beta_addresses;        // "10.0.0.7,10.0.0.8": only these clients get the content; empty: all
  std::string encrypted_data_key{};  // if the client has encrypted the content
};
// Returns conflict when the published content is not `expected`; if the config does not exist, `expected` is ignored,
// as in Nacos. A missing environment is created if the caller has the permission. A new config whose dataId begins with
// cipher- is secret. The result of a beta release is empty.
Task<Result<service::Change>> publish(service::Context& context, const service::Call& call, const ConfigKey& key,
                                      Publication publication);
// Not an error when the config does not exist.
Task<Result<>> remove(service::Context& context, const service::Call& call, const ConfigKey& key);

// invalid_argument if the request has a parameter that changes its meaning in Nacos, and that is not supported.
// `parameter` returns a value by its name; "" if it is absent.
Result<> refuse_unsupported(const std::function<std::string(std::string_view name)>& parameter);

// The type that was declared, or else the format. Like the data key, it needs no escapes in JSON or a header.
std::string_view type_of(const Release& release);

// ChangeQuestion::after for a client that has sent the MD5 `theirs`. `md5`: of md5_for().
inline Revision revision_of_md5(const service::Context& context, std::string_view md5, std::string_view theirs) {
  return theirs.empty() ? 0 : md5 == theirs ? context.view.revision() : service::ChangeQuestion::kOutdated;
}

}  // namespace cc::api::nacos

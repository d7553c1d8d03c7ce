// Encrypting and decrypting single values, which users write into configs.
#pragma once

#include <string>
#include <string_view>

#include "base/result.h"
#include "server/service/context.h"

namespace cc::service {

// Encrypts a value for use in configs of one application and environment (store/encryption/inline_values.h).
// Requires the permission to edit drafts there.
Result<std::string> encrypt_value(ServiceContext& services, const RequestContext& ctx, const std::string& environment,
                                  const std::string& application, std::string_view value);
// Decrypts the result of encrypt_value(). Requires the permission `reveal` there. Audited.
Result<std::string> decrypt_value(ServiceContext& services, const RequestContext& ctx, const std::string& environment,
                                  const std::string& application, std::string_view ciphertext);

}  // namespace cc::service

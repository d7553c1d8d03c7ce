#include "server/service/secrets/value_encryption.h"

#include <algorithm>

#include <boost/json.hpp>

#include "base/text/text.h"
#include "server/service/audit/audit_writer.h"
#include "server/service/authorization.h"
#include "server/service/secrets/errors.h"
#include "server/service/secrets/secret_access.h"
#include "store/encryption/inline_values.h"

namespace cc::service {
namespace {

constexpr std::size_t kMaxValueBytes = 16u << 10;

}  // namespace

Result<std::string> encrypt_value(ServiceContext& services, const RequestContext& ctx, const std::string& environment,
                                  const std::string& application, std::string_view value) {
  const std::string target = environment + "/" + application;
  TRYV(validate_name(environment, "environment"));
  TRYV(validate_name(application, "application"));
  // The permission for one shared config is enough.
  TRYV(authorize_in_any_scope(services, ctx, Permission::edit_draft, AuditAction::value_encrypt, environment,
                              application, target));
  if (value.empty()) return fail(errors::EncryptValueEmpty{});
  if (value.size() > kMaxValueBytes) {
    return fail(errors::EncryptValueTooLarge{.limit = format_byte_size(kMaxValueBytes)},
                boost::json::serialize(boost::json::object{{"limit_bytes", kMaxValueBytes}}));
  }
  const auto is_control = [](char c) {
    return static_cast<unsigned char>(c) < 0x20 && c != '\t' && c != '\n' && c != '\r';
  };
  if (find_invalid_utf8(value) != std::string_view::npos || std::ranges::any_of(value, is_control))
    return fail(errors::EncryptValueForbiddenCharacters{});
  if (!services.keyring) return fail(errors::EncryptionNotReady{});
  if (!services.keyring->has_data_key(environment)) return fail(encryption::missing_data_key_error(target));
  return encryption::encrypt_value(*services.keyring, {.environment = environment, .application = application}, value);
}

Result<std::string> decrypt_value(ServiceContext& services, const RequestContext& ctx, const std::string& environment,
                                  const std::string& application, std::string_view ciphertext) {
  const std::string target = environment + "/" + application;
  TRYV(validate_name(environment, "environment"));
  TRYV(validate_name(application, "application"));
  TRYV(authorize(services, ctx, Permission::reveal, AuditAction::config_reveal, target, environment, application));
  if (!services.keyring) return fail(errors::EncryptionNotReady{});
  if (!services.keyring->has_data_key(environment)) return fail(encryption::missing_data_key_error(target));
  const ConfigAddress scope{.environment = environment, .application = application, .cluster = {}, .name = {}};
  const bool is_too_long = ciphertext.size() > 2 * kMaxValueBytes;
  std::string value =
      is_too_long ? "" : encryption::decrypt_values(*services.keyring, scope, ConfigFormat::text, ciphertext);
  if (value.empty() || value == ciphertext || find_invalid_utf8(value) != std::string_view::npos)
    return fail(errors::DecryptValueForeign{.scope = target});
  if (!authorize_quote_reveal(ctx, environment, application, target, 0))
    return fail(errors::SecretNotOpened{.key = target});
  // No application reads its configs in this way, so access keys get a record, too.
  if (ctx.caller->kind != identity::Caller::Kind::user)
    record_audit(services, ctx, ctx.caller->name, AuditAction::config_reveal, target);
  return value;
}

}  // namespace cc::service

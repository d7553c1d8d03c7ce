#include "server/service/secrets/seal_value.h"

#include <algorithm>

#include <boost/json.hpp>

#include "base/text/text.h"
#include "server/service/authorization.h"
#include "server/service/cluster/audit_writer.h"
#include "server/service/secrets/errors.h"
#include "server/service/secrets/key_rotation.h"
#include "server/service/secrets/open_secrets.h"
#include "store/sealing/sealed_values_in_text.h"

namespace cc::service {
namespace {

constexpr std::size_t kLongestValue = 16u << 10;

}  // namespace

Result<std::string> seal_value(Context& context, const Call& call, const std::string& environment,
                               const std::string& application, std::string_view value) {
  const std::string place = environment + "/" + application;
  TRYV(check_name(environment, "environment", context.limits.name));
  TRYV(check_name(application, "application", context.limits.name));
  if (!call.caller->may_somewhere(Permission::edit_draft, environment, application))  // also for one shared config
    TRYV(authorize(context, call, Permission::edit_draft, AuditAction::value_seal, place, environment, application));
  if (value.empty()) return fail(errors::SealValueEmpty{});
  if (value.size() > kLongestValue) {
    return fail(errors::SealValueTooLarge{.limit = format_size(kLongestValue)},
                boost::json::serialize(boost::json::object{{"limit_bytes", kLongestValue}}));
  }
  const auto is_control = [](char c) {
    return static_cast<unsigned char>(c) < 0x20 && c != '\t' && c != '\n' && c != '\r';
  };
  if (find_invalid_utf8(value) != std::string_view::npos || std::ranges::any_of(value, is_control))
    return fail(errors::SealValueForbiddenCharacters{});
  if (!context.keyring) return fail(no_encryption_yet());
  if (!context.keyring->serves(environment)) return fail(sealing::not_served(place));
  return sealing::seal_value(*context.keyring, {.environment = environment, .application = application}, value);
}

Result<std::string> unseal_value(Context& context, const Call& call, const std::string& environment,
                                 const std::string& application, std::string_view sealed) {
  const std::string place = environment + "/" + application;
  TRYV(check_name(environment, "environment", context.limits.name));
  TRYV(check_name(application, "application", context.limits.name));
  TRYV(authorize(context, call, Permission::reveal, AuditAction::config_reveal, place, environment, application));
  if (!context.keyring) return fail(no_encryption_yet());
  if (!context.keyring->serves(environment)) return fail(sealing::not_served(place));
  const ConfigKey scope{.environment = environment, .application = application, .cluster = {}, .name = {}};
  const bool is_too_long = sealed.size() > 2 * kLongestValue;
  std::string value = is_too_long ? "" : sealing::open_values(*context.keyring, scope, Format::text, sealed);
  if (value.empty() || value == sealed || find_invalid_utf8(value) != std::string_view::npos)
    return fail(errors::UnsealValueForeign{.place = place});
  if (!try_open_values(call, environment, application)) return fail(errors::SecretNotOpened{.key = place});
  // No application reads its configs in this way, so access keys get a record, too.
  if (call.caller->kind != identity::Caller::Kind::user)
    record_audit(context, call, call.caller->name, AuditAction::config_reveal, place);
  return value;
}

}  // namespace cc::service

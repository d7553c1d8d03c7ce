#include "server/backup/credentials.h"

#include <boost/json.hpp>
#include <fmt/format.h>

#include "server/backup/errors.h"

namespace cc::backup {

Result<std::string> normalize_credentials(std::string_view storage_type, std::string_view credentials) {
  boost::system::error_code error;
  const boost::json::value parsed = boost::json::parse(credentials, error);
  if (error || !parsed.is_object() || storage_type == "local") return std::string(credentials);
  boost::json::object remaining = parsed.get_object();
  if (storage_type == "gcs" && !remaining.contains("access_key_id")) return std::string(credentials);
  const auto take = [&](std::string_view name) {
    const boost::json::value* value = remaining.if_contains(name);
    if (value == nullptr || !value->is_string()) return std::string();
    std::string text(value->get_string());
    remaining.erase(name);
    return text;
  };
  if (storage_type == "azure") {
    std::string connection_string = take("connection_string");
    if (!connection_string.empty() && remaining.empty()) return connection_string;
    const std::string name = take("account_name"), key = take("account_key"), token = take("sas_token");
    if (connection_string.empty() && remaining.empty() && !name.empty() && key.empty() != token.empty())
      return fmt::format("AccountName={};{}={}", name, key.empty() ? "SharedAccessSignature" : "AccountKey",
                         key + token);
    return fail(errors::AzureCredentialsMapping{});
  }
  const std::string id = take("access_key_id"), secret = take("secret_access_key"), token = take("session_token");
  if (remaining.empty() && !id.empty() && !secret.empty()) return fmt::format("{} {} {}", id, secret, token);
  return fail(errors::S3CredentialsMapping{});
}

}  // namespace cc::backup

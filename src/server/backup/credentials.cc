#include "server/backup/credentials.h"

#include <boost/json.hpp>
#include <fmt/format.h>

#include "server/backup/errors.h"

namespace cc::backup {

Result<std::string> credentials_as_text(std::string_view type, std::string_view credentials) {
  boost::system::error_code error;
  const boost::json::value parsed = boost::json::parse(credentials, error);
  if (error || !parsed.is_object() || type == "local") return std::string(credentials);
  boost::json::object left = parsed.get_object();
  if (type == "gcs" && !left.contains("access_key_id")) return std::string(credentials);
  const auto take = [&](std::string_view name) {
    const boost::json::value* value = left.if_contains(name);
    if (value == nullptr || !value->is_string()) return std::string();
    std::string text(value->get_string());
    left.erase(name);
    return text;
  };
  if (type == "azure") {
    std::string whole = take("connection_string");
    if (!whole.empty() && left.empty()) return whole;
    const std::string name = take("account_name"), key = take("account_key"), token = take("sas_token");
    if (whole.empty() && left.empty() && !name.empty() && key.empty() != token.empty())
      return fmt::format("AccountName={};{}={}", name, key.empty() ? "SharedAccessSignature" : "AccountKey",
                         key + token);
    return fail(errors::AzureCredentialsMapping{});
  }
  const std::string id = take("access_key_id"), secret = take("secret_access_key"), token = take("session_token");
  if (left.empty() && !id.empty() && !secret.empty()) return fmt::format("{} {} {}", id, secret, token);
  return fail(errors::S3CredentialsMapping{});
}

}  // namespace cc::backup

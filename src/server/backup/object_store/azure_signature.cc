#include "server/backup/object_store/azure_signature.h"

#include <algorithm>
#include <array>

#include <fmt/format.h>

#include "base/crypto/crypto.h"

namespace cc::backup {
namespace {

constexpr std::array<std::string_view, 11> kHeaders = {
    "content-encoding",  "content-language", "content-length", "content-md5",         "content-type", "date",
    "if-modified-since", "if-match",         "if-none-match",  "if-unmodified-since", "range"};

}  // namespace

std::string build_azure_string_to_sign(const AzureRequest& request, std::string_view account_name) {
  std::string out = request.method + "\n";
  for (const std::string_view name : kHeaders) {
    const auto found =
        std::ranges::find(request.headers, name, [](const auto& header) { return std::string_view(header.first); });
    if (found != request.headers.end()) out += found->second;
    if (name == "content-length" && request.body_bytes > 0) out += std::to_string(request.body_bytes);
    out += '\n';
  }
  auto headers = request.headers;
  std::erase_if(headers, [](const auto& header) { return !header.first.starts_with("x-ms-"); });
  std::ranges::sort(headers);
  for (const auto& [name, value] : headers)
    out += fmt::format("{}:{}\n", name, value);
  out += fmt::format("/{}{}", account_name, request.path);
  auto query = request.query;
  std::ranges::sort(query);
  for (const auto& [name, value] : query)
    out += fmt::format("\n{}:{}", name, value);
  return out;
}

std::string build_azure_authorization_header(const AzureRequest& request, std::string_view account_name,
                                             std::string_view shared_key) {
  return fmt::format("SharedKey {}:{}", account_name,
                     to_base64(hmac_sha256(shared_key, build_azure_string_to_sign(request, account_name))));
}

}  // namespace cc::backup

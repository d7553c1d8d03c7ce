// Signs requests to Azure Blob Storage with an account's shared key (version 2015-02-21 and later). Internal to
// src/server/backup.
#pragma once

#include <cstdint>
#include <string>
#include <string_view>
#include <utility>
#include <vector>

namespace cc::backup {

struct AzureRequest {
  std::string method;
  std::string path;                                          // encoded, including the path of the endpoint
  std::vector<std::pair<std::string, std::string>> query;    // not encoded
  std::vector<std::pair<std::string, std::string>> headers;  // all headers, names in lower case
  std::uint64_t body_bytes = 0;
};

std::string build_azure_string_to_sign(const AzureRequest& request, std::string_view account_name);
// The value of the header "authorization"; `shared_key`: 64 bytes, decoded from Base64.
std::string build_azure_authorization_header(const AzureRequest& request, std::string_view account_name,
                                             std::string_view shared_key);

}  // namespace cc::backup

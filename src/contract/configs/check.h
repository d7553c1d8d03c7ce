// Validates content by the rules for publishing, without publishing it.
#pragma once

#include <optional>
#include <string>
#include <vector>

#include "contract/configs/publish_response.h"
#include "documents/search/text_search.h"

namespace cc::contract {

struct CheckConfigRequest {
  ConfigAddress address;
  std::string content;
  std::optional<ConfigFormat> format;
};
RecordDescriptor describe(TypeTag<CheckConfigRequest>);

struct PlaintextSecret {
  std::string key;
  std::uint64_t line = 0;
};
RecordDescriptor describe(TypeTag<PlaintextSecret>);
std::vector<PlaintextSecret> to_plaintext_secrets(const std::vector<TextMatch>& matches);

struct CheckConfigResponse {
  ConfigFormat format = ConfigFormat::text;  // the format that a publish would use
  std::vector<ValidationProblem> problems;
  std::vector<PlaintextSecret> plaintext_secrets{};
};
RecordDescriptor describe(TypeTag<CheckConfigResponse>);

inline constexpr Operation<CheckConfigRequest, CheckConfigResponse> kCheckConfig{
    {.method = Method::post,
     .path = "/v1/check",
     .id = "checkConfig",
     .tag = "Configs",
     .summary = "Validate content without saving it",
     .stale_policy = StaleNodePolicy::serve_stale,
     .responses = {
         {{200,
           "The format, and the problems of the content. Errors prevent publishing, warnings do not: common parsers "
           "read the content differently or refuse it, or it is blank (which requires empty=true)."}}}}};

}  // namespace cc::contract

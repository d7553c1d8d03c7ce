// The validation of a content by the rules for publishing.
#pragma once

#include <optional>
#include <string>
#include <vector>

#include "contract/configs/published.h"
#include "documents/keys/text_search.h"

namespace cc::contract {

struct ContentToCheck {
  ConfigKey key;
  std::string content;
  std::optional<Format> format;
};
Record describe(Of<ContentToCheck>);

struct PlainSecret {
  std::string key;
  std::uint64_t line = 0;
};
Record describe(Of<PlainSecret>);
std::vector<PlainSecret> plain_secrets_of(const std::vector<TextMatch>& found);

struct Checked {
  Format format = Format::text;  // in which it would be published
  std::vector<Problem> problems;
  std::vector<PlainSecret> plain_secrets{};
};
Record describe(Of<Checked>);

inline constexpr Operation<ContentToCheck, Checked> kCheckConfig{
    {.method = Method::post,
     .path = "/v1/check",
     .id = "checkConfig",
     .tag = "Configs",
     .summary = "Validate content without saving it",
     .if_behind = IfBehind::answer,
     .successes = {
         {{200,
           "The format, and the problems of the content. Errors prevent publishing, warnings do not: common parsers "
           "read the content differently or refuse it, or it is blank (which requires empty=true)."}}}}};

}  // namespace cc::contract

// Which instances a rule would select, before a gray release has it.
#pragma once

#include <cstdint>
#include <optional>
#include <string>
#include <vector>

#include "contract/gray/gray.h"

namespace cc::contract {

struct PreviewedRule {
  std::vector<ConfigKey> keys{};
  std::string name{};
  std::optional<Percent> percent{};
  std::vector<std::string> labels{}, addresses{}, members{};
  std::uint64_t change_request = 0;
};
Record describe(Of<PreviewedRule>);

struct PreviewedInstance {
  std::string name, address;
  bool matches = false, selected = false;
};
Record describe(Of<PreviewedInstance>);

struct GrayPreview {
  std::vector<PreviewedInstance> items{};
  bool incomplete = false;
};
Record describe(Of<GrayPreview>);

inline constexpr Operation<PreviewedRule, GrayPreview> kPreviewGrayRelease{
    {.method = Method::post,
     .path = "/v1/gray/preview",
     .id = "previewGrayRelease",
     .tag = "Releases",
     .summary = "Show which instances a rule would select",
     .description = "Nothing is changed. If other gray releases leave too few instances, the response is 412.",
     .if_behind = IfBehind::answer,
     .successes = {{{200, "The instances of the configs, except lost ones, sorted by name and address"}}},
     .further_errors = {412}}};

}  // namespace cc::contract

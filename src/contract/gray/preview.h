// Previews which instances a rule would select, before it is used in a gray release.
#pragma once

#include <cstdint>
#include <optional>
#include <string>
#include <vector>

#include "contract/gray/gray.h"

namespace cc::contract {

struct GrayPreviewRequest {
  std::vector<ConfigAddress> configs{};
  std::string name{};
  std::optional<Percent> percent{};
  std::vector<std::string> labels{}, ip_ranges{}, members{};
  std::uint64_t change_request = 0;
};
RecordDescriptor describe(TypeTag<GrayPreviewRequest>);

struct GrayPreviewInstance {
  std::string name, ip;
  bool matches = false, selected = false;
};
RecordDescriptor describe(TypeTag<GrayPreviewInstance>);

struct GrayPreview {
  std::vector<GrayPreviewInstance> items{};
  bool incomplete = false;
};
RecordDescriptor describe(TypeTag<GrayPreview>);

inline constexpr Operation<GrayPreviewRequest, GrayPreview> kPreviewGrayRelease{
    {.method = Method::post,
     .path = "/v1/gray/preview",
     .id = "previewGrayRelease",
     .tag = "Releases",
     .summary = "Show which instances a rule would select",
     .description = "Nothing is changed. If other gray releases leave too few instances, the response is 412.",
     .stale_policy = StaleNodePolicy::serve_stale,
     .responses = {{{200, "The instances of the configs, except lost ones, sorted by name and address"}}},
     .extra_statuses = {412}}};

}  // namespace cc::contract

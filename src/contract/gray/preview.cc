#include "contract/gray/preview.h"

namespace cc::contract {

RecordDescriptor describe(TypeTag<GrayPreviewRequest> tag) {
  using T = GrayPreviewRequest;
  return make_descriptor(
      tag,
      {.name = "PreviewedRule",
       .example = R"({"configs": ["prod/order-service/default/application.yaml"], "name": "canary", "percent": 20})"},
      member<&T::configs>("configs", "The config, or all configs of the change request"),
      member<&T::name>("name", "The gray release. If it exists, its current instances are selected first").omit_empty(),
      member<&T::percent>("percent", "Absent: only the members"), member<&T::labels>("labels").omit_empty(),
      member<&T::ip_ranges>("addresses").omit_empty(), member<&T::members>("members").omit_empty(),
      member<&T::change_request>("group", "The change request from which a new gray release would be published")
          .omit_empty()
          .with_schema(kPositiveIntegerSchema));
}

RecordDescriptor describe(TypeTag<GrayPreviewInstance> tag) {
  using T = GrayPreviewInstance;
  return make_descriptor(tag, {.name = "PreviewedInstance"},
                         member<&T::name>("name", "For `members`: the name of the instance, otherwise its address"),
                         member<&T::ip>("ip"), member<&T::matches>("matches", "Whether 100 % would select it"),
                         member<&T::selected>("selected", "Whether it would get the content"));
}

RecordDescriptor describe(TypeTag<GrayPreview> tag) {
  using T = GrayPreview;
  return make_descriptor(
      tag,
      {.name = "GrayPreview",
       .example = R"({"items": [{"name": "order-3", "ip": "10.0.0.7", "matches": true, "selected": true}]})"},
      member<&T::items>("items"),
      member<&T::incomplete>("incomplete",
                             "There may be more instances: a node did not answer or has just started, or a config has "
                             "more than 10,000")
          .omit_empty());
}

}  // namespace cc::contract

#include "contract/configs/drafts.h"

namespace cc::contract {

RecordDescriptor describe(TypeTag<Draft> tag) {
  using T = Draft;
  return make_descriptor(
      tag,
      {.name = "Draft",
       .description = "A draft, without its content",
       .example = R"({"address": "prod/order-service/default/application.yaml", "format": "yaml",
                   "base_release": 3, "revision": 44, "size": 20, "md5": "65d12ed8d6d0dd9c1bd63adbeafcd5ab",
                   "author": "li", "time": "2026-01-02T03:04:05.678Z"})"},
      member<&T::address>("address"), member<&T::format>("format"), ignored_member<&T::content>(),
      member<&T::base_release>("base_release", "The release on which the draft is based; 0: none"),
      member<&T::revision>("revision", "The revision of the commit that saved the draft"),
      member<&T::size_bytes>("size"), md5_field<&T::md5>(), member<&T::author>("author", "The user who saved it last"),
      member<&T::saved_at>("time"),
      member<&T::secret>("secret", "Present if publishing the draft makes the config secret").omit_empty());
}

RecordDescriptor describe(TypeTag<ListDraftsRequest> tag) {
  return make_descriptor(tag, {}, flattened_member<&ListDraftsRequest::filter>(),
                         flattened_member<&ListDraftsRequest::page>());
}

RecordDescriptor describe(TypeTag<ReadDraftRequest> tag) {
  return make_descriptor(tag, {}, flattened_member<&ReadDraftRequest::address>(address_path_descriptor()),
                         if_none_match_header<&ReadDraftRequest::if_none_match>());
}

RecordDescriptor describe(TypeTag<SaveDraftRequest> tag) {
  using T = SaveDraftRequest;
  return make_descriptor(
      tag, {}, flattened_member<&T::address>(address_path_descriptor()), raw_body_field<&T::content>(),
      format_query_param<&T::format>(),
      query_param<&T::base_release>("base_release",
                                    "The release on which the content is based; default: the latest. A draft is "
                                    "not published if the config has changed since that release.",
                                    "3"),
      allow_empty_query_param<&T::allow_empty>(), force_query_param<&T::force>(), flattened_member<&T::precondition>());
}

RecordDescriptor describe(TypeTag<SaveDraftResponse> tag) {
  using T = SaveDraftResponse;
  return make_descriptor(
      tag, {.name = "SavedDraft", .example = R"({"address": "prod/order-service/default/application.yaml",
                   "revision": 44, "base_release": 3, "md5": "65d12ed8d6d0dd9c1bd63adbeafcd5ab", "valid": true})"},
      member<&T::address>("address"), member<&T::revision>("revision", "The revision of the draft, for If-Match"),
      member<&T::base_release>("base_release", "The release on which the draft is based; 0: nothing was published"),
      md5_field<&T::md5>(),
      member<&T::valid>("valid", "Whether the draft can be published in its current state; drafts can be invalid"),
      member<&T::problem>("problem"), warnings_field<&T::warnings>());
}

RecordDescriptor describe(TypeTag<DiscardDraftRequest> tag) {
  using T = DiscardDraftRequest;
  return make_descriptor(tag, {}, flattened_member<&T::address>(address_path_descriptor()),
                         force_query_param<&T::force>(), if_match_header<&T::if_match>());
}

RecordDescriptor describe(TypeTag<DiscardDraftResponse> tag) {
  return make_descriptor(tag,
                         {.name = "DiscardedDraft",
                          .example = R"({"address": "prod/order-service/default/application.yaml", "revision": 45})"},
                         member<&DiscardDraftResponse::address>("address"),
                         member<&DiscardDraftResponse::revision>("revision"));
}

}  // namespace cc::contract

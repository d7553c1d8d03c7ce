#include "contract/configs/drafts.h"

namespace cc::contract {

Record describe(Of<Draft> of) {
  using T = Draft;
  return record(of,
                {.name = "Draft",
                 .description = "A draft, without its content",
                 .example = R"({"key": "prod/order-service/default/application.yaml", "format": "yaml",
                   "base_version": 3, "revision": 44, "size": 20, "md5": "65d12ed8d6d0dd9c1bd63adbeafcd5ab",
                   "author": "li", "time": "2026-01-02T03:04:05.678Z"})"},
                member<&T::key>("key"), member<&T::format>("format"), hidden<&T::content>(),
                member<&T::base_version>("base_version", "The release on which the draft is based; 0: none"),
                member<&T::revision>("revision", "The revision of the commit that saved the draft"),
                member<&T::size>("size"), md5_member<&T::md5>(),
                member<&T::author>("author", "The user who saved it last"), member<&T::time>("time"),
                member<&T::secret>("secret", "Present if publishing the draft makes the config secret").if_set());
}

Record describe(Of<DraftFilter> of) {
  return record(of, {}, flat<&DraftFilter::where>(), flat<&DraftFilter::page>());
}

Record describe(Of<DraftToRead> of) {
  return record(of, {}, flat<&DraftToRead::key>(key_in_path()), known_etag_header<&DraftToRead::if_none_match>());
}

Record describe(Of<DraftToSave> of) {
  using T = DraftToSave;
  return record(of, {}, flat<&T::key>(key_in_path()), content<&T::content>(), format_in_query<&T::format>(),
                in_query<&T::base_version>("base_version",
                                           "The release on which the content is based; default: the latest. A draft is "
                                           "not published if the config has changed since that release.",
                                           "3"),
                empty_in_query<&T::may_be_empty>(), force_in_query<&T::force>(), flat<&T::precondition>());
}

Record describe(Of<SavedDraft> of) {
  using T = SavedDraft;
  return record(
      of, {.name = "SavedDraft", .example = R"({"key": "prod/order-service/default/application.yaml",
                   "revision": 44, "base_version": 3, "md5": "65d12ed8d6d0dd9c1bd63adbeafcd5ab", "valid": true})"},
      member<&T::key>("key"), member<&T::revision>("revision", "The revision of the draft, for If-Match"),
      member<&T::base_version>("base_version", "The release on which the draft is based; 0: nothing was published"),
      md5_member<&T::md5>(),
      member<&T::valid>("valid", "Whether the draft can be published in its current state; drafts can be invalid"),
      member<&T::problem>("problem"), warnings_member<&T::warnings>());
}

Record describe(Of<DraftToDiscard> of) {
  using T = DraftToDiscard;
  return record(of, {}, flat<&T::key>(key_in_path()), force_in_query<&T::force>(), if_match_header<&T::if_match>());
}

Record describe(Of<DiscardedDraft> of) {
  return record(of,
                {.name = "DiscardedDraft",
                 .example = R"({"key": "prod/order-service/default/application.yaml", "revision": 45})"},
                member<&DiscardedDraft::key>("key"), member<&DiscardedDraft::revision>("revision"));
}

}  // namespace cc::contract

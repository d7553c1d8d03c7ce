#include "contract/configs/releases.h"

#include <boost/json.hpp>

#include "contract/configs/release_source.h"

namespace cc::contract {
namespace {

// ReleaseInfo has them as the text of their JSON.
std::vector<ReleaseWarning> parse_release_warnings(const std::string& text) {
  if (text.empty()) return {};
  return from_json<std::vector<ReleaseWarning>>(json::parse(text), DecodeMode::lenient)
      .value_or(std::vector<ReleaseWarning>());
}

std::string serialize_release_warnings(const std::vector<ReleaseWarning>& warnings) {
  return json::serialize(to_json(warnings));
}

template <auto pointer>
auto revision_path_param() {
  return path_param<pointer>("revision", "The revision of a commit", "42");
}

template <auto pointer>
auto diff_query_param() {
  return query_param<pointer>(
             "diff",
             "A..B, where each side is a release, draft, published, or #NUMBER for the unpublished edit of that change",
             R"("2..draft")")
      .with_schema(R"({"pattern": "^.+\\.\\..+$"})");
}

template <auto pointer>
auto diff_output_query_param() {
  return query_param<pointer>("output", "The format of the differences", R"("json")")
      .with_schema(R"({"enum": ["unified", "json"], "default": "unified"})");
}

}  // namespace

RecordDescriptor describe(TypeTag<ReleaseWarning> tag) {
  using T = ReleaseWarning;
  return make_descriptor(tag, {}, member<&T::code>("code"),
                         member<&T::line>("line").with_schema(kPositiveIntegerSchema),
                         member<&T::column>("column").with_schema(kPositiveIntegerSchema));
}

std::vector<ReleaseWarning> to_release_warnings(const ReleaseInfo& release) {
  return parse_release_warnings(release.warnings_json);
}

RecordDescriptor describe(TypeTag<ReleaseInfo> tag) {
  using T = ReleaseInfo;
  return make_descriptor(
      tag, {}, member<&T::address_text>("address", "The address of the config: environment/application/cluster/name"),
      member<&T::number>(
          "release",
          "The number of the release within its config: 1, 2, 3; for a deletion: that of the last release before it"),
      member<&T::revision>("revision", "The revision of the commit"),
      member<&T::deleted>("deleted", "Whether this entry is a deletion"), member<&T::format>("format"),
      member<&T::is_secret>("secret"), member<&T::size_bytes>("size", "The size of the content in bytes"),
      md5_field<&T::md5>(), sha256_field<&T::sha256>(), member<&T::author>("author", "The user who published it"),
      member<&T::comment>("comment", "The comment of the author"),
      member<&T::published_at>("time", "The time of the commit"),
      member<&T::rolled_back_from>("rolled_back_from", "For a rollback: the release whose content was published again"),
      member<&T::draft_author>("draft_author", "The author of the draft, if another user published it.").omit_empty(),
      member<&T::warnings_json>("warnings", "The warnings when it was published; absent if there were none")
          .omit_empty()
          .with_codec(converting_codec<std::string, std::vector<ReleaseWarning>, parse_release_warnings,
                                       serialize_release_warnings>()),
      member<&T::change_number>("change", "The change that published it; absent for imported history")
          .omit_empty()
          .with_schema(kPositiveIntegerSchema),
      member<&T::declared_type>(
          "declared_type",
          "The type that Nacos clients get, if it is not the format; `apollo` for a namespace that came from Apollo")
          .omit_empty(),
      ignored_member<&T::encrypted_data_key>(), release_source_field<&T::provenance_json>(),
      member<&T::emergency_reason>("emergency", "The reason for publishing without approvals or during a freeze time")
          .omit_empty());
}

RecordDescriptor describe(TypeTag<UnpublishedEdit> tag) {
  using T = UnpublishedEdit;
  return make_descriptor(
      tag, {.name = "UnpublishedEdit", .description = "The edit of a change that is in progress or was stopped"},
      member<&T::change>("change", "The number of the change"), member<&T::state>("state"),
      member<&T::name>("name", "The name of a gray release").omit_empty(), member<&T::title>("title"),
      member<&T::author>("author"), member<&T::revision>("revision", "The revision in which the change last changed"),
      member<&T::time>("time", "The time of that revision"));
}

RecordDescriptor describe(TypeTag<HistoryEntry> tag) {
  return make_descriptor(
      tag, {.name = "Release", .description = "An entry of the history: a release without its content"},
      base_fields<ReleaseInfo>(tag),
      member<&HistoryEntry::previous_release>(
          "previous_release", "In the changes of a revision: the previously published release; 0: none"),
      member<&HistoryEntry::unpublished>(
          "unpublished",
          "In the history of a config: the unpublished edits that are based on this release, latest first")
          .omit_empty());
}

RecordDescriptor describe(TypeTag<ReleaseWithContent> tag) {
  return make_descriptor(tag, {.name = "ReleaseWithContent", .description = "A release with its content"},
                         base_fields<ReleaseInfo>(tag),
                         member<&ReleaseWithContent::content>("content", "The content as it was published"));
}

RecordDescriptor describe(TypeTag<DiffResponseLine> tag) {
  using T = DiffResponseLine;
  return make_descriptor(tag, {}, member<&T::kind>("kind").with_schema(R"({"enum": ["same", "removed", "added"]})"),
                         member<&T::text>("text", "The line, without its newline"),
                         member<&T::old_line>("old_line", "The line number, from 1; absent for an added line")
                             .omit_empty()
                             .with_schema(kPositiveIntegerSchema),
                         member<&T::new_line>("new_line", "The line number, from 1; absent for a removed line")
                             .omit_empty()
                             .with_schema(kPositiveIntegerSchema));
}

RecordDescriptor describe(TypeTag<DiffResponse> tag) {
  using T = DiffResponse;
  return make_descriptor(tag, {.name = "Diff", .description = "The differences, line by line"},
                         member<&T::from>("from", "A release, draft, published or #NUMBER"),
                         member<&T::to>("to", "A release, draft, published or #NUMBER"), member<&T::equal>("equal"),
                         member<&T::lines>("lines"));
}

RecordDescriptor describe(TypeTag<ReleasesQuery> tag) {
  using T = ReleasesQuery;
  return make_descriptor(tag, {}, flattened_member<&T::address>(address_path_descriptor()),
                         query_param<&T::release_number>("release", "This release instead of the latest", "3")
                             .with_schema(kPositiveIntegerSchema),
                         diff_query_param<&T::diff_range>(), diff_output_query_param<&T::output_format>(),
                         flattened_member<&T::page>());
}

RecordDescriptor describe(TypeTag<ReleaseDiffQuery> tag) {
  return make_descriptor(tag, {}, flattened_member<&ReleaseDiffQuery::address>(address_path_descriptor()),
                         diff_query_param<&ReleaseDiffQuery::diff_range>(),
                         diff_output_query_param<&ReleaseDiffQuery::output_format>());
}

RecordDescriptor describe(TypeTag<RollbackConfigRequest> tag) {
  using T = RollbackConfigRequest;
  return make_descriptor(
      tag, {}, flattened_member<&T::address>(address_path_descriptor()),
      query_param<&T::release_number>("rollback", "The release whose content is published again", "2")
          .required()
          .with_schema(kPositiveIntegerSchema),
      comment_query_param<&T::comment>(), force_query_param<&T::force>(), flattened_member<&T::precondition>());
}

RecordDescriptor describe(TypeTag<WatchRevisionsRequest> tag) {
  return make_descriptor(
      tag, {},
      query_param<&WatchRevisionsRequest::after_revision>("after", "Respond when there is a newer revision than this",
                                                          "42"),
      query_param<&WatchRevisionsRequest::wait_timeout>(
          "wait", "How long to wait for a newer revision: 30s, at most 5m. Default: do not wait", R"("30s")"));
}

RecordDescriptor describe(TypeTag<ChangedResource> tag) {
  return make_descriptor(
      tag, {},
      member<&ChangedResource::kind>("kind", "The part of an audit action before the dot, such as config or user"),
      member<&ChangedResource::environment>("environment", "For the kinds config, draft and change").omit_empty(),
      member<&ChangedResource::application>("application").omit_empty());
}

RecordDescriptor describe(TypeTag<WatchRevisionsResponse> tag) {
  return make_descriptor(
      tag, {.name = "LatestRevision", .example = R"({"revision": 42, "changed": [
                   {"kind": "config", "environment": "prod", "application": "order-service"}]})"},
      member<&WatchRevisionsResponse::revision>("revision", "The value of after for the next request"),
      member<&WatchRevisionsResponse::changed>("changed",
                                               "What has changed since the revision in `after`, excluding the scopes "
                                               "that the caller may not read. Absent: anything may have changed"));
}

RecordDescriptor describe(TypeTag<ReadOutcomeRequest> tag) {
  return make_descriptor(tag, {},
                         query_param<&ReadOutcomeRequest::idempotency_key>(
                             "idempotency_key", "The Idempotency-Key of the request", R"("deploy-17")")
                             .required());
}

RecordDescriptor describe(TypeTag<RequestOutcome> tag) {
  return make_descriptor(
      tag, {.name = "RequestOutcome", .example = R"({"applied": true})"},
      member<&RequestOutcome::is_applied>(
          "applied", "False if the request was refused, has not arrived, or its idempotency key is no longer kept"));
}

RecordDescriptor describe(TypeTag<ReadRevisionRequest> tag) {
  return make_descriptor(tag, {}, revision_path_param<&ReadRevisionRequest::revision>());
}

RecordDescriptor describe(TypeTag<RevisionChanges> tag) {
  return make_descriptor(tag, {.name = "RevisionChanges", .example = R"({"revision": 42, "changes": [
                   {"address": "prod/order-service/default/application.yaml", "release": 3, "revision": 42,
                    "deleted": false, "format": "yaml", "secret": false, "size": 20,
                    "md5": "65d12ed8d6d0dd9c1bd63adbeafcd5ab",
                    "sha256": "c0b9dc8a9b2d8b9d3c0cd0b9d7d7a2c70f6d1f8a47ad6b9e2f27f8a8f0f2b0c3", "author": "zhang",
                    "comment": "raise pool size", "time": "2026-01-02T03:04:05.678Z", "previous_release": 2}]})"},
                         member<&RevisionChanges::revision>("revision"), member<&RevisionChanges::changes>("changes"));
}

RecordDescriptor describe(TypeTag<RollbackRevisionRequest> tag) {
  using T = RollbackRevisionRequest;
  return make_descriptor(tag, {}, revision_path_param<&T::revision>(), comment_query_param<&T::comment>(),
                         force_query_param<&T::force>());
}

}  // namespace cc::contract

#include "contract/configs/releases.h"

#include <boost/json.hpp>

#include "contract/configs/release_source.h"

namespace cc::contract {
namespace {

// ReleaseInfo has them as the text of their JSON.
std::vector<ReleaseWarning> warnings_in_text(const std::string& text) {
  if (text.empty()) return {};
  return from_json<std::vector<ReleaseWarning>>(json::parse(text), Reading::lenient)
      .value_or(std::vector<ReleaseWarning>());
}

Result<std::string> warnings_as_text(const std::vector<ReleaseWarning>& warnings) {
  return json::serialize(to_json(warnings));
}

template <auto pointer>
auto revision_in_path() {
  return in_path<pointer>("revision", "The revision of a commit", "42");
}

template <auto pointer>
auto diff_in_query() {
  return in_query<pointer>("diff",
                           "A..B, where each side is a release, draft, published, or @REVISION for the content that a "
                           "gray release received in that revision",
                           R"("2..draft")")
      .schema(R"({"pattern": "^.+\\.\\..+$"})");
}

template <auto pointer>
auto diff_output_in_query() {
  return in_query<pointer>("output", "The format of the differences", R"("json")")
      .schema(R"({"enum": ["unified", "json"], "default": "unified"})");
}

}  // namespace

Record describe(Of<ReleaseWarning> of) {
  using T = ReleaseWarning;
  return record(of, {}, member<&T::code>("code"), member<&T::line>("line").schema(kFromOne),
                member<&T::column>("column").schema(kFromOne));
}

std::vector<ReleaseWarning> warnings_of(const ReleaseInfo& release) {
  return warnings_in_text(release.warnings);
}

Record describe(Of<ReleaseInfo> of) {
  using T = ReleaseInfo;
  return record(
      of, {}, member<&T::key_text>("key", "The address of the config: environment/application/cluster/name"),
      member<&T::version>(
          "version",
          "The number of the release within its config: 1, 2, 3; for a deletion: that of the last release before it"),
      member<&T::revision>("revision", "The revision of the commit"),
      member<&T::deleted>("deleted", "Whether this entry is a deletion"), member<&T::format>("format"),
      member<&T::secret>("secret"), member<&T::size>("size", "The size of the content in bytes"), md5_member<&T::md5>(),
      sha256_member<&T::sha256>(), member<&T::author>("author", "The user who published it"),
      member<&T::comment>("comment", "The comment of the author"), member<&T::time>("time", "The time of the commit"),
      member<&T::rolled_back_from>("rolled_back_from", "For a rollback: the release whose content was published again"),
      member<&T::draft_author>("draft_author", "The author of the draft, if another user published it.").if_set(),
      member<&T::warnings>("warnings", "The warnings when it was published; absent if there were none")
          .if_set()
          .as(converted<std::string, std::vector<ReleaseWarning>, warnings_in_text, warnings_as_text>()),
      member<&T::change_request>("change_request", "The change request with which it was published.")
          .if_set()
          .schema(kFromOne),
      member<&T::declared_type>(
          "declared_type",
          "The type that Nacos clients get, if it is not the format; `apollo` for a namespace that came from Apollo")
          .if_set(),
      hidden<&T::encrypted_data_key>(), source_member<&T::source>(),
      member<&T::emergency>("emergency", "The reason for publishing without approvals or during a freeze time")
          .if_set());
}

Record describe(Of<GrayContentInfo> of) {
  using T = GrayContentInfo;
  return record(of,
                {.name = "GrayContent",
                 .description = "Current or earlier content of a gray release. Read it with gray=@REVISION"},
                member<&T::key>("key", "The address of the config"),
                member<&T::name>("name", "The name of the gray release"),
                member<&T::revision>("revision", "The revision in which the gray release got it"),
                member<&T::base_version>("base_version", "The release on which it is based"), member<&T::time>("time"),
                member<&T::author>("author"), member<&T::comment>("comment"),
                member<&T::status>("status", "replaced: the gray release received new content")
                    .schema(R"({"enum": ["running", "replaced", "promoted", "abandoned"]})"));
}

Record describe(Of<HistoryEntry> of) {
  return record(
      of, {.name = "Release", .description = "An entry of the history: a release without its content"},
      base<ReleaseInfo>(of),
      member<&HistoryEntry::version_before>("version_before",
                                            "In the changes of a revision: the previously published release; 0: none"),
      member<&HistoryEntry::gray_contents>(
          "gray_contents",
          "In the history of a config: the contents of gray releases that are based on this release, latest first")
          .if_set());
}

Record describe(Of<ReleaseWithContent> of) {
  return record(of, {.name = "ReleaseWithContent", .description = "A release with its content"}, base<ReleaseInfo>(of),
                member<&ReleaseWithContent::content>("content", "The content as it was published"));
}

Record describe(Of<ComparedLine> of) {
  using T = ComparedLine;
  return record(
      of, {}, member<&T::kind>("kind").schema(R"({"enum": ["same", "removed", "added"]})"),
      member<&T::text>("text", "The line, without its newline"),
      member<&T::old_line>("old_line", "The line number, from 1; absent for an added line").if_set().schema(kFromOne),
      member<&T::new_line>("new_line", "The line number, from 1; absent for a removed line").if_set().schema(kFromOne));
}

Record describe(Of<ComparedLines> of) {
  using T = ComparedLines;
  return record(of, {.name = "Diff", .description = "The differences, line by line"},
                member<&T::from>("from", "A release, draft, published or @REVISION"),
                member<&T::to>("to", "A release, draft, published or @REVISION"), member<&T::equal>("equal"),
                member<&T::lines>("lines"));
}

Record describe(Of<ReleasesQuery> of) {
  using T = ReleasesQuery;
  return record(of, {}, flat<&T::key>(key_in_path()),
                in_query<&T::version>("version", "This release instead of the latest", "3").schema(kFromOne),
                diff_in_query<&T::diff>(), diff_output_in_query<&T::output>(), flat<&T::page>());
}

Record describe(Of<HistoryQuery> of) {
  return record(of, {}, flat<&HistoryQuery::key>(key_in_path()), flat<&HistoryQuery::page>());
}

Record describe(Of<DiffQuery> of) {
  return record(of, {}, flat<&DiffQuery::key>(key_in_path()), diff_in_query<&DiffQuery::diff>(),
                diff_output_in_query<&DiffQuery::output>());
}

Record describe(Of<ConfigRollback> of) {
  using T = ConfigRollback;
  return record(of, {}, flat<&T::key>(key_in_path()),
                in_query<&T::version>("rollback", "The release whose content is published again", "2")
                    .required()
                    .schema(kFromOne),
                comment_in_query<&T::comment>(), flat<&T::precondition>());
}

Record describe(Of<RevisionWait> of) {
  return record(
      of, {}, in_query<&RevisionWait::after>("after", "Respond when there is a newer revision than this", "42"),
      in_query<&RevisionWait::wait>(
          "wait", "How long to wait for a newer revision: 30s, at most 5m. Default: do not wait", R"("30s")"));
}

Record describe(Of<Touched> of) {
  return record(of, {},
                member<&Touched::kind>("kind", "The part of an audit action before the dot, such as config or user"),
                member<&Touched::environment>("environment", "For the kinds config, draft, gray and release").if_set(),
                member<&Touched::application>("application").if_set());
}

Record describe(Of<NewestRevision> of) {
  return record(of, {.name = "NewestRevision", .example = R"({"revision": 42, "changed": [
                   {"kind": "config", "environment": "prod", "application": "order-service"}]})"},
                member<&NewestRevision::revision>("revision", "The value of after for the next request"),
                member<&NewestRevision::changed>("changed",
                                                 "What has changed since the revision in `after`, excluding the places "
                                                 "that the caller may not read. Absent: anything may have changed"));
}

Record describe(Of<OfRevision> of) {
  return record(of, {}, revision_in_path<&OfRevision::revision>());
}

Record describe(Of<RevisionChanges> of) {
  return record(
      of, {.name = "RevisionChanges", .example = R"({"revision": 42, "changes": [
                   {"key": "prod/order-service/default/application.yaml", "version": 3, "revision": 42,
                    "deleted": false, "format": "yaml", "secret": false, "size": 20,
                    "md5": "65d12ed8d6d0dd9c1bd63adbeafcd5ab",
                    "sha256": "c0b9dc8a9b2d8b9d3c0cd0b9d7d7a2c70f6d1f8a47ad6b9e2f27f8a8f0f2b0c3", "author": "zhang",
                    "comment": "raise pool size", "time": "2026-01-02T03:04:05.678Z", "version_before": 2}]})"},
      member<&RevisionChanges::revision>("revision"), member<&RevisionChanges::changes>("changes"),
      member<&RevisionChanges::gray_contents>("gray_contents", "The contents that gray releases got").if_set());
}

Record describe(Of<RevisionToRollBack> of) {
  using T = RevisionToRollBack;
  return record(of, {}, revision_in_path<&T::revision>(), comment_in_query<&T::comment>(), force_in_query<&T::force>());
}

}  // namespace cc::contract

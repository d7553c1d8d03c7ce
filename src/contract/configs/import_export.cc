#include "contract/configs/import_export.h"

namespace cc::contract {
namespace {

RecordDescriptor describe_import_params(const FieldBuilder<ImportParams>& application) {
  return make_descriptor(
      TypeTag<ImportParams>(), {}, environment_path_param<&ImportParams::environment>(), application,
      raw_body_field<&ImportParams::zip>(), comment_query_param<&ImportParams::comment>(),
      force_query_param<&ImportParams::force>(),
      query_param<&ImportParams::migration>(
          "migration",
          "The zip has the configs of another product. Configs that have changed only here "
          "since their last migration are kept. Without force, the response is 412 if one has "
          "changed on both sides, or differs and was never migrated"),
      query_param<&ImportParams::source>(
          "source",
          "With migration: apollo, nacos, consul or spring, followed by a colon and the part "
          "being imported, as in nacos:public. A config that came from another source is a "
          "conflict. Required for the members release and earlier of .config-center.json"),
      query_param<&ImportParams::skip_conflicts>("skip_conflicts",
                                                 "With migration: skip and name the conflicts, and import the rest"),
      query_param<&ImportParams::part>(
          "part", "The zip has only some of the files, so no change is opened, updated or closed for a pipeline"),
      query_param<&ImportParams::directory>(
          "directory", "The path of the files in their repository. Each directory is a pipeline of its own"),
      query_param<&ImportParams::title>(
          "title",
          "Open a change with this title for each application instead of publishing, or update the caller's open one. "
          "A pipeline gets one without asking where approvals are required"),
      query_param<&ImportParams::reviewers>("reviewers",
                                            "Who is asked to review the changes that are opened, separated by commas"),
      query_param<&ImportParams::keep_going>(
          "keep_going",
          "Return refusals in refused_applications even if nothing else is imported, instead of failing"));
}

constexpr const char* kExportRevealDescription =
    "Export the secret configs that the caller may see in clear text. Otherwise their files have ***, and an import "
    "leaves them unchanged";

}  // namespace

RecordDescriptor describe(TypeTag<ExportEnvironmentRequest> tag) {
  using T = ExportEnvironmentRequest;
  return make_descriptor(tag, {}, environment_path_param<&T::environment>(),
                         query_param<&T::reveal>("reveal", kExportRevealDescription));
}

RecordDescriptor describe(TypeTag<ExportApplicationRequest> tag) {
  using T = ExportApplicationRequest;
  return make_descriptor(tag, {}, environment_path_param<&T::environment>(), application_path_param<&T::application>(),
                         query_param<&T::reveal>("reveal", kExportRevealDescription));
}

RecordDescriptor describe(TypeTag<ImportEnvironmentRequest> tag) {
  static const RecordDescriptor kDescriptor = describe_import_params(ignored_member<&ImportParams::application>());
  return make_descriptor(tag, {}, flattened_member<&ImportEnvironmentRequest::params>(kDescriptor),
                         dry_run_query_param<&ImportEnvironmentRequest::dry_run>());
}

RecordDescriptor describe(TypeTag<ImportApplicationRequest> tag) {
  static const RecordDescriptor kDescriptor =
      describe_import_params(application_path_param<&ImportParams::application>());
  return make_descriptor(tag, {}, flattened_member<&ImportApplicationRequest::params>(kDescriptor),
                         dry_run_query_param<&ImportApplicationRequest::dry_run>());
}

RecordDescriptor describe(TypeTag<ImportedConfig> tag) {
  using T = ImportedConfig;
  return make_descriptor(
      tag, {}, member<&T::address>("address"),
      member<&T::release_number>("release", "Absent until its change is published").omit_empty(),
      member<&T::revision>("revision"), md5_field<&T::md5>(), sha256_field<&T::sha256>(),
      warnings_field<&T::warnings>(),
      member<&T::overlays>("overlays", "The gray releases whose instances do not get this release").omit_empty(),
      member<&T::unchanged>("unchanged", "Whether the config was skipped because it is unchanged"),
      member<&T::format>("format").with_schema(R"({"$ref": "#/components/schemas/Format"})"),
      steps_skipped_member<&T::steps_skipped>(), member<&T::change>("change", "The number of its change").omit_empty(),
      member<&T::plaintext_secrets>("plain_secrets", "The first passwords in clear text; absent if none was found")
          .omit_empty(),
      member<&T::base_release>("base_release", "If the file was merged with later releases: the one that was exported")
          .omit_empty());
}

RecordDescriptor describe(TypeTag<ImportConflict> tag) {
  return make_descriptor(tag, {}, member<&ImportConflict::address>("address"),
                         member<&ImportConflict::error>("reason"));
}

RecordDescriptor describe(TypeTag<ImportRules> tag) {
  return make_descriptor(tag, {}, member<&ImportRules::application>("application"),
                         member<&ImportRules::approvals>("approvals"), member<&ImportRules::steps>("steps"));
}

RecordDescriptor describe(TypeTag<ImportResponse> tag) {
  using T = ImportResponse;
  return make_descriptor(
      tag,
      {.name = "ImportResult",
       .description = "What an import did, or would do",
       .example = R"({"revision": 42, "published": [{"address": "prod/order-service/default/application.yaml",
         "release": 3, "revision": 42, "md5": "65d12ed8d6d0dd9c1bd63adbeafcd5ab",
         "sha256": "c0b9dc8a9b2d8b9d3c0cd0b9d7d7a2c70f6d1f8a47ad6b9e2f27f8a8f0f2b0c3", "unchanged": false,
         "format": "yaml"}], "deleted": [], "skipped": [], "as_text": [], "compared": true})"},
      member<&T::revision>("revision", "The revision of the commit; the latest one if nothing changed"),
      member<&T::published>("published"),
      member<&T::deleted>("deleted", "The deleted configs, which .config-center.json marks as removed"),
      member<&T::skipped_files>("skipped", "Skipped files of operating systems, such as .DS_Store"),
      member<&T::imported_as_text>("as_text", "Always empty"),
      member<&T::was_conflict_checked>(
          "compared",
          "Whether the revisions in the zip were compared: it was exported from the same scope in the "
          "same cluster of nodes"),
      member<&T::retained_configs>(
          "kept", "With migration: the configs that were skipped, because they have changed only here"),
      member<&T::rejection>(
          "refused",
          "Only in a dry run: why the import would be refused, such as a missing permission, approvals "
          "or a freeze time. Opening a change may be possible"),
      emergency_field<&T::emergency>(), unpublished_changes_member<&T::changes>(),
      member<&T::superseded_changes>(
          "superseded", "Earlier changes that were stopped or closed, because the files no longer have their edits")
          .omit_empty(),
      member<&T::refused_applications>("refused_applications",
                                       "The applications that were left as they are, while others were imported. If "
                                       "nothing could be imported, the response is an error")
          .omit_empty(),
      member<&T::not_deleted>(
          "not_deleted",
          "The configs that are marked as removed, but stay because this pipeline has not published them")
          .omit_empty(),
      member<&T::conflicts>("conflicts", "With skip_conflicts: the configs that were skipped").omit_empty(),
      member<&T::other_sources>("other_sources", "The other parts of the product from which configs came to this scope")
          .omit_empty(),
      member<&T::imported_history_count>("earlier_releases", "The number of earlier releases that entered the history")
          .omit_empty(),
      member<&T::skipped_history_count>(
          "skipped_releases",
          "The number of earlier releases left out of the history: they are too large, have no timestamp or belong to "
          "a change in progress, or the caller does not administer their application")
          .omit_empty(),
      member<&T::rules>("rules", "Only in a dry run: the approvals and steps that the differing applications require")
          .omit_empty());
}

}  // namespace cc::contract

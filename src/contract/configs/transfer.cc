#include "contract/configs/transfer.h"

namespace cc::contract {
namespace {

Record import_table(const FieldOf<Import>& application) {
  return record(
      Of<Import>(), {}, environment_in_path<&Import::environment>(), application, content<&Import::zip>(),
      comment_in_query<&Import::comment>(), force_in_query<&Import::force>(),
      in_query<&Import::migration>("migration",
                                   "The zip has the configs of another product. Configs that have changed only here "
                                   "since their last migration are kept. Without force, the response is 412 if one has "
                                   "changed on both sides, or differs and was never migrated"),
      in_query<&Import::source>("source",
                                "With migration: apollo, nacos, consul or spring, followed by a colon and the part "
                                "being imported, as in nacos:public. A config that came from another source is a "
                                "conflict. Required for the members release and earlier of .config-center.json"),
      in_query<&Import::skip_conflicts>("skip_conflicts",
                                        "With migration: skip and name the conflicts, and import the rest"));
}

}  // namespace

Record describe(Of<ExportedApplication> of) {
  return record(of, {}, environment_in_path<&ExportedApplication::environment>(),
                application_in_path<&ExportedApplication::application>());
}

Record describe(Of<EnvironmentImport> of) {
  static const Record kTable = import_table(hidden<&Import::application>());
  return record(of, {}, flat<&EnvironmentImport::what>(kTable), forecast_in_query<&EnvironmentImport::dry_run>());
}

Record describe(Of<ApplicationImport> of) {
  static const Record kTable = import_table(application_in_path<&Import::application>());
  return record(of, {}, flat<&ApplicationImport::what>(kTable), forecast_in_query<&ApplicationImport::dry_run>());
}

Record describe(Of<ImportedConfig> of) {
  using T = ImportedConfig;
  return record(
      of, {}, member<&T::key>("key"), member<&T::version>("version", "Absent while it is rolling out").if_set(),
      member<&T::revision>("revision"), md5_member<&T::md5>(), sha256_member<&T::sha256>(),
      warnings_member<&T::warnings>(),
      member<&T::gray_releases>("gray_releases",
                                "The names of the gray releases of the config: their instances do not get "
                                "this release. Absent if there are none")
          .if_set(),
      member<&T::unchanged>("unchanged", "Whether the config was skipped because it is unchanged"),
      member<&T::format>("format").schema(R"({"$ref": "#/components/schemas/Format"})"), at_once_member<&T::at_once>(),
      member<&T::plain_secrets>("plain_secrets", "The first passwords in clear text; absent if none was found")
          .if_set());
}

Record describe(Of<ImportConflict> of) {
  return record(of, {}, member<&ImportConflict::key>("key"), member<&ImportConflict::why>("why"));
}

Record describe(Of<Imported> of) {
  using T = Imported;
  return record(
      of,
      {.name = "Imported",
       .description = "What an import did, or would do",
       .example = R"({"revision": 42, "published": [{"key": "prod/order-service/default/application.yaml",
         "version": 3, "revision": 42, "md5": "65d12ed8d6d0dd9c1bd63adbeafcd5ab",
         "sha256": "c0b9dc8a9b2d8b9d3c0cd0b9d7d7a2c70f6d1f8a47ad6b9e2f27f8a8f0f2b0c3", "unchanged": false,
         "format": "yaml"}], "deleted": [], "left_out": [], "as_text": [], "compared": true})"},
      member<&T::revision>("revision", "The revision of the commit; the latest one if nothing changed"),
      member<&T::published>("published"),
      member<&T::deleted>("deleted", "The deleted configs, which .config-center.json marks as removed"),
      member<&T::left_out>("left_out", "Skipped files of operating systems, such as .DS_Store"),
      member<&T::as_text>("as_text", "The configs that contain JSON with comments, and were published as text"),
      member<&T::compared>("compared",
                           "Whether the revisions in the zip were compared: it was exported from the same place in the "
                           "same cluster of nodes"),
      member<&T::kept>("kept", "With migration: the configs that were skipped, because they have changed only here"),
      member<&T::refusal>("refused",
                          "Only in a dry run: why the import would be refused, such as a missing permission, approvals "
                          "or a freeze time. A change request may be possible"),
      emergency_member<&T::emergency>(), rollout_member<&T::rollout>(),
      member<&T::conflicts>("conflicts", "With skip_conflicts: the configs that were skipped").if_set(),
      member<&T::other_sources>("other_sources", "The other parts of the product from which configs came to this place")
          .if_set(),
      member<&T::earlier_releases>("earlier_releases", "The number of earlier releases that entered the history")
          .if_set(),
      member<&T::history_left_out>(
          "history_left_out",
          "The number of earlier releases left out of the history: they are too large, have no timestamp or belong to "
          "a rollout, or the caller does not administer their application")
          .if_set());
}

}  // namespace cc::contract

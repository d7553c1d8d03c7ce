// Export and import of a whole environment or application as a zip.
#pragma once

#include <optional>
#include <string>
#include <vector>

#include "contract/changes/change_status.h"
#include "contract/changes/steps.h"
#include "contract/configs/check.h"
#include "contract/configs/publish_response.h"
#include "contract/scopes/environments.h"

namespace cc::contract {

struct ExportEnvironmentRequest {
  std::string environment;
  bool reveal = false;
};
RecordDescriptor describe(TypeTag<ExportEnvironmentRequest>);

struct ExportApplicationRequest {
  std::string environment, application;
  bool reveal = false;
};
RecordDescriptor describe(TypeTag<ExportApplicationRequest>);

struct ImportParams {
  std::string environment, application;  // application "": the top-level directories of the zip are applications
  std::string zip;
  std::string comment;
  bool force = false;      // also replaces configs that have changed since the export, and accepts blank files
  bool migration = false;  // the zip has the configs of another product, which may have been imported before
  std::string source{};    // identifies the source of a migration; see model/migration.h
  bool skip_conflicts = false;
  bool part = false;
  std::string directory{};  // of the files, relative to the root of their checkout
  std::string title{};      // opens a change for each application instead of publishing
  std::string reviewers{};  // of the changes that are opened, separated by commas
  bool keep_going = false;  // refused applications are no error, even if nothing else is done
};

// The two requests differ in their paths.
struct ImportEnvironmentRequest {
  ImportParams params;
  bool dry_run = false;
};
RecordDescriptor describe(TypeTag<ImportEnvironmentRequest>);
struct ImportApplicationRequest {
  ImportParams params;
  bool dry_run = false;
};
RecordDescriptor describe(TypeTag<ImportApplicationRequest>);

struct ImportedConfig {
  std::string address;
  ReleaseNumber release_number = 0;
  Revision revision = 0;
  std::string md5, sha256;
  std::vector<LintWarning> warnings;
  std::vector<ChangeNumber> overlays;
  bool unchanged = false;
  std::string format;
  std::string steps_skipped{};
  ChangeNumber change = 0;
  std::vector<PlaintextSecret> plaintext_secrets{};
  ReleaseNumber base_release = 0;
};
RecordDescriptor describe(TypeTag<ImportedConfig>);

struct ImportConflict {
  std::string address;
  Error error;
};
RecordDescriptor describe(TypeTag<ImportConflict>);

// The rules that the change of an application would have to follow.
struct ImportRules {
  std::string application;
  std::uint32_t approvals = 0;
  std::optional<StepsResponse> steps{};
};
RecordDescriptor describe(TypeTag<ImportRules>);

struct ImportResponse {
  Revision revision = 0;
  std::vector<ImportedConfig> published;
  std::vector<std::string> deleted, skipped_files, imported_as_text;
  bool was_conflict_checked = false;
  std::optional<std::vector<std::string>> retained_configs;
  std::optional<Error> rejection;
  bool emergency = false;
  std::vector<ChangeStatus> changes{};
  std::vector<ChangeNumber> superseded_changes{};
  std::vector<ImportConflict> refused_applications{};
  std::vector<std::string> not_deleted{};
  std::vector<ImportConflict> conflicts{};
  std::vector<std::string> other_sources{};
  std::uint64_t imported_history_count = 0, skipped_history_count = 0;
  std::vector<ImportRules> rules{};
};
RecordDescriptor describe(TypeTag<ImportResponse>);

inline constexpr std::string_view kZipOpenApiContent = R"({
  "application/zip": {"schema": {"type": "string", "format": "binary"}},
  "application/octet-stream": {"schema": {"type": "string", "format": "binary"}}})";
inline constexpr std::string_view kZipOpenApiRequestBody = R"({"required": true,
  "description": "The zip. Other content types are accepted, too.",
  "content": {"application/octet-stream": {"schema": {"type": "string", "format": "binary"}}}})";
inline constexpr ResponseSpec kImportSuccessResponse{
    200, "The configs were published in one commit, except for unchanged ones and `refused_applications`"};
inline constexpr ResponseSpec kImportPendingResponse{202, "Some changes are rolling out, waiting or open for review"};

inline constexpr Operation<ExportEnvironmentRequest, RawResponse> kExportEnvironment{
    {.path = "/v1/export/{env}",
     .id = "exportEnvironment",
     .tag = "Moving",
     .summary = "Export an environment",
     .auth = AuthPolicy::allow_anonymous_read,
     .responses = {{{200,
                     "A zip with the published configs that the caller may read, as <application>/<cluster>/<name>. "
                     "Its file .config-center.json contains their formats and revisions, and which ones are secret.",
                     {},
                     {},
                     kZipOpenApiContent}}},
     .extra_statuses = {413}}};

inline constexpr Operation<ExportApplicationRequest, RawResponse> kExportApplication{
    {.path = "/v1/export/{env}/{app}",
     .id = "exportApplication",
     .tag = "Moving",
     .summary = "Export an application in an environment",
     .auth = AuthPolicy::allow_anonymous_read,
     .responses = {{{200,
                     "A zip with the published configs that the caller may read, as <cluster>/<name>. Its file "
                     ".config-center.json contains their formats and revisions, and which ones are secret.",
                     {},
                     {},
                     kZipOpenApiContent}}},
     .extra_statuses = {413}}};

inline constexpr Operation<ImportEnvironmentRequest, ImportResponse> kImportEnvironment{
    {.method = Method::post,
     .path = "/v1/import/{env}",
     .id = "importEnvironment",
     .tag = "Moving",
     .summary = "Import an environment",
     .description =
         "The body is a zip with <application>/<cluster>/<name>, and optionally with the file .config-center.json of "
         "an export, which contains formats, revisions and which configs are secret; or an export of Nacos or Apollo.",
     .features = kAcceptsIdempotencyKey | kAcceptsEmergencyHeader | kAcceptsPipelineHeader,
     .openapi_request_body = kZipOpenApiRequestBody,
     .responses = {kImportSuccessResponse, kImportPendingResponse},
     .extra_statuses = {412}}};

inline constexpr Operation<ImportApplicationRequest, ImportResponse> kImportApplication{
    {.method = Method::post,
     .path = "/v1/import/{env}/{app}",
     .id = "importApplication",
     .tag = "Moving",
     .summary = "Import an application in an environment",
     .description =
         "The body is a zip with <cluster>/<name>, and optionally with the file .config-center.json of an export, "
         "which contains formats, revisions and which configs are secret; or an export of Nacos or Apollo.",
     .features = kAcceptsIdempotencyKey | kAcceptsEmergencyHeader | kAcceptsPipelineHeader,
     .openapi_request_body = kZipOpenApiRequestBody,
     .responses = {kImportSuccessResponse, kImportPendingResponse},
     .extra_statuses = {412}}};

}  // namespace cc::contract

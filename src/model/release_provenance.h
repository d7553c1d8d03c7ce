// The provenance of a release: the repository, commit and CI pipeline run that produced it.
#pragma once

#include <string>
#include <string_view>

namespace cc {

// Unknown fields are empty.
struct ReleaseProvenance {
  std::string repository{};  // For example, "https://github.com/acme/configs". Non-HTTP remotes have no scheme.
  std::string commit{};      // Lowercase hex.
  std::string run_url{};     // The URL of the CI job.
  std::string user{};        // The user who started the job.
  bool verified = false;     // True if the fields come from the job's signed token, not just from the client.
  bool operator==(const ReleaseProvenance&) const = default;
};

// Makes an untrusted source safe to store and display: truncates and escapes it, and strips credentials from URLs.
ReleaseProvenance sanitize_provenance(ReleaseProvenance provenance);

// Returns the stored form, a JSON object. It is never the empty string, which is reserved for "no source".
std::string serialize_provenance(const ReleaseProvenance& provenance);
ReleaseProvenance parse_provenance(const std::string& text);  // Malformed input yields empty fields.

// As log::Command::CommitCondition. There is no condition if `hash` is empty.
struct CommitCondition {
  std::string scope{}, reach{}, hash{};
};

// The metadata that a pipeline sends in the X-Config-Pipeline header.
struct CiPipelineRun {
  ReleaseProvenance provenance{};
  bool force = false;                  // Allows the pipeline to undo changes that people made.
  CommitCondition commit_condition{};  // Set by an import, and not part of the header.
};
inline constexpr const char* kCiPipelineHeader = "X-Config-Pipeline";
// The header has the form "repository=…&commit=…&run=…&force=false". Both functions sanitize the source, and parsing
// ignores unknown or invalid parameters.
std::string format_ci_pipeline_header(const CiPipelineRun& run);
CiPipelineRun parse_ci_pipeline_header(std::string_view text);

}  // namespace cc

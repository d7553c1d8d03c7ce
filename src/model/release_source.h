// Where the content of a release comes from: a repository, a commit, and the run of a pipeline.
#pragma once

#include <string>
#include <string_view>

namespace cc {

// Each text is empty if it is not known.
struct ReleaseSource {
  std::string repository{};  // "https://github.com/acme/configs"; without a scheme if the remote is not on the web
  std::string commit{};      // hex
  std::string run_url{};     // the URL of the job
  std::string user{};        // who started the job
  bool verified = false;     // taken from the signed token of the job, and not stated by the client
  bool operator==(const ReleaseSource&) const = default;
};

// Makes an untrusted source fit to be stored and shown: short, printable, and without credentials in its URLs.
ReleaseSource sanitize_release_source(ReleaseSource source);

// The stored form, a JSON object. It is never empty: the empty text means that a content has no source.
std::string serialize_release_source(const ReleaseSource& source);
ReleaseSource parse_release_source(const std::string& text);

// What a pipeline says about its request, in the header X-Config-Pipeline.
struct PipelineRun {
  ReleaseSource source{};
  bool force = false;  // it may undo what people did
};
inline constexpr const char* kPipelineHeader = "X-Config-Pipeline";
// "repository=…&commit=…&run=…&force=false". Both clean the source. Unknown and invalid parts are ignored.
std::string format_pipeline_header(const PipelineRun& run);
PipelineRun parse_pipeline_header(std::string_view text);

}  // namespace cc

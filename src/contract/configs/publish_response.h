// Records shared by the responses to many changes: new releases, warnings, problems and errors.
#pragma once

#include <optional>
#include <string>
#include <vector>

#include "contract/changes/change_status.h"
#include "contract/common.h"
#include "documents/lint/problem.h"

namespace cc::contract {

// Keywords for FieldBuilder::with_schema().
inline constexpr std::string_view kPositiveIntegerSchema = R"({"minimum": 1})";

template <auto pointer>
auto md5_field() {
  return member<pointer>("md5",
                         "MD5 of the content, lower-case hexadecimal; empty for a deletion, and for a secret config "
                         "without permission to see it")
      .with_schema(R"({"pattern": "^([0-9a-f]{32})?$"})");
}
template <auto pointer>
auto sha256_field() {
  return member<pointer>("sha256",
                         "SHA-256 of the content, lower-case hexadecimal; empty for a deletion, and for a secret "
                         "config without permission to see it")
      .with_schema(R"({"pattern": "^([0-9a-f]{64})?$"})");
}
template <auto pointer>
auto emergency_field() {
  return member<pointer>("emergency", "true: published as an emergency").omit_empty();
}
template <auto pointer>
auto warnings_field() {
  return member<pointer>("warnings",
                         "Content that common parsers read differently than it looks, and effects of the edit that may "
                         "not be intended; absent if there are no warnings")
      .omit_empty();
}

template <auto pointer>
auto change_number_field() {
  return member<pointer>("change", "The number of its change; absent if nothing was changed").omit_empty();
}
template <auto pointer>
auto overlays_field() {
  return member<pointer>("overlays", "The numbers of the gray releases whose instances do not get this content")
      .omit_empty();
}

// Use this instead of kAcceptsDryRun if a dry run returns a result.
template <auto pointer>
auto dry_run_query_param() {
  return query_param<pointer>("dry_run", "true: only show what would be done", "true");
}

// Encodes an error inside a successful response, such as the member "refused", like the "error" of a failed one.
const Codec& get_codec(TypeTag<Error>);

// Explains why a draft or planned content is invalid. Sent as the member "problem".
struct ValidationFailure {
  Error error;  // its code and details are not transmitted
};
const Codec& get_codec(TypeTag<ValidationFailure>);

RecordDescriptor describe(TypeTag<lint::ParserInterpretation>);

// The reason and the values of an error.
struct WireLocalizedMessage {
  std::string reason;
  json::object values;
};
RecordDescriptor describe(TypeTag<WireLocalizedMessage>);

// The wire form of lint::Problem.
struct LintWarning {
  std::string severity, code;
  std::uint64_t line = 0, column = 0;
  std::string line_text, message;
  std::vector<lint::ParserInterpretation> interpretations;
  std::string suggestion;
  bool fixable = false;
  std::optional<WireLocalizedMessage> localized_message{};  // set if `message` has translations
};
RecordDescriptor describe(TypeTag<LintWarning>);
std::vector<LintWarning> to_warnings(const std::vector<lint::Problem>& problems);

// A problem found by a check. `code` and the optionals other than `localized_message` are only set if it comes from the
// linter.
struct ValidationProblem {
  std::string severity, code{};
  std::optional<std::uint64_t> line{}, column{};
  std::optional<std::string> line_text{};
  std::string message;
  std::optional<std::vector<lint::ParserInterpretation>> interpretations{};
  std::optional<std::string> suggestion{};
  std::optional<bool> fixable{};
  std::optional<WireLocalizedMessage> localized_message{};
  std::string reason;  // the message without the config and the position
};
RecordDescriptor describe(TypeTag<ValidationProblem>);
// `error` is the error that publishing would report.
ValidationProblem make_problem(bool is_error, const Error& error, std::string reason_code,
                               const std::optional<lint::Problem>& lint_problem);
Error to_error(const ValidationProblem& problem);

struct PublishResponse {
  std::string address;
  ReleaseNumber release_number = 0;  // 0 while its change is not published
  Revision revision = 0;
  std::string md5, sha256;
  bool unchanged = false;
  std::vector<LintWarning> warnings{};
  ChangeNumber change = 0;
  std::vector<ChangeNumber> overlays{};
  std::optional<bool> deleted{};  // only set inside a CommitResponse
  bool emergency = false;
  std::string steps_skipped{};
  std::vector<ChangeStatus> changes{};  // empty inside a CommitResponse, which has its own
};
RecordDescriptor describe(TypeTag<PublishResponse>);

struct CommitResponse {
  Revision revision = 0;
  std::vector<PublishResponse> published;
  bool emergency = false;
  std::vector<ChangeStatus> changes{};
};
RecordDescriptor describe(TypeTag<CommitResponse>);

struct DeleteConfigResponse {
  std::string address;
  Revision revision = 0;
  std::optional<ReleaseNumber> release_number{};
  bool emergency = false;
  ChangeNumber change = 0;
  std::string steps_skipped{};
  std::vector<ChangeStatus> changes{};
  std::vector<LintWarning> warnings{};
};
RecordDescriptor describe(TypeTag<DeleteConfigResponse>);

// A new release or a deletion, as reported to a watcher.
struct WatchEvent {
  std::string address;
  Revision revision = 0;
  ReleaseNumber release_number = 0;
  ConfigFormat format = ConfigFormat::text;
  bool secret = false;
  std::string md5, sha256;
  std::uint64_t size = 0;
  bool deleted = false;
  ChangeNumber change = 0;
};
RecordDescriptor describe(TypeTag<WatchEvent>);

}  // namespace cc::contract

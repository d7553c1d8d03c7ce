#include "contract/configs/publish_response.h"

#include <boost/json.hpp>

#include "base/error_json.h"
#include "base/text/text.h"
#include "contract/configs/errors.h"

namespace cc::contract {
namespace {

constexpr std::string_view kSeverities = R"({"enum": ["error", "warning", "note"]})";
constexpr std::string_view kLineTextDescription = "The line; if it is long, the part around the column";
constexpr std::string_view kSuggestionDescription = "A notation that all parsers read in the same way; can be empty";
constexpr std::string_view kFixableDescription = "Whether `config-center lint --fix` corrects it";

Result<Error> decode_embedded_error(const json::object& input) {
  if (auto error = error_from_json(input)) return *std::move(error);
  return fail(errors::EmbeddedErrorIncomplete{});
}

json::object embedded_error_schema(json::object&) {
  return json::parse(R"({"type": "object", "required": ["code", "message"], "properties": {
    "code": {"type": "string"}, "message": {"type": "string"}, "reason": {"type": "string"},
    "values": {"type": "object", "additionalProperties": true}, "details": {"type": "object"}}})")
      .as_object();
}

json::object validation_failure_schema(json::object& named_schemas) {
  json::object schema = json::parse(R"({"type": "object", "description": "Why it is invalid", "required": ["message"],
    "properties": {"message": {"type": "string"}, "localized_message": {}, "line": {"type": "integer", "minimum": 1},
      "column": {"type": "integer", "minimum": 1}, "reason": {"type": "string"},
      "problems": {"type": "array", "description": "All problems, if there are several", "items": {"type": "object",
        "required": ["line", "column", "reason"], "properties": {"line": {"type": "integer", "minimum": 1},
          "column": {"type": "integer", "minimum": 1}, "reason": {"type": "string"}}}}}})")
                            .as_object();
  schema["properties"].at("localized_message") = get_codec(TypeTag<WireLocalizedMessage>()).make_schema(named_schemas);
  return schema;
}

LintWarning to_warning(const lint::Problem& finding) {
  return {.severity = std::string(to_string(finding.severity)),
          .code = std::string(finding.code),
          .line = finding.line,
          .column = finding.column,
          .line_text = escape_unprintable(finding.line_text),
          .message = finding.message,
          .interpretations = finding.interpretations,
          .suggestion = finding.suggestion,
          .fixable = finding.fix.has_value(),
          .localized_message = finding.localized_message.transform([](const LocalizedMessage& localized) {
            return WireLocalizedMessage{std::string(localized.reason), localized.values};
          })};
}

}  // namespace

const Codec& get_codec(TypeTag<Error>) {
  return converting_codec<Error, json::object, error_to_json, decode_embedded_error>(embedded_error_schema);
}

const Codec& get_codec(TypeTag<ValidationFailure>) {
  return converting_codec<ValidationFailure, json::object,
                          [](const ValidationFailure& failure) { return error_to_problem_json(failure.error); },
                          [](const json::object& input) { return ValidationFailure{error_from_problem_json(input)}; }>(
      validation_failure_schema);
}

RecordDescriptor describe(TypeTag<lint::ParserInterpretation> tag) {
  return make_descriptor(tag, {}, member<&lint::ParserInterpretation::parser_names>("parsers"),
                         member<&lint::ParserInterpretation::value>("reads", "What these parsers read, or: refused"));
}

RecordDescriptor describe(TypeTag<LintWarning> tag) {
  using T = LintWarning;
  return make_descriptor(
      tag,
      {.name = "Warning",
       .description = "Common parsers refuse the content, read it differently, or read it differently than "
                      "it looks. For secret configs, the text is omitted. Codes that begin with edit- are about the "
                      "difference to the published configs."},
      member<&T::severity>("severity").with_schema(kSeverities),
      member<&T::code>("code", "The rule, as in `config-center lint`: yaml-leading-zero"),
      member<&T::line>("line").with_schema(kPositiveIntegerSchema),
      member<&T::column>("column", "The column, in characters").with_schema(kPositiveIntegerSchema),
      member<&T::line_text>("text", kLineTextDescription), member<&T::message>("message"),
      member<&T::interpretations>("readings"), member<&T::suggestion>("write", kSuggestionDescription),
      member<&T::fixable>("fixable", kFixableDescription), member<&T::localized_message>("localized_message"));
}

std::vector<LintWarning> to_warnings(const std::vector<lint::Problem>& problems) {
  std::vector<LintWarning> warnings;
  warnings.reserve(problems.size());
  for (const lint::Problem& finding : problems)
    warnings.push_back(to_warning(finding));
  return warnings;
}

RecordDescriptor describe(TypeTag<WireLocalizedMessage> tag) {
  return make_descriptor(
      tag,
      {.name = "LocalizedMessage",
       .description = "The message in language-independent form: the reason and the values of its error"},
      member<&WireLocalizedMessage::reason>(
          "reason", "Names this error, for programs and translations. New releases add reasons"),
      member<&WireLocalizedMessage::values>(
          "values",
          R"(The values in the message for this reason: strings, numbers, lists, and causes as {"reason","values"})")
          .with_schema(R"({"additionalProperties": true})"));
}

RecordDescriptor describe(TypeTag<ValidationProblem> tag) {
  using T = ValidationProblem;
  return make_descriptor(
      tag, {.name = "Problem"}, member<&T::severity>("severity").with_schema(kSeverities),
      member<&T::code>("code",
                       "The rule, as in `config-center lint`: yaml-leading-zero. This, text, readings, write "
                       "and fixable are present if the problem concerns the content.")
          .omit_empty(),
      member<&T::line>("line", "Absent if the problem concerns the whole content").with_schema(kPositiveIntegerSchema),
      member<&T::column>("column", "The column, in characters").with_schema(kPositiveIntegerSchema),
      member<&T::line_text>("text", kLineTextDescription),
      member<&T::message>("message", "The message, as for publishing"), member<&T::interpretations>("readings"),
      member<&T::suggestion>("write", kSuggestionDescription), member<&T::fixable>("fixable", kFixableDescription),
      member<&T::localized_message>("localized_message"),
      member<&T::reason>("reason", "The message without the config and the position"));
}

ValidationProblem make_problem(bool is_error, const Error& error, std::string reason_code,
                               const std::optional<lint::Problem>& lint_problem) {
  ValidationProblem problem{
      .severity = is_error ? "error" : "warning", .message = error.message, .reason = std::move(reason_code)};
  if (!error.reason.empty()) problem.localized_message = WireLocalizedMessage{std::string(error.reason), error.values};
  if (!lint_problem) return problem;
  LintWarning warning = to_warning(*lint_problem);
  problem.severity = std::move(warning.severity);
  problem.code = std::move(warning.code);
  problem.line = warning.line;
  problem.column = warning.column;
  problem.line_text = std::move(warning.line_text);
  problem.interpretations = std::move(warning.interpretations);
  problem.suggestion = std::move(warning.suggestion);
  problem.fixable = warning.fixable;
  return problem;
}

Error to_error(const ValidationProblem& problem) {
  return error_from_problem_json(to_json(problem));
}

RecordDescriptor describe(TypeTag<PublishResponse> tag) {
  using T = PublishResponse;
  return make_descriptor(
      tag,
      {.name = "PublishResult",
       .description = "The new release",
       .example = R"({"address": "prod/order-service/default/application.yaml", "release": 3, "revision": 42,
         "md5": "0cc175b9c0f1b6a831c399e269772661",
         "sha256": "ca978112ca1bbdcafac231b39a23dc4da786eff8147c4e72b9807785afee48bb"})"},
      member<&T::address>("address"),
      member<&T::release_number>("release", "Absent while its change is not published")
          .omit_empty()
          .with_schema(kPositiveIntegerSchema),
      member<&T::revision>("revision"), md5_field<&T::md5>(), sha256_field<&T::sha256>(),
      member<&T::unchanged>(
          "unchanged",
          "true: this content is already published, and no release was created; force=true creates one anyway")
          .omit_empty(),
      warnings_field<&T::warnings>(), change_number_field<&T::change>(), overlays_field<&T::overlays>(),
      member<&T::deleted>("deleted", "Among the configs of a commit: whether the config was deleted"),
      emergency_field<&T::emergency>(), steps_skipped_member<&T::steps_skipped>(),
      unpublished_changes_member<&T::changes>());
}

RecordDescriptor describe(TypeTag<CommitResponse> tag) {
  using T = CommitResponse;
  return make_descriptor(
      tag,
      {.name = "CommitResult",
       .description = "The releases of one commit",
       .example = R"({"revision": 42, "published": [{"address": "prod/order-service/default/application.yaml",
                   "release": 3, "revision": 42, "md5": "0cc175b9c0f1b6a831c399e269772661",
                   "sha256": "ca978112ca1bbdcafac231b39a23dc4da786eff8147c4e72b9807785afee48bb", "deleted": false}]})"},
      member<&T::revision>("revision"), member<&T::published>("published"), emergency_field<&T::emergency>(),
      unpublished_changes_member<&T::changes>());
}

RecordDescriptor describe(TypeTag<DeleteConfigResponse> tag) {
  using T = DeleteConfigResponse;
  return make_descriptor(
      tag,
      {.name = "DeleteResult",
       .description = "The config was deleted; its history is kept",
       .example = R"({"address": "prod/order-service/default/application.yaml", "revision": 43, "release": 3})"},
      member<&T::address>("address"),
      member<&T::revision>("revision", "The revision of the deletion, which watchers get"),
      member<&T::release_number>("release", "The number of the last release before the deletion"),
      emergency_field<&T::emergency>(), change_number_field<&T::change>(), steps_skipped_member<&T::steps_skipped>(),
      unpublished_changes_member<&T::changes>(), warnings_field<&T::warnings>());
}

RecordDescriptor describe(TypeTag<WatchEvent> tag) {
  using T = WatchEvent;
  return make_descriptor(
      tag, {.name = "WatchEvent", .description = "What watchers get for a new release or a deletion"},
      member<&T::address>("address"), member<&T::revision>("revision"), member<&T::release_number>("release"),
      member<&T::format>("format"), member<&T::secret>("secret"), md5_field<&T::md5>(), sha256_field<&T::sha256>(),
      member<&T::size>("size"), member<&T::deleted>("deleted"),
      member<&T::change>("change", "The change in progress that this instance gets; absent for the published release")
          .omit_empty());
}

}  // namespace cc::contract

#include "contract/configs/published.h"

#include <boost/json.hpp>

#include "base/error_json.h"
#include "base/text/text.h"
#include "contract/configs/errors.h"

namespace cc::contract {
namespace {

constexpr std::string_view kSeverities = R"({"enum": ["error", "warning", "note"]})";
constexpr std::string_view kAboutLineText = "The line; if it is long, the part around the column";
constexpr std::string_view kAboutNotation = "A notation that all parsers read in the same way; can be empty";
constexpr std::string_view kAboutFixable = "Whether `config-center lint --fix` corrects it";

Result<Error> embedded_error(const json::object& given) {
  if (auto error = error_from_json(given)) return *std::move(error);
  return fail(errors::EmbeddedErrorIncomplete{});
}

json::object embedded_error_schema(json::object&) {
  return json::parse(R"({"type": "object", "required": ["code", "message"], "properties": {
    "code": {"type": "string"}, "message": {"type": "string"}, "reason": {"type": "string"},
    "values": {"type": "object", "additionalProperties": true}, "details": {"type": "object"}}})")
      .as_object();
}

json::object invalid_schema(json::object& named) {
  json::object schema = json::parse(R"({"type": "object", "description": "Why it is invalid", "required": ["message"],
    "properties": {"message": {"type": "string"}, "sentence": {}, "line": {"type": "integer", "minimum": 1},
      "column": {"type": "integer", "minimum": 1}, "reason": {"type": "string"},
      "problems": {"type": "array", "description": "All problems, if there are several", "items": {"type": "object",
        "required": ["line", "column", "reason"], "properties": {"line": {"type": "integer", "minimum": 1},
          "column": {"type": "integer", "minimum": 1}, "reason": {"type": "string"}}}}}})")
                            .as_object();
  schema["properties"].at("sentence") = type_of(Of<Sentence>()).schema(named);
  return schema;
}

Warning warning_of_finding(const lint::Problem& found) {
  return {.severity = std::string(to_string(found.severity)),
          .code = std::string(found.code),
          .line = found.line,
          .column = found.column,
          .text = printable(found.text),
          .message = found.message,
          .readings = found.readings,
          .write = found.write,
          .fixable = found.fix.has_value(),
          .sentence = found.phrase.transform(
              [](const Phrase& phrase) { return Sentence{std::string(phrase.reason), phrase.values}; })};
}

}  // namespace

const Type& type_of(Of<Error>) {
  return converted<Error, json::object, error_json, embedded_error>(embedded_error_schema);
}

const Type& type_of(Of<Invalid>) {
  return converted<Invalid, json::object, [](const Invalid& invalid) { return problem_json(invalid.error); },
                   [](const json::object& given) { return Result<Invalid>(Invalid{error_from_problem(given)}); }>(
      invalid_schema);
}

Record describe(Of<lint::Reading> of) {
  return record(of, {}, member<&lint::Reading::readers>("readers"),
                member<&lint::Reading::reads>("reads", "What these parsers read, or: refused"));
}

Record describe(Of<Warning> of) {
  using T = Warning;
  return record(of,
                {.name = "Warning",
                 .description = "Common parsers refuse the content, read it differently, or read it differently than "
                                "it looks. For secret configs, the text is omitted."},
                member<&T::severity>("severity").schema(kSeverities),
                member<&T::code>("code", "The rule, as in `config-center lint`: yaml-leading-zero"),
                member<&T::line>("line").schema(kFromOne),
                member<&T::column>("column", "The column, in characters").schema(kFromOne),
                member<&T::text>("text", kAboutLineText), member<&T::message>("message"),
                member<&T::readings>("readings"), member<&T::write>("write", kAboutNotation),
                member<&T::fixable>("fixable", kAboutFixable), member<&T::sentence>("sentence"));
}

std::vector<Warning> warnings_of(const std::vector<lint::Problem>& found) {
  std::vector<Warning> warnings;
  warnings.reserve(found.size());
  for (const lint::Problem& each : found)
    warnings.push_back(warning_of_finding(each));
  return warnings;
}

Record describe(Of<Sentence> of) {
  return record(
      of,
      {.name = "Sentence",
       .description = "The message in language-independent form: the reason and the values of its error"},
      member<&Sentence::reason>("reason", "Names this error, for programs and translations. New releases add reasons"),
      member<&Sentence::values>(
          "values",
          R"(The values in the message for this reason: strings, numbers, lists, and causes as {"reason","values"})")
          .schema(R"({"additionalProperties": true})"));
}

Record describe(Of<Problem> of) {
  using T = Problem;
  return record(of, {.name = "Problem"}, member<&T::severity>("severity").schema(kSeverities),
                member<&T::code>("code",
                                 "The rule, as in `config-center lint`: yaml-leading-zero. This, text, readings, write "
                                 "and fixable are present if the problem concerns the content.")
                    .if_set(),
                member<&T::line>("line", "Absent if the problem concerns the whole content").schema(kFromOne),
                member<&T::column>("column", "The column, in characters").schema(kFromOne),
                member<&T::text>("text", kAboutLineText),
                member<&T::message>("message", "The message, as for publishing"), member<&T::readings>("readings"),
                member<&T::write>("write", kAboutNotation), member<&T::fixable>("fixable", kAboutFixable),
                member<&T::sentence>("sentence"),
                member<&T::reason>("reason", "The message without the config and the position"));
}

Problem problem_of(bool is_error, const Error& error, std::string reason, const std::optional<lint::Problem>& found) {
  Problem problem{.severity = is_error ? "error" : "warning", .message = error.message, .reason = std::move(reason)};
  if (!error.reason.empty()) problem.sentence = Sentence{std::string(error.reason), error.values};
  if (!found) return problem;
  Warning warning = warning_of_finding(*found);
  problem.severity = std::move(warning.severity);
  problem.code = std::move(warning.code);
  problem.line = warning.line;
  problem.column = warning.column;
  problem.text = std::move(warning.text);
  problem.readings = std::move(warning.readings);
  problem.write = std::move(warning.write);
  problem.fixable = warning.fixable;
  return problem;
}

Error error_of(const Problem& problem) {
  return error_from_problem(to_json(problem));
}

Record describe(Of<Published> of) {
  using T = Published;
  return record(
      of,
      {.name = "Published",
       .description = "The new release",
       .example = R"({"key": "prod/order-service/default/application.yaml", "version": 3, "revision": 42,
         "md5": "0cc175b9c0f1b6a831c399e269772661",
         "sha256": "ca978112ca1bbdcafac231b39a23dc4da786eff8147c4e72b9807785afee48bb"})"},
      member<&T::key>("key"),
      member<&T::version>("version", "Absent while it is rolling out").if_set().schema(kFromOne),
      member<&T::revision>("revision"), md5_member<&T::md5>(), sha256_member<&T::sha256>(),
      member<&T::unchanged>(
          "unchanged",
          "true: this content is already published, and no release was created; force=true creates one anyway")
          .if_set(),
      warnings_member<&T::warnings>(),
      member<&T::gray_releases>("gray_releases",
                                "The names of the gray releases of the config: their instances do not get this "
                                "release. Absent if there are none")
          .if_set(),
      member<&T::deleted>("deleted", "Among the changes of a commit: whether the config was deleted"),
      emergency_member<&T::emergency>(),
      member<&T::together_with>(
          "together_with",
          "For a promoted gray release: the other configs of its group, which were published in the same commit")
          .if_set(),
      at_once_member<&T::at_once>(), rollout_member<&T::rollout>());
}

Record describe(Of<Committed> of) {
  using T = Committed;
  return record(of,
                {.name = "Committed",
                 .description = "The changes of one commit",
                 .example = R"({"revision": 42, "published": [{"key": "prod/order-service/default/application.yaml",
                   "version": 3, "revision": 42, "md5": "0cc175b9c0f1b6a831c399e269772661",
                   "sha256": "ca978112ca1bbdcafac231b39a23dc4da786eff8147c4e72b9807785afee48bb", "deleted": false}]})"},
                member<&T::revision>("revision"), member<&T::published>("published"), emergency_member<&T::emergency>(),
                rollout_member<&T::rollout>());
}

Record describe(Of<Deleted> of) {
  using T = Deleted;
  return record(of,
                {.name = "Deleted",
                 .description = "The config was deleted; its history is kept",
                 .example = R"({"key": "prod/order-service/default/application.yaml", "revision": 43, "version": 3})"},
                member<&T::key>("key"),
                member<&T::revision>("revision", "The revision of the deletion, which watchers get"),
                member<&T::version>("version", "The number of the last release before the deletion"),
                emergency_member<&T::emergency>());
}

Record describe(Of<Change> of) {
  using T = Change;
  return record(of, {.name = "Change", .description = "A change sent to watchers: a new release, or a deletion"},
                member<&T::key>("key"), member<&T::revision>("revision"), member<&T::version>("version"),
                member<&T::format>("format"), member<&T::secret>("secret"), md5_member<&T::md5>(),
                sha256_member<&T::sha256>(), member<&T::size>("size"), member<&T::deleted>("deleted"),
                member<&T::gray>(
                    "gray", "The gray release that this instance gets; absent: the content published for all instances")
                    .if_set());
}

}  // namespace cc::contract

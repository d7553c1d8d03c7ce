#include "server/service/checks/content_policy.h"

#include <algorithm>

#include <boost/json.hpp>

#include "documents/formats/errors.h"
#include "documents/formats/format.h"
#include "documents/lint/warning_codes.h"
#include "documents/schema/schema.h"
#include "model/formats.h"
#include "server/service/checks/errors.h"

namespace cc::service {
namespace {

constexpr std::string_view kAll = "all";
constexpr std::size_t kMaxListed = 100;         // maximum number of problems in a response; editors do not show more
constexpr std::size_t kMaxStoredWarnings = 20;  // maximum number of warnings that are stored with a release
constexpr std::size_t kMaxInMessage = 3;

lint::ParserSpecs resolve_parsers(const auto& names) {
  lint::ParserSpecs items;
  for (const auto& name : names) {
    // The name may come from a newer version.
    if (auto parser = lint::resolve_parser(name)) items.push_back(*std::move(parser));
  }
  return items;
}

bool is_refused(const ContentPolicy& policy, const lint::Problem& problem) {
  return problem.severity == lint::Severity::warning &&
         std::ranges::any_of(policy.refused_warnings,
                             [&](const std::string& code) { return code == kAll || code == problem.code; });
}

void escalate_refused_warnings(const ContentPolicy& policy, std::vector<lint::Problem>& problems) {
  for (lint::Problem& problem : problems) {
    if (!is_refused(policy, problem)) continue;
    problem.severity = lint::Severity::error;
    append_to_message(
        problem, errors::EnvironmentRefusesWarning{.environment = policy.address.environment, .code = problem.code});
  }
}

// Keeps the first problems. Errors have priority, because they decide whether the content can be published.
void limit_problems(std::vector<lint::Problem>& problems) {
  const auto is_error = [](const lint::Problem& problem) { return problem.severity == lint::Severity::error; };
  const auto errors = static_cast<std::size_t>(std::ranges::count_if(problems, is_error));
  std::size_t others = kMaxListed - std::min(kMaxListed, errors);
  std::erase_if(problems, [&](const lint::Problem& problem) {
    if (is_error(problem)) return false;
    if (others == 0) return true;
    --others;
    return false;
  });
  if (problems.size() > kMaxListed) problems.resize(kMaxListed);
}

void redact_problem(lint::Problem& problem) {
  if (problem.code == lint::kSyntaxErrorCode) return;  // its message quotes keys only
  const LocalizedMessage hidden = errors::HiddenContentProblem{};
  problem = {.severity = problem.severity,
             .code = problem.code,
             .offset = problem.offset,
             .message = format_message(hidden, MessageLanguage::english),
             .line = problem.line,
             .column = problem.column,
             .localized_message = hidden};
}

// The error for a content. `problems` has at least one error.
Error content_problems_error(const ContentPolicy& policy, const std::vector<lint::Problem>& problems) {
  if (policy.redact_errors) return errors::HiddenContentRefused{};
  Error error;
  boost::json::array items;
  for (const lint::Problem& problem : problems) {
    if (problem.severity != lint::Severity::error) continue;
    const MessageArg text = to_error_value(problem);
    if (items.empty() && problem.code == lint::kSyntaxErrorCode) {
      error = errors::SyntaxError{.line = problem.line, .column = problem.column, .problem = text};
    } else if (items.empty()) {
      error = errors::ContentRefused{.line = problem.line, .column = problem.column, .problem = text};
    } else if (items.size() < kMaxInMessage) {
      error = std::move(error).with_advice(
          errors::FurtherContentProblem{.line = problem.line, .column = problem.column, .problem = text});
    }
    items.push_back(
        boost::json::object{{"line", problem.line}, {"column", problem.column}, {"reason", problem.message}});
  }
  boost::json::object details = items.front().get_object();
  if (items.size() > kMaxInMessage)
    error = std::move(error).with_advice(errors::MoreContentProblems{.count = items.size() - kMaxInMessage});
  if (items.size() > 1) details["problems"] = std::move(items);
  error.details_json = boost::json::serialize(details);
  return error;
}

// The format in which applications read the config, whatever format its author declares; text: unknown.
ConfigFormat effective_format(const ContentPolicy& policy) {
  const ConfigFormat named = infer_validation_format(policy.address.name);
  return named != ConfigFormat::text ? named : policy.published_format.value_or(ConfigFormat::text);
}

bool has_applicable_schemas(const ContentPolicy& policy, ConfigFormat format) {
  return !policy.schemas.empty() && schema::supports_schema(format);
}

// Most codes begin with the name of their format.
bool refuses_format_warnings(const ContentPolicy& policy, ConfigFormat format) {
  return format != ConfigFormat::text && std::ranges::any_of(policy.refused_warnings, [&](std::string_view code) {
           return parse_format(code.substr(0, code.find('-'))).value_or(format) == format;
         });
}

bool has_syntax_error(const std::vector<lint::Problem>& problems) {
  return std::ranges::find(problems, lint::kSyntaxErrorCode, &lint::Problem::code) != problems.end();
}

// Explains the syntax error of a content that was declared in another format.
std::vector<lint::Problem> add_format_remark(std::vector<lint::Problem> problems, ConfigFormat format) {
  for (lint::Problem& problem : problems) {
    if (problem.code != lint::kSyntaxErrorCode) continue;
    append_to_message(problem, errors::FormatRequiredByPolicy{.format = to_string(format)});
  }
  return problems;
}

std::vector<lint::Problem> find_schema_violations(const ContentPolicy& policy, ConfigFormat format,
                                                  std::string_view content, schema::EvaluationBudget& budget) {
  std::vector<std::string_view> texts;
  texts.reserve(policy.schemas.size());
  for (const state::Schema* entry : policy.schemas)
    texts.emplace_back(entry->content);
  return schema::Schema::validate_all(texts, format, content, !policy.is_secret, budget, policy.parsers);
}

// A warning that the environment refuses for the default parsers is refused for every application. Its configured or
// detected parsers only select which other warnings are shown.
std::vector<lint::Problem> find_parser_problems(const ContentPolicy& policy, ConfigFormat format,
                                                std::string_view content) {
  // Parsers of other formats are ignored.
  const bool named = !lint::filter_parsers(format, policy.parsers).empty();
  std::vector<lint::Problem> problems;
  if (!named || !policy.refused_warnings.empty())
    problems = lint::lint_content(format, content, lint::default_parsers());
  const bool any_refused = std::ranges::any_of(problems, [&](const lint::Problem& problem) {
    return problem.severity == lint::Severity::error || is_refused(policy, problem);
  });
  if (named && !any_refused) problems = lint::lint_content(format, content, policy.parsers);
  const bool uses_detected =
      !named && !any_refused && !problems.empty() && !lint::filter_parsers(format, policy.detected_parsers).empty();
  if (uses_detected) problems = lint::lint_content(format, content, policy.detected_parsers);
  if (policy.is_from_apollo) {
    std::erase_if(problems, [&](const lint::Problem& problem) {
      return problem.code == "properties-not-ascii" && !is_refused(policy, problem);
    });
  }
  // An overlay can refer to the names of its base.
  if (std::string_view(policy.address.name).contains(".env."))
    std::erase_if(problems, [](const lint::Problem& problem) { return problem.code == "env-undefined-reference"; });
  if (policy.is_secret) std::ranges::for_each(problems, redact_problem);
  // Which warnings are refused must not depend on the clients that this node has seen. These parsers can have warnings
  // that the common ones do not have.
  if (!uses_detected) escalate_refused_warnings(policy, problems);
  limit_problems(problems);
  return problems;
}

std::vector<lint::Problem> find_format_problems(const ContentPolicy& policy, ConfigFormat format,
                                                std::string_view content, schema::EvaluationBudget& budget) {
  std::vector<lint::Problem> problems = find_parser_problems(policy, format, content);
  lint::lint_merge_declaration(policy.address.name, format, content, problems);
  if (policy.schemas.empty() || has_syntax_error(problems)) return problems;
  // Schema errors are added last, so that they are not lost in a long list of warnings.
  schema::merge_problems(problems, find_schema_violations(policy, format, content, budget));
  return problems;
}

// If the name implies no format, switching a config to plain text would exempt its next release from the schemas.
std::vector<lint::Problem> find_schema_bypass(const ContentPolicy& policy, ConfigFormat format) {
  const ConfigFormat read_as = effective_format(policy);
  if (infer_validation_format(policy.address.name) != ConfigFormat::text || schema::supports_schema(format) ||
      !has_applicable_schemas(policy, read_as))
    return {};
  const LocalizedMessage reason =
      errors::FormatFixedBySchema{.format = to_string(format), .required = to_string(read_as)};
  return {lint::Problem{.severity = lint::Severity::error,
                        .code = schema::kViolationProblemCode,
                        .message = format_message(reason, MessageLanguage::english),
                        .localized_message = reason}};
}

// Only the problems that concern the schemas. requires: `content` passes validate_syntax()
std::vector<lint::Problem> find_schema_problems(const ContentPolicy& policy, ConfigFormat format,
                                                std::string_view content, const Deadline& deadline) {
  if (auto problems = find_schema_bypass(policy, format); !problems.empty()) return problems;
  schema::EvaluationBudget budget{.deadline = deadline};
  if (const ConfigFormat read_as = effective_format(policy);
      read_as != format && has_applicable_schemas(policy, read_as)) {
    // Invalid content has only the syntax error.
    if (!validate_syntax(read_as, content)) return add_format_remark(lint::lint_content(read_as, content), read_as);
    std::vector<lint::Problem> problems = find_schema_violations(policy, read_as, content, budget);
    if (!problems.empty()) return problems;
  }
  return find_schema_violations(policy, format, content, budget);
}

}  // namespace

lint::ParserSpecs configured_parsers(const identity::ConfigPublishRules& rules, const std::string& application) {
  const auto parsers = rules.parsers_by_application.find(application);
  return parsers == rules.parsers_by_application.end() ? lint::ParserSpecs() : resolve_parsers(parsers->second);
}

ContentPolicy make_content_policy(const ServiceContext& services, const ConfigAddress& address, bool is_secret) {
  const identity::ConfigPublishRules& rules = services.user_directory->publish_rules();
  ContentPolicy policy{
      .address = address, .is_secret = is_secret, .parsers = configured_parsers(rules, address.application)};
  if (policy.parsers.empty() && services.instances != nullptr)
    policy.detected_parsers = resolve_parsers(services.instances->detect_client_parsers(
        address.environment, address.application, services.clock.wall_time()));
  if (const auto refused = rules.refused_warnings_by_environment.find(address.environment);
      refused != rules.refused_warnings_by_environment.end())
    policy.refused_warnings = refused->second;
  if (!services.schemas->items.empty()) {
    policy.all_schemas = services.schemas;
    policy.schemas = services.schemas->find_matching(address);
  }
  const view::PackedRelease* const published = services.view.find_packed(address.to_string());
  policy.is_from_apollo = published != nullptr && published->is_from_apollo();
  if (!policy.refused_warnings.empty() || !policy.schemas.empty()) {
    // A deletion does not end the schemas.
    if (published != nullptr && published->revision() != 0 && (!published->is_deleted() || !policy.schemas.empty()))
      policy.published_format = published->format();
  }
  return policy;
}

std::vector<lint::Problem> lint_content(const ContentPolicy& policy, ConfigFormat format, std::string_view content,
                                        const Deadline& deadline) {
  if (auto problems = find_schema_bypass(policy, format); !problems.empty()) return problems;
  schema::EvaluationBudget budget{.deadline = deadline};
  const ConfigFormat read_as = effective_format(policy);
  if (read_as != format && (has_applicable_schemas(policy, read_as) || refuses_format_warnings(policy, read_as))) {
    std::vector<lint::Problem> problems = find_format_problems(policy, read_as, content, budget);
    if (lint::compute_verdict(problems) == lint::Verdict::reject)
      return add_format_remark(std::move(problems), read_as);
  }
  return find_format_problems(policy, format, content, budget);
}

Result<> check_deadline(const Deadline& deadline) {
  if (!deadline.is_expired()) return {};
  return fail(errors::ContentCheckTimeout{});
}

Result<> check_schemas(const ContentPolicy& policy, ConfigFormat format, std::string_view content,
                       const MessageArg& display_name, const Deadline& deadline) {
  const std::vector<lint::Problem> problems = find_schema_problems(policy, format, content, deadline);
  if (problems.empty()) return {};
  TRYV(check_deadline(deadline));
  return fail(content_problems_error(policy, problems).with_context(display_name));
}

Result<std::vector<lint::Problem>> enforce_content_policy(const ContentPolicy& policy, ConfigFormat format,
                                                          std::string_view content, const Deadline& deadline) {
  std::vector<lint::Problem> problems = lint_content(policy, format, content, deadline);
  if (lint::compute_verdict(problems) == lint::Verdict::reject) {
    TRYV(check_deadline(deadline));
    return fail(content_problems_error(policy, problems));
  }
  std::erase_if(problems, [](const lint::Problem& problem) { return problem.severity != lint::Severity::warning; });
  return problems;
}

std::string serialize_warnings(const std::vector<lint::Problem>& warnings) {
  boost::json::array stored;
  for (const lint::Problem& warning : warnings) {
    if (stored.size() == kMaxStoredWarnings) break;
    stored.push_back(boost::json::object{{"code", warning.code}, {"line", warning.line}, {"column", warning.column}});
  }
  return stored.empty() ? "" : boost::json::serialize(stored);
}

Result<> validate_warning_codes(const std::vector<std::string>& codes) {
  for (const std::string& code : codes) {
    if (code == kAll && codes.size() == 1) continue;
    if (std::ranges::find(lint::warning_codes(), code) != lint::warning_codes().end()) continue;
    return fail(errors::UnknownWarningCode{.code = code, .codes = lint::warning_codes()});
  }
  return {};
}

}  // namespace cc::service

#include "service/checks/lint_and_schema_policy.h"

#include <algorithm>

#include <boost/json.hpp>
#include <fmt/format.h>
#include <fmt/ranges.h>

#include "lint/warning_codes.h"
#include "model/formats/format.h"
#include "model/keys/config_name_pattern.h"
#include "model/quote.h"
#include "schema/schema.h"

namespace cc::service {
namespace {

constexpr std::string_view kAll = "all";
constexpr std::size_t kMostTold = 100;  // maximum number of problems in a response; editors do not show more
constexpr std::size_t kMostKept = 20;   // maximum number of warnings that are stored with a release
constexpr std::size_t kMostInMessage = 3;

lint::ClientParsers parse_all(const auto& names) {
  lint::ClientParsers all;
  for (const auto& name : names) {
    // The name may come from a newer version.
    if (auto reader = lint::client_parser(name)) all.push_back(*std::move(reader));
  }
  return all;
}

bool is_refused(const ContentPolicy& policy, const lint::Problem& problem) {
  return problem.severity == lint::Severity::warning &&
         std::ranges::any_of(policy.refused,
                             [&](const std::string& one) { return one == kAll || one == problem.code; });
}

void refuse(const ContentPolicy& policy, std::vector<lint::Problem>& problems) {
  for (lint::Problem& problem : problems) {
    if (!is_refused(policy, problem)) continue;
    problem.severity = lint::Severity::error;
    problem.message += fmt::format(" ({} refuses this: {})", policy.key.environment, problem.code);
  }
}

// Keeps the first problems. Errors have priority, because they decide whether the content can be published.
void limit_problems(std::vector<lint::Problem>& problems) {
  const auto is_error = [](const lint::Problem& each) { return each.severity == lint::Severity::error; };
  const auto errors = static_cast<std::size_t>(std::ranges::count_if(problems, is_error));
  std::size_t others = kMostTold - std::min(kMostTold, errors);
  std::erase_if(problems, [&](const lint::Problem& each) {
    if (is_error(each)) return false;
    if (others == 0) return true;
    --others;
    return false;
  });
  if (problems.size() > kMostTold) problems.resize(kMostTold);
}

void hide_values(lint::Problem& problem) {
  if (problem.code == lint::kSyntax) return;  // its message quotes keys only
  problem = {.severity = problem.severity,
             .code = problem.code,
             .offset = problem.offset,
             .message = "readers refuse this or read it differently",
             .line = problem.line,
             .column = problem.column};
}

// The error for a content. `problems` has at least one error.
Error error_of_problems(const std::vector<lint::Problem>& problems) {
  std::string message;
  std::size_t errors = 0;
  boost::json::array all;
  for (const lint::Problem& problem : problems) {
    if (problem.severity != lint::Severity::error) continue;
    const std::string reason = sentence(problem);
    if (errors++ < kMostInMessage) {
      message +=
          fmt::format("{}line {}, column {}: {}", message.empty() ? "" : "; ", problem.line, problem.column, reason);
    }
    all.push_back(boost::json::object{{"line", problem.line}, {"column", problem.column}, {"reason", reason}});
  }
  boost::json::object details = all.front().get_object();
  if (errors > kMostInMessage) message += fmt::format(" (and {} more)", errors - kMostInMessage);
  if (errors > 1) details["problems"] = std::move(all);
  return {.code = Code::invalid_argument, .message = std::move(message), .details = boost::json::serialize(details)};
}

}  // namespace

ContentPolicy content_policy(const Context& context, const ConfigKey& key, bool secret) {
  const identity::ContentRules& rules = context.directory->content_rules();
  ContentPolicy policy{.key = key, .secret = secret, .readers = {}, .seen = {}, .refused = {}};
  if (const auto readers = rules.readers.find(key.application); readers != rules.readers.end())
    policy.readers = parse_all(readers->second);
  if (policy.readers.empty() && context.instances != nullptr)
    policy.seen = parse_all(context.instances->readers(key.environment, key.application, context.clock.wall()));
  if (const auto refused = rules.refused_warnings.find(key.environment); refused != rules.refused_warnings.end())
    policy.refused = refused->second;
  if (!context.schemas->all.empty()) {
    policy.all_schemas = context.schemas;
    const std::string text = key.to_string();
    for (const state::Schema& schema : context.schemas->all) {
      if (matches_pattern(schema.pattern, text)) policy.schemas.push_back(&schema);
    }
  }
  return policy;
}

std::vector<lint::Problem> schema_problems_in(const ContentPolicy& policy, Format format, std::string_view content) {
  std::vector<lint::Problem> problems;
  for (const state::Schema* each : policy.schemas) {
    const auto schema = schema::Schema::parse(each->content);
    if (!schema) continue;  // only a newer version accepts this schema
    schema::add_problems(problems, schema->check(format, content, !policy.secret));
  }
  if (problems.size() > kMostTold) problems.resize(kMostTold);
  return problems;
}

std::vector<lint::Problem> problems_in(const ContentPolicy& policy, Format format, std::string_view content) {
  // The check goes by the file name, as parsers do. Declaring a document as text does not bypass the check.
  const Format named_format = format_of_name(policy.key.name);
  const bool has_rules = !policy.refused.empty() || !policy.schemas.empty();
  if (format == Format::text && named_format != Format::text && has_rules) {
    std::vector<lint::Problem> problems = problems_in(policy, named_format, content);
    const bool is_document = std::ranges::find(problems, lint::kSyntax, &lint::Problem::code) == problems.end();
    if (is_document && lint::verdict_of(problems) == lint::Verdict::refuse) return problems;
  }
  // Parsers of other formats are ignored.
  const bool named = !lint::parsers_of(format, policy.readers).empty();
  std::vector<lint::Problem> problems = lint::check(format, content, named ? policy.readers : lint::common_parsers());
  const bool any_refused = std::ranges::any_of(problems, [&](const lint::Problem& problem) {
    return problem.severity == lint::Severity::error || is_refused(policy, problem);
  });
  const bool for_seen = !named && !any_refused && !problems.empty() && !lint::parsers_of(format, policy.seen).empty();
  if (for_seen) problems = lint::check(format, content, policy.seen);
  if (policy.secret) std::ranges::for_each(problems, hide_values);
  // Which warnings are refused must not depend on the clients that this node has seen. These parsers can have warnings
  // that the common ones do not have.
  if (!for_seen) refuse(policy, problems);
  limit_problems(problems);
  if (policy.schemas.empty() || std::ranges::find(problems, lint::kSyntax, &lint::Problem::code) != problems.end())
    return problems;
  // Schema errors are added last, so that they are not lost in a long list of warnings.
  schema::add_problems(problems, schema_problems_in(policy, format, content));
  return problems;
}

Result<> check_schemas(const ContentPolicy& policy, Format format, std::string_view content, std::string_view name) {
  const std::vector<lint::Problem> problems = schema_problems_in(policy, format, content);
  return problems.empty() ? Result<>() : fail(error_of_problems(problems).with_context(name));
}

Result<std::vector<lint::Problem>> warnings_in(const ContentPolicy& policy, Format format, std::string_view content) {
  std::vector<lint::Problem> problems = problems_in(policy, format, content);
  if (lint::verdict_of(problems) == lint::Verdict::refuse) return fail(error_of_problems(problems));
  std::erase_if(problems, [](const lint::Problem& problem) { return problem.severity != lint::Severity::warning; });
  return problems;
}

std::string warnings_text(const std::vector<lint::Problem>& warnings) {
  boost::json::array kept;
  for (const lint::Problem& warning : warnings) {
    if (kept.size() == kMostKept) break;
    kept.push_back(boost::json::object{{"code", warning.code}, {"line", warning.line}, {"column", warning.column}});
  }
  return kept.empty() ? "" : boost::json::serialize(kept);
}

Result<> check_refused_warnings(const std::vector<std::string>& codes) {
  for (const std::string& code : codes) {
    if (code == kAll && codes.size() == 1) continue;
    if (std::ranges::find(lint::warning_codes(), code) != lint::warning_codes().end()) continue;
    return fail(Code::invalid_argument, fmt::format("{} is not the code of a warning: give all, or some of {}",
                                                    quote(code), fmt::join(lint::warning_codes(), ", ")));
  }
  return {};
}

}  // namespace cc::service

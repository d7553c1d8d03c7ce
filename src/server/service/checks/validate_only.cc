#include "server/service/checks/validate_only.h"

#include <algorithm>
#include <utility>

#include <boost/json.hpp>

#include "base/error_json.h"
#include "documents/formats/errors.h"
#include "server/service/authorization.h"
#include "server/service/checks/content_check.h"
#include "server/service/checks/errors.h"
#include "server/service/on_worker.h"

namespace cc::service {
namespace {

Problem problem_of(Error error, bool is_error = true) {
  const boost::json::object details = details_of(error);
  Problem problem{.is_error = is_error, .error = std::move(error), .reason = {}};
  if (details.contains("reason")) {
    problem.line = details.at("line").to_number<std::size_t>();
    problem.column = details.at("column").to_number<std::size_t>();
    problem.reason = std::string(details.at("reason").as_string());
  } else {
    problem.reason = problem.error.message;
  }
  return problem;
}

std::vector<Problem> all_problems(const ContentPolicy& policy, Format format, std::string_view content,
                                  const Deadline& until) {
  std::vector<Problem> problems;
  for (lint::Problem& found : problems_in(policy, format, content, until)) {
    std::string reason = lint::sentence(found);
    const ErrorValue problem = lint::description(found);
    Error error = errors::SyntaxError{.line = found.line, .column = found.column, .problem = problem};
    if (found.code != lint::kSyntax)
      error = errors::ContentRefused{.line = found.line, .column = found.column, .problem = problem};
    problems.push_back({.is_error = found.severity == lint::Severity::error,
                        .line = found.line,
                        .column = found.column,
                        .error = std::move(error).with_context(policy.key.name),
                        .reason = std::move(reason),
                        .found = std::move(found)});
  }
  return problems;
}

// If the config exists, its environment exists, too.
Task<Result<bool>> has_place(Context& context, const Call& call, const ConfigKey& key) {
  if (context.view.look_up(key.to_string()) != nullptr) co_return true;
  CO_TRY(const auto all, co_await query_state(context, call, Work::query,
                                              [](const state::Queries& queries) { return queries.environments(); }));
  co_return std::ranges::find(all, key.environment, &Environment::name) != all.end();
}

}  // namespace

Task<Result<Checked>> check_config(Context& context, const Call& call, ContentToCheck wanted) {
  const ConfigKey& key = wanted.key;
  CO_TRYV(authorise(context, call, Permission::edit_draft, "config.check", key));
  Checked checked{.format = wanted.format.value_or(format_of(context, key)), .problems = {}};
  if (auto size = check_size(context.limits, wanted.content, key.name); !size) {
    checked.problems.push_back(problem_of(std::move(size).error()));
    co_return checked;
  }
  // the caller has written the content, so warnings may quote it
  const ContentPolicy policy = content_policy(context, key, false);
  const auto find = [&](const Deadline& until) -> Result<std::vector<Problem>> {
    std::vector<Problem> problems = all_problems(policy, checked.format, wanted.content, until);
    TRYV(check_in_time(until));
    return problems;
  };
  if (is_slow(policy, wanted.content)) {
    CO_TRY(checked.problems, co_await on_worker(context, call, Work::parse, find));
  } else {
    checked.problems = *find({});
  }
  CO_TRY(const bool has_environment, co_await has_place(context, call, key));
  if (!has_environment) {
    checked.problems.push_back(problem_of(errors::ValidatedEnvironmentNotFound{.name = key.environment}));
  }
  if (auto name = check_new_key(context, key); !name) checked.problems.push_back(problem_of(std::move(name).error()));
  // Only a warning, because empty=true allows publishing.
  if (auto emptied = check_not_emptied(context, key, wanted.content); !emptied)
    checked.problems.push_back(problem_of(std::move(emptied).error(), false));
  co_return checked;
}

}  // namespace cc::service

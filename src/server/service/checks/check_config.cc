#include "server/service/checks/check_config.h"

#include <algorithm>
#include <utility>

#include <boost/json.hpp>

#include "base/error_json.h"
#include "documents/formats/errors.h"
#include "documents/formats/format.h"
#include "documents/search/plaintext_secrets.h"
#include "server/service/authorization.h"
#include "server/service/checks/content_check.h"
#include "server/service/checks/errors.h"
#include "server/service/checks/warning_collector.h"
#include "server/service/run_on_worker.h"
#include "server/service/secrets/secret_visibility.h"

namespace cc::service {
namespace {

contract::ValidationProblem to_check_problem(const Error& error, bool is_error = true) {
  const boost::json::object details = parse_error_details(error);
  const boost::json::value* const reason = details.if_contains("reason");
  return contract::make_problem(is_error, error, reason != nullptr ? std::string(reason->as_string()) : error.message,
                                std::nullopt);
}

contract::ValidationProblem to_check_problem(const ConfigAddress& address, const lint::Problem& found) {
  Error error = errors::SyntaxError{.line = found.line, .column = found.column, .problem = lint::to_error_value(found)};
  return contract::make_problem(found.severity == lint::Severity::error, std::move(error).with_context(address.name),
                                found.message, found);
}

// If the config exists, its environment exists, too.
Task<Result<bool>> environment_exists(ServiceContext& services, const RequestContext& ctx,
                                      const ConfigAddress& address) {
  if (services.view.find_packed(address.to_string()) != nullptr) co_return true;
  CO_TRY(const auto environments,
         co_await query_state(services, ctx, WorkKind::sql_query, &state::Queries::list_environments));
  co_return std::ranges::find(environments, address.environment, &Environment::name) != environments.end();
}

}  // namespace

Task<Result<contract::CheckConfigResponse>> check_config(ServiceContext& services, const RequestContext& ctx,
                                                         contract::CheckConfigRequest request) {
  const ConfigAddress& address = request.address;
  CO_TRYV(authorize(services, ctx, Permission::edit_draft, AuditAction::config_check, address));
  contract::CheckConfigResponse result{.format = request.format.value_or(default_config_format(services, address)),
                                       .problems = {}};
  if (auto size = validate_content_size(services.limits, request.content, address.name); !size) {
    result.problems.push_back(to_check_problem(size.error()));
    co_return result;
  }
  // the caller has written the content, so warnings may quote it
  const ContentPolicy policy = make_content_policy(services, address, false);
  const bool is_encrypted = is_secret(services, address);
  WarningCollector warnings;
  const auto find = [&](const Deadline& deadline) -> Result<std::vector<lint::Problem>> {
    std::vector<lint::Problem> problems = lint_content(policy, result.format, request.content, deadline);
    if (validate_syntax(result.format, request.content)) {
      warnings.add_content(address, {result.format, request.content, is_encrypted});
      if (!is_encrypted)
        result.plaintext_secrets =
            contract::to_plaintext_secrets(find_plaintext_secrets(result.format, request.content));
    }
    TRYV(check_deadline(deadline));
    return problems;
  };
  CO_TRY(const auto problems,
         co_await run_on_worker(services, ctx, select_check_work_kind(policy, request.content), find));
  for (const lint::Problem& problem : problems)
    result.problems.push_back(to_check_problem(address, problem));
  co_await warnings.compare_with_published(services, ctx);
  for (WarningsByAddress effects = warnings.take_warnings();
       const lint::Problem& problem : effects[address.to_string()])
    result.problems.push_back(to_check_problem(address, problem));
  CO_TRY(const bool has_environment, co_await environment_exists(services, ctx, address));
  if (!has_environment) {
    result.problems.push_back(to_check_problem(errors::ValidatedEnvironmentNotFound{.name = address.environment}));
  }
  CO_TRY(const std::optional<Error> undeclared,
         co_await query_state(services, ctx, WorkKind::sql_query, &state::Queries::find_declaration_error,
                              address.environment, address.application));
  if (undeclared) result.problems.push_back(to_check_problem(*undeclared));
  if (auto name = validate_new_address(services, address); !name)
    result.problems.push_back(to_check_problem(name.error()));
  // Only a warning, because empty=true allows publishing.
  if (auto emptied = check_content_not_cleared(services, address, request.content); !emptied)
    result.problems.push_back(to_check_problem(emptied.error(), false));
  co_return result;
}

}  // namespace cc::service

#include "cli/access/executor.h"

#include <cstddef>
#include <string>
#include <utility>

#include "api_client/call.h"
#include "base/text/replace_all.h"
#include "cli/access/errors.h"
#include "cli/access/sections.h"
#include "contract/configs/mappings.h"
#include "contract/schemas/schemas.h"

namespace cc::access_files {
namespace {

Result<> add_warnings(const PlannedChange& change, const http::ClientResponse& response,
                      std::vector<MessageArg>& warnings) {
  if (change.key.kind == Kind::schema) {
    TRY(const auto saved, api_client::parse_response(contract::kPutSchema, response));
    for (const contract::LintWarning& warning : saved.warnings) {
      const auto known = warning.localized_message.value_or(contract::WireLocalizedMessage{});
      warnings.emplace_back(error_from_fields(Code::invalid_argument, known.reason, known.values, warning.message)
                                .with_context(to_string(change.key)));
    }
    if (saved.configs.empty()) return {};
    warnings.emplace_back(errors::AccessSchemaViolated{
        .count = saved.violating_count, .pattern = saved.pattern, .address = saved.configs.front().address});
  } else if (change.key.kind == Kind::mapping) {
    // The response to a change has all members of that to a deletion.
    TRY(const auto mapped, api_client::parse_response(contract::kDeleteNameMapping, response));
    for (const contract::NameMappingImpact& loss : mapped.preview.impacts) {
      warnings.emplace_back(errors::AccessMappingRedirects{
          .record = to_string(change.key), .count = loss.instance_count, .address = loss.address});
    }
  }
  return {};
}

}  // namespace

void Executor::report(std::size_t index, Error error, Problems& problems) const {
  const PlannedChange& change = plan_.changes[index];
  for (const std::string& secret : encoded_[index].secrets) {
    if (!secret.empty() && error.message.contains(secret))
      error = Error(error.code, replace_all(error.message, secret, "***"));
  }
  error = std::move(error).with_context(to_string(change.key));
  if (change.action == Action::remove) return problems.add(std::move(error));
  problems.add(change.record, error);
}

Result<> Executor::prepare(const Path& secrets_directory, const JsonFormatter& format_json, bool is_preview) {
  Problems problems(plan_.directory);
  for (const PlannedChange& change : plan_.changes) {
    const Result<EncodedChange> encoded = encode_change(change, secrets_directory, format_json);
    encoded_.push_back(encoded.value_or(EncodedChange{}));
    if (encoded) continue;
    const Error& error = encoded.error();
    if (!is_preview || !(error.is<errors::AccessVariableMissing>() || error.is<errors::AccessSecretFileMissing>()))
      report(encoded_.size() - 1, error, problems);
  }
  return problems.to_result();
}

Result<std::vector<MessageArg>> Executor::rehearse() const {
  Problems problems(plan_.directory);
  std::vector<MessageArg> warnings;
  for (std::size_t i = 0; i < encoded_.size(); ++i) {
    const PlannedChange& change = plan_.changes[i];
    // Most removals become possible only through those before them.
    if (change.action == Action::remove && change.key.kind != Kind::mapping) continue;
    for (http::ClientRequest request : encoded_[i].requests) {
      request.target += "?dry_run=true";
      const Result<http::ClientResponse> response = transport_(std::move(request));
      if (response) {
        TRYV(add_warnings(change, *response, warnings));
        continue;
      }
      const Code code = response.error().code;
      if (code == Code::unavailable || code == Code::timeout || code == Code::unauthenticated)
        return fail(response.error());
      // The server checks the values before it misses a team or an environment, which the plan creates first.
      if (code != Code::not_found) report(i, response.error(), problems);
    }
  }
  TRYV(problems.to_result());
  return warnings;
}

Result<> Executor::execute(const std::function<void()>& on_progress) const {
  Problems problems(plan_.directory);
  std::size_t done = 0;
  for (std::size_t i = 0; i < encoded_.size(); ++i) {
    const bool is_removal = plan_.changes[i].action == Action::remove;
    Result<> result;
    for (const http::ClientRequest& request : encoded_[i].requests) {
      const Result<http::ClientResponse> response = transport_(request);
      // A removal can take others with it, as that of a member does with the roles that the team gave.
      if (!response && !(is_removal && response.error().code == Code::not_found)) result = fail(response.error());
    }
    on_progress();
    if (result) {
      ++done;
      continue;
    }
    report(i, result.error(), problems);
    if (!is_removal || plan_.changes[i].key.kind > Kind::environment || result.error().code != Code::conflict) break;
  }
  if (problems.count() == 0) return {};
  return fail(
      problems.to_result().error().with_advice(errors::AccessApplyInterrupted{.done = done, .count = encoded_.size()}));
}

}  // namespace cc::access_files

#include "server/service/promotion/promotion_selection.h"

#include <algorithm>
#include <span>
#include <utility>

#include <boost/json.hpp>

#include "base/text/text.h"
#include "server/service/configs/compare.h"
#include "server/service/configs/errors.h"
#include "server/service/secrets/secret_visibility.h"

namespace cc::service {
namespace {

// "a or b or c". Split in halves, so that many names do not nest deeply.
MessageArg format_alternatives(std::span<const std::string> names) {
  if (names.size() == 1) return names.front();
  const std::size_t half = names.size() / 2;
  return errors::EitherConfigName{.first = format_alternatives(names.first(half)),
                                  .second = format_alternatives(names.subspan(half))};
}

constexpr std::size_t kPromotionPageSize = 1000;

std::vector<view::PackedReleasePtr> list_selected(const ServiceContext& services, const PromotionScope& scope,
                                                  const std::string& prefix, const std::vector<std::string>& names) {
  std::vector<view::PackedReleasePtr> found = services.view.list_by_prefix(prefix, "", SIZE_MAX);
  std::erase_if(found, [&](const view::PackedReleasePtr& release) {
    return (!scope.partial_address.name.empty() && release->address() != prefix) ||
           (!names.empty() && std::ranges::find(names, split_config_address(release->address()).name) == names.end());
  });
  return found;
}

}  // namespace

Result<PromotionScope> parse_promotion_scope(const std::string& scope) {
  TRYV(validate_scope_path(scope));
  const std::string prefix = scope_prefix(scope);
  return PromotionScope{.partial_address = ConfigAddress::from_parts(split_config_address(prefix)), .prefix = prefix};
}

std::string replace_environment(const std::string& environment, std::string_view address) {
  return environment + std::string(address.substr(address.find('/')));
}

Result<PromotionTargetState> load_target_state(const state::Queries& queries, const PromotionScope& source_scope,
                                               const std::string& target_environment) {
  TRY(const auto environments, queries.list_environments());
  for (const std::string& name : {source_scope.partial_address.environment, target_environment}) {
    if (std::ranges::find(environments, name, &Environment::name) == environments.end())
      return fail(errors::UnknownEnvironment{.name = name});
  }
  if (!source_scope.partial_address.application.empty())
    TRYV(queries.get_application(source_scope.partial_address.application));
  PromotionTargetState result;
  TRY(result.environment_key_patterns, queries.list_environment_key_patterns());
  const state::ConfigFilter filter{.environment = target_environment,
                                   .application = source_scope.partial_address.application,
                                   .cluster = source_scope.partial_address.cluster};
  PageRequest page{.limit = kPromotionPageSize, .cursor = {}};
  do {
    TRY(auto found, queries.list_drafts(filter, page, {}));
    for (Draft& draft : found.items)
      result.drafts.emplace(draft.address, std::move(draft));
    page.cursor = std::move(found.next_cursor);
  } while (!page.cursor.empty());
  return result;
}

Result<std::map<std::string, PromotionJob>> select_promotion_jobs(const ServiceContext& services,
                                                                  const RequestContext& ctx,
                                                                  const PromotionScope& source_scope,
                                                                  const PromotionRequest& request) {
  std::map<std::string, PromotionJob> jobs;
  std::uint64_t size = 0;
  const auto find_or_add_job = [&](const view::PackedReleasePtr& release) -> PromotionJob& {
    size += release->content_size();
    const std::string address = replace_environment(request.to, release->address());
    PromotionJob& job = jobs[address];
    job.target_address = ConfigAddress::from_parts(split_config_address(address));
    job.source_address = job.target_address;
    job.source_address.environment = source_scope.partial_address.environment;
    return job;
  };
  for (const view::PackedReleasePtr& release :
       list_selected(services, source_scope, source_scope.prefix, request.configs))
    find_or_add_job(release).source = release;
  const bool has_sources = !jobs.empty();
  for (const view::PackedReleasePtr& release :
       list_selected(services, source_scope, replace_environment(request.to, source_scope.prefix), request.configs)) {
    PromotionJob& job = find_or_add_job(release);
    job.target = release;
  }
  if (!has_sources) {
    if (request.configs.empty()) return fail(errors::PromotionSourceEmpty{.scope = source_scope.prefix});
    return fail(
        errors::PromotionConfigsNotFound{.scope = source_scope.prefix, .names = format_alternatives(request.configs)});
  }
  if (size > services.limits.max_transfer_bytes) {
    return fail(errors::PromotionTooLarge{.size = format_byte_size(size),
                                          .limit = format_byte_size(services.limits.max_transfer_bytes)},
                boost::json::serialize(
                    boost::json::object{{"size_bytes", size}, {"limit_bytes", services.limits.max_transfer_bytes}}));
  }
  for (auto& [address, job] : jobs) {
    job.can_reveal_source = can_reveal_secret(*ctx.caller, job.source_address);
    job.can_reveal_target = can_reveal_secret(*ctx.caller, job.target_address);
    job.is_target_secret = is_secret(services, job.target_address);
  }
  return jobs;
}

}  // namespace cc::service

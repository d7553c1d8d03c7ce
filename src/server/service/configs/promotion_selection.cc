#include "server/service/configs/promotion_selection.h"

#include <algorithm>
#include <span>
#include <utility>

#include <boost/json.hpp>

#include "base/text/text.h"
#include "server/service/configs/errors.h"
#include "server/service/secrets/secret_visibility.h"

namespace cc::service {
namespace {

// "a or b or c". Split in halves, so that many names do not nest deeply.
ErrorValue either_of(std::span<const std::string> names) {
  if (names.size() == 1) return names.front();
  const std::size_t half = names.size() / 2;
  return errors::EitherConfigName{.first = either_of(names.first(half)), .second = either_of(names.subspan(half))};
}

constexpr std::size_t kPageOfPromotion = 1000;

std::vector<view::PackedPtr> selected_below(const Context& context, const PlaceToPromote& place,
                                            const std::string& prefix, const std::vector<std::string>& names) {
  std::vector<view::PackedPtr> found = published_below(context, prefix);
  std::erase_if(found, [&](const view::PackedPtr& each) {
    return (!place.parts.name.empty() && each->key() != prefix) ||
           (!names.empty() && std::ranges::find(names, parts_of(each->key()).name) == names.end());
  });
  return found;
}

}  // namespace

std::vector<view::PackedPtr> published_below(const Context& context, const std::string& prefix) {
  std::vector<view::PackedPtr> found;
  for (;;) {
    const auto page = context.view.list(prefix, found.empty() ? "" : found.back()->key(), kPageOfPromotion);
    if (page.empty()) return found;
    found.insert(found.end(), page.begin(), page.end());
  }
}

Result<PlaceToPromote> parse_promoted(const std::string& place, const Limits& limits) {
  PlaceToPromote parsed;
  const std::vector<std::string_view> parts = split(place, '/');
  if (parts.size() >= 4) {
    TRY(parsed.parts, ConfigKey::parse(place));
    parsed.prefix = place;
    return parsed;
  }
  parsed.parts.environment = place.substr(0, place.find('/'));
  TRYV(check_name(parsed.parts.environment, "environment", limits.name));
  if (parts.size() >= 2) {
    parsed.parts.application = parts[1];
    TRYV(check_name(parts[1], "application", limits.name));
  }
  if (parts.size() == 3) {
    parsed.parts.cluster = parts[2];
    TRYV(check_name(parts[2], "cluster", limits.name));
  }
  parsed.prefix = place + "/";
  return parsed;
}

std::string key_in_environment(const std::string& environment, std::string_view key) {
  return environment + std::string(key.substr(key.find('/')));
}

Result<KnownOfTarget> look_up_target(const state::Queries& queries, const PlaceToPromote& from, const std::string& to) {
  TRY(const auto environments, queries.environments());
  for (const std::string& name : {from.parts.environment, to}) {
    if (std::ranges::find(environments, name, &Environment::name) == environments.end())
      return fail(errors::UnknownEnvironment{.name = name});
  }
  if (!from.parts.application.empty()) TRYV(queries.application(from.parts.application));
  KnownOfTarget known;
  TRY(known.keys, queries.environment_keys());
  const state::ConfigFilter filter{.environment = to,
                                   .application = from.parts.application,
                                   .cluster = from.parts.cluster,
                                   .prefix = {},
                                   .text = {}};
  PageRequest page{.limit = kPageOfPromotion, .cursor = {}};
  do {
    TRY(auto found, queries.drafts(filter, page, {}));
    for (Draft& draft : found.items)
      known.drafts.emplace(draft.key, std::move(draft));
    page.cursor = std::move(found.next);
  } while (!page.cursor.empty());
  return known;
}

Result<std::map<std::string, PromotionJob>> jobs_for(const Context& context, const Call& call,
                                                     const PlaceToPromote& from, const PromotionRequest& request) {
  std::map<std::string, PromotionJob> jobs;
  std::uint64_t size = 0;
  const auto job_of = [&](const view::PackedPtr& release) -> PromotionJob& {
    size += release->content_size();
    const std::string key = key_in_environment(request.to, release->key());
    PromotionJob& job = jobs[key];
    job.key = ConfigKey::of(parts_of(key));
    job.from = job.key;
    job.from.environment = from.parts.environment;
    return job;
  };
  for (const view::PackedPtr& each : selected_below(context, from, from.prefix, request.configs))
    job_of(each).source = each;
  const bool has_sources = !jobs.empty();
  for (const view::PackedPtr& each :
       selected_below(context, from, key_in_environment(request.to, from.prefix), request.configs)) {
    PromotionJob& job = job_of(each);
    job.target = each;
  }
  if (!has_sources) {
    if (request.configs.empty()) return fail(errors::PromotionSourceEmpty{.place = from.prefix});
    return fail(errors::PromotionConfigsNotFound{.place = from.prefix, .names = either_of(request.configs)});
  }
  if (size > context.limits.transfer) {
    return fail(
        errors::PromotionTooLarge{.size = format_size(size), .limit = format_size(context.limits.transfer)},
        boost::json::serialize(boost::json::object{{"size_bytes", size}, {"limit_bytes", context.limits.transfer}}));
  }
  for (auto& [key, job] : jobs) {
    job.reveals_source = may_reveal(*call.caller, job.from);
    job.reveals_target = may_reveal(*call.caller, job.key);
    job.policy = content_policy(context, job.key, is_secret(context, job.key));
  }
  return jobs;
}

}  // namespace cc::service

#include "server/service/configs/promotion_planner.h"

#include <algorithm>
#include <span>
#include <utility>

#include <fmt/format.h>

#include "documents/diff/diff.h"
#include "documents/formats/format.h"
#include "documents/keys/flat_keys.h"
#include "documents/keys/value_kind.h"
#include "server/service/checks/content_check.h"
#include "server/service/configs/errors.h"
#include "server/service/secrets/secret_visibility.h"
#include "store/sealing/sealed_values_in_text.h"

namespace cc::service {
namespace {

// Also true for the items of a missing list, because their place contains the value of the source.
bool is_missing(const std::set<std::string_view>& missing, std::string_view key) {
  return missing.contains(key) ||
         std::ranges::any_of(list_indexes(key), [&](std::size_t at) { return missing.contains(key.substr(0, at)); });
}

// "host" for "[[shop/]default/]redis.yaml:host", if this is that config. Other texts are returned as they
// are.
std::string key_within(const ConfigKey& config, const std::string& text) {
  for (const std::string& prefix : {config.name + ":", config.cluster + "/" + config.name + ":",
                                    config.application + "/" + config.cluster + "/" + config.name + ":"})
    if (text.starts_with(prefix)) return text.substr(prefix.size());
  return text;
}

PropertyPatterns patterns_within(const ConfigKey& config, std::vector<std::string> patterns) {
  for (std::string& each : patterns)
    each = key_within(config, each);
  return PropertyPatterns(patterns);
}

// The output of a promotion often goes to the log of a pipeline.
std::optional<std::string> without_secret(const PromotedConfig& config, std::string_view key,
                                          const std::optional<std::string>& value) {
  if (!value || (!config.secret && kind_of_value(key, *value) != ValueKind::secret)) return value;
  return std::string(kMask);
}

std::vector<contract::PromotedKey> without_secrets(const PromotedConfig& config, const std::vector<ChangedKey>& keys) {
  std::vector<contract::PromotedKey> shown;
  shown.reserve(keys.size());
  for (const ChangedKey& each : keys)
    shown.push_back(
        {each.key, without_secret(config, each.key, each.before), without_secret(config, each.key, each.after)});
  return shown;
}

}  // namespace

Result<> read_own_draft(const state::Queries& queries, const sealing::Keyring* keyring, PromotionJob& job) {
  auto own = queries.draft(job.key);
  if (!own && own.error().code == Code::not_found) {  // the draft was discarded in the meantime
    job.draft.reset();
    job.is_own_draft = false;
    return {};
  }
  TRYV(own);
  TRY(job.draft, sealing::open_draft(keyring, *std::move(own)));
  return {};
}

Result<> PromotionPlanner::plan(const PromotionJob& job, Promotion& promotion) {
  if (until_.passed()) {
    return fail(errors::PromotionTimeout{});
  }
  PromotedConfig config{.from = job.from, .key = job.key, .secret = job.is_secret_in_target()};
  if (job.draft) config.draft = contract::DraftInTarget{job.draft->author, job.draft->revision, job.draft->time};
  const ReleasePtr target = job.target ? job.target->unpack() : nullptr;
  if (target) config.version = target->version;
  if (!job.source) {
    config.result = Promoted::target_only;
    promotion.configs.push_back(std::move(config));
    return {};
  }
  const ReleasePtr source = job.source->unpack();
  config.from_version = source->version;
  config.secret = config.secret || source->secret;
  if (!chosen_.empty() && !has_flat_keys(source->format)) return {};
  // With access to the values of the source only, the caller could compare guesses with the values of the target.
  const bool hides_values =
      keyring_ != nullptr && !(job.reveals_source && job.reveals_target) && sealing::has_sealed_values(source->content);
  if ((source->secret && !job.reveals_source) || (job.is_secret_in_target() && !job.reveals_target) ||
      (hides_values && !has_flat_keys(source->format))) {
    config.result = Promoted::hidden;
    promotion.configs.push_back(std::move(config));
    has_hidden_ = true;
    return {};
  }
  // Only now: whether a hidden config has a selected key must not change the response.
  if (!chosen_.empty() && !has_chosen(*source, target)) return {};
  auto planned = plan_text(job, *source, target, hides_values, config, promotion);
  if (!planned) return fail(std::move(planned).error().with_context(job.key.to_string()));
  if (*planned) compare_with_target(target, **planned, config);
  if (config.result != Promoted::unchanged && config.missing.empty())
    promotion.contents.push_back(**std::move(planned));
  promotion.configs.push_back(std::move(config));
  return {};
}

Result<> PromotionPlanner::check_all_found() const {
  for (std::size_t i = 0; i < request_.keys.size(); ++i) {
    if (found_.contains(i) || request_.keys[i].starts_with('!')) continue;
    const std::string& key = request_.keys[i];
    if (has_hidden_) {
      return fail(errors::PromotionKeyNotVisible{.key = key});
    }
    if (key.contains('*')) return fail(errors::PromotionKeyNotFound{.key = key});
    return fail(errors::PromotionKeyIsPrefix{.key = key, .pattern = key + ".*"});
  }
  for (const std::string& key : request_.keep) {
    if (!kept_.contains(key) && !key.starts_with('!')) return fail(errors::PromotionKeyNotFound{.key = key});
  }
  for (const auto& [key, unused] : request_.values) {
    if (!given_.contains(key)) return fail(errors::PromotionValueUnused{.key = key});
  }
  return {};
}

bool PromotionPlanner::has_chosen(const Release& source, const ReleasePtr& target) {
  bool any = false;
  for (const Release* release : {&source, target.get()}) {
    if (release == nullptr || !has_flat_keys(release->format)) continue;
    const auto documents = flatten(release->format, release->content);
    if (!documents) continue;
    for (const FlatDocument& document : *documents) {
      for (const FlatKey& one : document.keys) {
        if (!chosen_.select(one.key)) continue;
        any = true;
        for (std::size_t i = 0; i < request_.keys.size(); ++i)
          if (!found_.contains(i) && PropertyPatterns(std::span(&request_.keys[i], 1)).select(one.key))
            found_.insert(i);
      }
    }
  }
  return any;
}

Result<PromotionPlanner::TargetText> PromotionPlanner::text_of_target(const PromotionJob& job,
                                                                      const ReleasePtr& target) const {
  TargetText text;
  if (target) text = {.content = target->content, .format = target->format, .base = target->version};
  if (!job.draft || !job.is_own_draft) return text;
  if (auto valid = check_format(job.draft->format, job.draft->content); !valid) {
    if (request_.force) return text;
    return fail(errors::PromotionOwnDraftInvalid{.key = job.key.to_string()});
  }
  // Selected keys are added to those that the draft already contains. A whole config replaces the draft, so values that
  // belong to the environment come from the published release. Only a new config has none but those of the draft.
  if (chosen_.empty() && target) return text;
  // If the draft is older than the published release, it lacks a change of another user. With selected keys, the user
  // compares the two before publishing.
  const bool is_outdated = job.draft->base_version != text.base;
  if (is_outdated && (chosen_.empty() || request_.force)) return text;
  return TargetText{.content = job.draft->content, .format = job.draft->format, .base = job.draft->base_version};
}

PromotionRules PromotionPlanner::rules_for(const PromotionJob& job, bool is_secret, bool hides_values) const {
  PromotionRules rules{.specific = stays_,
                       .is_secret = is_secret,
                       .keep = patterns_within(job.key, request_.keep),
                       .take = patterns_within(job.key, request_.take),
                       .chosen = chosen_,
                       .values = request_.values,
                       .from = job.from.environment,
                       .to = job.key.environment};
  if (hides_values) rules.is_locked = sealing::has_sealed_values;
  for (const auto& [name, value] : request_.values)
    if (std::string key = key_within(job.key, name); key != name) rules.values.insert_or_assign(std::move(key), value);
  rules.write_value = [this, &job](std::string_view old, std::string value) {
    return keyring_ != nullptr && sealing::has_sealed_values(old) ? sealing::seal_value(*keyring_, job.key, value)
                                                                  : value;
  };
  return rules;
}

void PromotionPlanner::note_used(const ConfigKey& key, const PromotedText& promoted) {
  for (const auto& [name, unused] : request_.values)
    if (promoted.given.contains(key_within(key, name))) given_.insert(name);
  for (const std::string& each : request_.keep) {
    if (kept_.contains(each)) continue;
    const PropertyPatterns pattern = patterns_within(key, {each});
    if (std::ranges::any_of(promoted.named, [&](const std::string& named) { return pattern.select(named); }))
      kept_.insert(each);
  }
}

Result<std::optional<PlannedContent>> PromotionPlanner::plan_text(const PromotionJob& job, const Release& source,
                                                                  const ReleasePtr& target, bool hides_values,
                                                                  PromotedConfig& config, Promotion& promotion) {
  TRY(TargetText there, text_of_target(job, target));
  std::string content = source.content;
  if (keyring_ != nullptr && !hides_values && sealing::has_sealed_values(content))
    content = sealing::move_values(*keyring_, job.from, content, job.key, there.content.value_or(""));
  const PromotionRules rules = rules_for(job, config.secret, hides_values);
  if (there.content && there.format != source.format) TRYV(check_other_format(source, there, rules));
  const bool same_format = there.content && there.format == source.format;
  TRY(PromotedText promoted,
      promote_text(source.format, job.key.name, content,
                   same_format ? std::optional<std::string_view>(*there.content) : std::nullopt, rules, until_));
  note_used(job.key, promoted);
  if (promoted.is_left_out) return std::nullopt;
  for (std::size_t i = 0; i < promoted.missing.size(); ++i) {
    const std::string& key = promoted.missing[i];
    promotion.missing.push_back({job.key.to_string(), key, *without_secret(config, key, promoted.missing_values[i])});
  }
  config.keys = without_secrets(config, promoted.replaced);
  config.kept_values = without_secrets(config, promoted.kept_values);
  config.kept = std::move(promoted.kept);
  config.missing = std::move(promoted.missing);
  TRYV(check_size(limits_, promoted.content, job.key.name));
  if (config.missing.empty()) {
    if (!has_flat_keys(source.format)) TRYV(check_format(source.format, promoted.content));
    if (keyring_ != nullptr && sealing::has_sealed_values(promoted.content))
      TRYV(sealing::check_values(*keyring_, job.key, source.format, promoted.content));
    ContentPolicy policy = job.policy;
    policy.secret = config.secret;
    auto warnings = warnings_in(policy, source.format, promoted.content, until_);
    if (warnings) {
      config.warnings = contract::warnings_of(*warnings);
    } else {
      TRYV(check_in_time(until_));
      config.problem = contract::Invalid{std::move(warnings).error()};
    }
  }
  return PlannedContent{.key = job.key,
                        .from = job.from,
                        .from_version = source.version,
                        .format = source.format,
                        .content = std::move(promoted.content),
                        .base = there.base,
                        .secret = config.secret,
                        .draft = job.draft ? job.draft->revision : 0};
}

Result<> PromotionPlanner::check_other_format(const Release& source, const TargetText& there,
                                              const PromotionRules& rules) const {
  std::string stays;
  const std::pair<Format, std::string_view> texts[] = {{source.format, source.content}, {there.format, *there.content}};
  for (const auto& [format, content] : texts) {
    const auto documents = has_flat_keys(format) ? flatten(format, content) : Result<FlatDocuments>();
    if (!documents) continue;
    if (!has_flat_keys(format) && stays.empty()) {
      TRY(const PromotedText alone, promote_text(format, source.key.name, content, std::nullopt, rules, until_));
      if (!alone.missing.empty()) stays = alone.missing.front();
    }
    for (const FlatDocument& document : *documents) {
      for (const auto& [key, value, type] : document.keys)
        if (stays.empty() && rules.stays(key, value) && !rules.takes(key, value)) stays = key;
    }
  }
  if (stays.empty() && chosen_.empty()) return {};
  if (stays.empty())
    return fail(errors::PromotionFormatsDiffer{.target = to_string(there.format), .source = to_string(source.format)});
  return fail(errors::PromotionFormatsDifferForKey{
      .target = to_string(there.format), .source = to_string(source.format), .key = stays});
}

void PromotionPlanner::compare_with_target(const ReleasePtr& target, const PlannedContent& planned,
                                           PromotedConfig& config) const {
  if (!target) {
    config.result = Promoted::created;
  } else if (target->content == planned.content && target->format == planned.format &&
             target->secret == planned.secret) {
    config.result = Promoted::unchanged;
    return;
  } else {
    // The lines of a key file are not shown. It has one row already, like a secret text.
    const bool has_lines = !has_flat_keys(planned.format);
    const bool is_key_file = has_lines && (is_credential_file(planned.key.name, planned.content) ||
                                           is_credential_file(planned.key.name, target->content));
    auto keys = is_key_file ? std::nullopt
                            : compare_keys(target->format, target->content, planned.format, planned.content,
                                           planned.secret, until_);
    if (keys) config.keys.clear();
    config.result = keys && !keys->empty() ? Promoted::keys : Promoted::text;
    const std::set<std::string_view> missing(config.missing.begin(), config.missing.end());
    for (ComparedKey& one : std::move(keys).value_or(std::vector<ComparedKey>())) {
      if (is_missing(missing, one.key)) continue;
      for (std::optional<std::string>* value : {&one.left, &one.right}) {
        if (*value && sealing::has_sealed_values(**value)) *value = kMask;
        if (has_lines) *value = without_secret(config, one.key, *value);
      }
      config.keys.push_back({std::move(one.key), std::move(one.left), std::move(one.right)});
    }
  }
  if (!request_.with_diff || planned.secret || !config.missing.empty()) return;
  config.diff = unified_diff(
      target ? std::string_view(target->content) : "", planned.content,
      target ? fmt::format("{} (release {})", target->key_text, target->version) : std::string("(nothing published)"),
      planned.key.to_string());
}

}  // namespace cc::service

#include "server/service/configs/promotion_planner.h"

#include <algorithm>
#include <map>
#include <span>
#include <utility>

#include <fmt/format.h>

#include "documents/diff/diff.h"
#include "documents/formats/format.h"
#include "documents/keys/changed_keys.h"
#include "documents/keys/flat_keys.h"
#include "documents/keys/value_kind.h"
#include "model/errors.h"
#include "server/service/checks/content_check.h"
#include "server/service/configs/errors.h"
#include "server/service/secrets/content_encryption.h"
#include "server/service/secrets/open_secrets.h"
#include "server/service/secrets/secret_visibility.h"
#include "store/sealing/sealed_values_in_text.h"

namespace cc::service {
namespace {

// Whether the key, or a list that contains it, is one of `keys`.
bool is_among(const std::set<std::string>& keys, const std::string& key) {
  const std::string document = key.substr(std::min(key.rfind(" (document "), key.size()));
  return keys.contains(key) || std::ranges::any_of(list_indexes(key), [&](std::size_t at) {
           return keys.contains(key.substr(0, at) + document);
         });
}

std::string without_document(const std::string& key) {
  return key.substr(0, key.rfind(" (document "));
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

// The patterns for each document that one of them names, as "db.url (document 2)" does.
std::map<std::string, PropertyPatterns> patterns_by_document(const ConfigKey& config,
                                                             const std::vector<std::string>& patterns) {
  std::map<std::string, PropertyPatterns> by_document;
  for (const std::string& one : patterns) {
    const std::string suffix = one.substr(without_document(one).size());
    if (suffix.empty() || by_document.contains(suffix)) continue;
    std::vector<std::string> own = patterns;
    for (std::string& each : own)
      if (each.ends_with(suffix)) each = without_document(each);
    by_document.emplace(suffix, patterns_within(config, std::move(own)));
  }
  return by_document;
}

bool is_secret_value(std::string_view key, std::string_view value) {
  return sealing::has_sealed_values(value) || kind_of_value(key, value) == ValueKind::secret;
}

// The rows of changed_keys(), without secrets. A secret text and a key file are one value, as is any text with
// `is_one_value`.
Result<std::vector<contract::PromotedKey>> promoted_rows(const PromotedConfig& config, Format old_format,
                                                         std::string_view before, Format new_format,
                                                         std::string_view after, bool is_one_value,
                                                         const PropertyPatterns& specific, const Deadline& until) {
  std::vector<contract::PromotedKey> rows;
  if (before == after && old_format == new_format) return rows;
  const std::string& name = config.key.name;
  if (!(has_flat_keys(old_format) && has_flat_keys(new_format)) &&
      (is_one_value || config.secret || is_credential_file(name, before) || is_credential_file(name, after))) {
    rows.push_back({name, std::string(kMask), std::string(kMask)});
    return rows;
  }
  const PromotionRules rules{.specific = specific, .from = config.from.environment, .to = config.key.environment};
  auto changed = changed_keys(old_format, before, new_format, after, until, kMask, rules.naming());
  if (!changed) return fail(errors::PromotionTimeout{});
  for (ChangedKey& row : *changed) {
    const bool moved = row.kind == ChangedKey::Kind::moved;
    for (std::optional<std::string>* value : {&row.before, &row.after})
      if (*value && config.secret && !moved) *value = std::string(kMask);
    if (config.secret) row.item_name.clear();
    rows.push_back({.key = row.key, .before = row.before, .after = row.after, .item = row.item_name, .moved = moved});
  }
  return rows;
}

}  // namespace

Result<> read_own_draft(const Call& call, const state::Queries& queries, const sealing::Keyring* keyring,
                        PromotionJob& job) {
  auto own = queries.draft(job.key);
  if (!own && own.error().code == Code::not_found) {  // the draft was discarded in the meantime
    job.draft.reset();
    job.is_own_draft = false;
    return {};
  }
  TRYV(own);
  TRY(job.draft, open_draft(keyring, call, *std::move(own), job.policy.secret));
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
  const bool is_hidden = hides(call_, *source) || (job.is_secret_in_target() && !job.reveals_target);
  // With access to the values of the source only, the caller could compare guesses with the values of the target.
  const bool hides_values = !is_hidden && keyring_ != nullptr && !(job.reveals_source && job.reveals_target) &&
                            sealing::has_sealed_values(open_content(call_, *source));
  if (is_hidden || (hides_values && !has_flat_keys(source->format))) {
    config.result = Promoted::hidden;
    promotion.configs.push_back(std::move(config));
    has_hidden_ = true;
    return {};
  }
  // Only now: whether a hidden config has a selected key must not change the response.
  if (!chosen_.empty() && !has_chosen(*source, target)) return {};
  auto planned = plan_text(job, *source, target, hides_values, config, promotion);
  if (!planned) return fail(std::move(planned).error().with_context(job.key.to_string()));
  if (*planned) TRYV(compare_with_target(target, **planned, config));
  if (config.result != Promoted::unchanged && !source->encrypted_data_key.empty())
    return fail(errors::DataKeyWouldBeLost{.key = source->key_text});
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
    if (kept_.contains(key) || key.starts_with('!')) continue;
    if (!key.ends_with(']')) return fail(errors::PromotionKeyNotFound{.key = key});
    return fail(errors::PromotionCannotKeepItem{.key = key, .list = key.substr(0, key.rfind('['))});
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
    const auto documents = flatten(release->format, open_content(call_, *release));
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
  if (target) text = {.content = open_content(call_, *target), .format = target->format, .base = target->version};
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
                       .to = job.key.environment,
                       .keep_in = patterns_by_document(job.key, request_.keep),
                       .take_in = patterns_by_document(job.key, request_.take)};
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
    const PropertyPatterns pattern = patterns_within(key, {without_document(each)});
    if (std::ranges::any_of(promoted.named, [&](const std::string& named) { return pattern.select(named); }))
      kept_.insert(each);
  }
}

Result<std::optional<PlannedContent>> PromotionPlanner::plan_text(const PromotionJob& job, const Release& source,
                                                                  const ReleasePtr& target, bool hides_values,
                                                                  PromotedConfig& config, Promotion& promotion) {
  TRY(TargetText there, text_of_target(job, target));
  std::string content = open_content(call_, source);
  if (keyring_ != nullptr && !hides_values && sealing::has_sealed_values(content) &&
      try_open(call_, source.key_text, source.version)) {
    // The answer tells whether the values of the target are equal.
    if (target && target->with_values) try_open(call_, target->key_text, target->version);
    content = sealing::move_values(*keyring_, job.from, content, job.key, there.content.value_or(""));
  }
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
    const std::string& value = promoted.missing_values[i];
    const bool is_secret = config.secret || value == kWholeText || is_secret_value(key, value);
    promotion.missing.push_back({job.key.to_string(), key, is_secret ? std::string(kMask) : value});
  }
  if (there.content) {
    const bool is_one_value = promoted.kept == std::vector{job.key.name} || promoted.given.contains(job.key.name);
    TRY(config.kept_values,
        promoted_rows(config, source.format, promoted.content, source.format, content, is_one_value, stays_, until_));
    std::erase_if(config.kept_values, [&](const contract::PromotedKey& row) {
      return is_among(promoted.given, row.key) || (!chosen_.empty() && !chosen_.select(without_document(row.key)));
    });
  }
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
  const std::pair<Format, std::string_view> texts[] = {{source.format, open_content(call_, source)},
                                                       {there.format, *there.content}};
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

Result<> PromotionPlanner::compare_with_target(const ReleasePtr& target, const PlannedContent& planned,
                                               PromotedConfig& config) const {
  const std::string_view before = target ? std::string_view(open_content(call_, *target)) : "";
  if (!target) {
    config.result = Promoted::created;
  } else if (before == planned.content && target->format == planned.format && target->secret == planned.secret) {
    config.result = Promoted::unchanged;
    return {};
  } else {
    TRY(config.keys,
        promoted_rows(config, target->format, before, planned.format, planned.content, false, stays_, until_));
    config.result = config.keys.empty() ? Promoted::text : Promoted::keys;
    // In the place of a missing value, the content has that of the source.
    const std::set<std::string> missing(config.missing.begin(), config.missing.end());
    std::erase_if(config.keys, [&](const contract::PromotedKey& row) { return is_among(missing, row.key); });
    // A value that is promoted with the names of the target differs from the source, but is not kept.
    std::set<std::pair<std::string_view, std::string_view>> promoted;
    for (const contract::PromotedKey& row : config.keys)
      if (row.after && *row.after != kMask) promoted.emplace(row.key, *row.after);
    std::erase_if(config.kept_values, [&](const contract::PromotedKey& row) {
      return row.before && promoted.contains({row.key, *row.before});
    });
  }
  if (!request_.with_diff || planned.secret || !config.missing.empty()) return {};
  config.diff = unified_diff(
      before, planned.content,
      target ? fmt::format("{} (release {})", target->key_text, target->version) : std::string("(nothing published)"),
      planned.key.to_string());
  return {};
}

}  // namespace cc::service

#include "server/service/promotion/promotion_planner.h"

#include <algorithm>
#include <map>
#include <span>
#include <utility>

#include <boost/unordered/unordered_flat_set.hpp>
#include <fmt/format.h>

#include "documents/diff/diff.h"
#include "documents/diff/key_diff.h"
#include "documents/diff/merge_contents.h"
#include "documents/keys/flat_keys.h"
#include "documents/keys/value_kind.h"
#include "documents/promote/promote_changes.h"
#include "model/errors.h"
#include "server/service/checks/content_policy.h"
#include "server/service/configs/errors.h"
#include "server/service/secrets/content_encryption.h"
#include "server/service/secrets/secret_access.h"
#include "server/service/secrets/secret_visibility.h"
#include "store/encryption/inline_values.h"

namespace cc::service {
namespace {

// Whether the key, or a list that contains it, is one of `keys`.
template <class Set>
bool contains_key_or_parent(const Set& keys, const std::string& key) {
  if (keys.empty()) return false;
  const std::string document = key.substr(std::min(key.rfind(" (document "), key.size()));
  return keys.contains(key) || std::ranges::any_of(find_list_index_offsets(key), [&](std::size_t offset) {
           return keys.contains(key.substr(0, offset) + document);
         });
}

std::string strip_document_suffix(const std::string& key) {
  return key.substr(0, key.rfind(" (document "));
}

// "host" for "[[shop/]default/]redis.yaml:host", if this is that config. Other texts are returned as they
// are.
std::string strip_config_prefix(const ConfigAddress& config, const std::string& text) {
  for (const std::string& prefix : {config.name + ":", config.cluster + "/" + config.name + ":",
                                    config.application + "/" + config.cluster + "/" + config.name + ":"})
    if (text.starts_with(prefix)) return text.substr(prefix.size());
  return text;
}

KeyPatterns config_patterns(const ConfigAddress& config, std::vector<std::string> patterns) {
  for (std::string& text : patterns)
    text = strip_config_prefix(config, text);
  return KeyPatterns(patterns);
}

// The patterns for each document that one of them names, as "db.url (document 2)" does.
std::map<std::string, KeyPatterns> patterns_by_document(const ConfigAddress& config,
                                                        const std::vector<std::string>& patterns) {
  std::map<std::string, KeyPatterns> by_document;
  for (const std::string& entry : patterns) {
    const std::string suffix = entry.substr(strip_document_suffix(entry).size());
    if (suffix.empty() || by_document.contains(suffix)) continue;
    std::vector<std::string> document_patterns = patterns;
    for (std::string& text : document_patterns)
      if (text.ends_with(suffix)) text = strip_document_suffix(text);
    by_document.emplace(suffix, config_patterns(config, std::move(document_patterns)));
  }
  return by_document;
}

bool is_secret_value(std::string_view key, std::string_view value) {
  return encryption::has_encrypted_values(value) || classify_value(key, value) == ValueKind::secret;
}

// The rows of diff_keys(), without secrets. A secret text and a key file are one value, as is any text with
// `is_one_value`.
Result<std::vector<contract::PromotedKey>> promoted_rows(ParseCache& parsed, const PromotedConfig& config,
                                                         ConfigFormat old_format, std::string_view before,
                                                         ConfigFormat new_format, std::string_view after,
                                                         bool is_one_value, const KeyPatterns& specific,
                                                         const Deadline& deadline) {
  std::vector<contract::PromotedKey> rows;
  if (before == after && old_format == new_format) return rows;
  const std::string& name = config.address.name;
  if (!(can_flatten(old_format) && can_flatten(new_format)) &&
      (is_one_value || config.secret || is_credential_file(name, before) || is_credential_file(name, after))) {
    rows.push_back({name, std::string(kSecretMask), std::string(kSecretMask)});
    return rows;
  }
  const PromotionRules rules{.environment_specific_keys = specific,
                             .source_environment = config.source_address.environment,
                             .target_environment = config.address.environment};
  auto changed = diff_keys(*parsed.get(old_format, before), *parsed.get(new_format, after), deadline, kSecretMask,
                           rules.name_normalizer());
  if (!changed) return fail(errors::PromotionTimeout{});
  for (ChangedKey& row : *changed) {
    const bool moved = row.kind == ChangedKey::Kind::moved;
    for (std::optional<std::string>* value : {&row.before, &row.after})
      if (*value && config.secret && !moved) *value = std::string(kSecretMask);
    if (config.secret) row.item_name.clear();
    rows.push_back({.key = std::move(row.key),
                    .before = std::move(row.before),
                    .after = std::move(row.after),
                    .item_name = std::move(row.item_name),
                    .moved = moved});
  }
  return rows;
}

// Gives each row its reason, and moves the rows in conflict to config.conflicts.
void explain_rows(const TextPromotionResult& promoted, const PromotionRules& rules, PromotedConfig& config) {
  using enum contract::PromotionReason;
  const auto is_named = [](const KeyPatterns& patterns, const auto& by_document, const std::string& key) {
    if (patterns.empty()) return false;  // `by_document` is made from the same ones
    const std::string path = strip_document_suffix(key);
    const auto own = by_document.find(key.substr(path.size()));
    return (own == by_document.end() ? patterns : own->second).matches_key_or_parent_list(path);
  };
  const auto has_source_name = [&](const contract::PromotedKey& row) {
    return row.after && rules.names_source(*row.after);
  };
  const boost::unordered_flat_set<std::string> kept(config.retained_keys.begin(), config.retained_keys.end());
  for (contract::PromotedKey& row : config.keys) {
    const bool is_chosen = contains_key_or_parent(promoted.overridden_keys, row.key) ||
                           is_named(rules.overwrite_keys, rules.overwrite_keys_by_document, row.key);
    row.reason = is_chosen ? chosen : config.base_release ? changed_in_source : differs;
  }
  for (contract::PromotedKey& row : config.retained_values) {
    if (is_named(rules.keep_keys, rules.keep_keys_by_document, row.key) ||
        rules.keep_keys.matches(config.address.name)) {
      row.reason = chosen;
    } else if (contains_key_or_parent(kept, row.key)) {
      row.reason = has_source_name(row) ? names_source : environment_specific;
    } else if (promoted.is_unmerged) {
      row.reason = undecided;
    } else {
      row.reason = config.base_release ? unchanged_in_source : row.after ? differs : only_in_target;
    }
  }
  std::map<std::string, contract::PromotionConflict> conflicts;
  for (const std::string& key : promoted.conflicts) {
    auto reason = rules.is_base_lost ? base_lost : config.base_release ? changed_in_both : differs;
    if (key == config.address.name && !promoted.is_unmerged) reason = names_source;
    conflicts.emplace(key, contract::PromotionConflict{.key = key, .reason = reason});
  }
  // A conflict is about a key, a list or a rule.
  const auto move_to_conflict = [&](const contract::PromotedKey& row) {
    if (conflicts.empty()) return false;
    const std::string path = strip_document_suffix(row.key), document = row.key.substr(path.size());
    std::vector<std::size_t> ends = find_list_index_offsets(path);
    ends.insert(ends.end(), {path.size(), enclosing_targeting_rule_key(path).size()});
    for (const std::size_t end : ends) {
      const auto found = conflicts.find(path.substr(0, end) + document);
      if (found == conflicts.end()) continue;
      if (row.after && classify_value("", *row.after) != ValueKind::ordinary && found->second.reason != names_source)
        found->second.reason = environment_specific;
      if (has_source_name(row)) found->second.reason = names_source;
      found->second.values.emplace_back(row).reason = found->second.reason;
      return true;
    }
    return false;
  };
  std::erase_if(config.keys, move_to_conflict);
  std::erase_if(config.retained_values, move_to_conflict);
  for (auto& [key, conflict] : conflicts)
    config.conflicts.push_back(std::move(conflict));
  if (!config.conflicts.empty() && config.target_release) config.result = PromotionOutcome::keys_changed;
}

}  // namespace

Result<> load_promotion_bases(const HistorySource& history, PromotionJob& job) {
  if (!job.source) return {};
  const auto load = [&](const ConfigAddress& address, ReleaseNumber number) -> Result<ReleasePtr> {
    auto loaded = history.load_release(address, number);
    if (!loaded && loaded.error().code != Code::not_found && !loaded.error().is<errors::ImportedReleaseNeedsRole>())
      return fail(std::move(loaded).error());
    return loaded ? loaded->value : nullptr;
  };
  const auto load_all = [&](Result<std::vector<state::PromotionBase>> found,
                            std::vector<PromotionJob::Base>& bases) -> Result<> {
    TRYV(found);
    for (state::PromotionBase& base : *found) {
      TRY(ReleasePtr release, load(job.source_address, base.source_release));
      bases.push_back({std::move(base), std::move(release)});
    }
    return {};
  };
  const state::Queries& queries = history.local_queries();
  const std::string source = job.source_address.to_string(), target = job.target_address.to_string();
  const ReleaseNumber published = job.target ? job.target->unpack()->number : 0;
  if (job.target) TRYV(load_all(queries.list_promotion_bases(source, target, published), job.bases));
  if (!job.is_own_draft) return {};
  if (job.draft->base_release != published && job.draft->base_release != 0) {
    TRY(job.draft_origin, load(job.target_address, job.draft->base_release));
  }
  return load_all(queries.list_draft_promotions(source, target, job.draft->revision), job.draft_bases);
}

Result<> load_caller_draft(const RequestContext& ctx, const state::Queries& queries, const encryption::Keyring* keyring,
                           PromotionJob& job) {
  auto draft = queries.get_draft(job.target_address);
  if (!draft && draft.error().code == Code::not_found) {  // the draft was discarded in the meantime
    job.draft.reset();
    job.is_own_draft = false;
    return {};
  }
  TRYV(draft);
  TRY(job.draft, reveal_draft(keyring, ctx, *std::move(draft), job.is_target_secret));
  return {};
}

Result<> PromotionPlanner::plan(const PromotionJob& job, PromotionResult& result) {
  if (deadline_.is_expired()) {
    return fail(errors::PromotionTimeout{});
  }
  parsed_ = {};
  PromotedConfig config{
      .source_address = job.source_address, .address = job.target_address, .secret = job.is_secret_in_target()};
  if (job.draft)
    config.draft = contract::PromotionTargetDraft{job.draft->author, job.draft->revision, job.draft->saved_at};
  const ReleasePtr target = job.target ? job.target->unpack() : nullptr;
  if (target) config.target_release = target->number;
  if (!job.source) {
    config.result = PromotionOutcome::target_only;
    result.configs.push_back(std::move(config));
    return {};
  }
  const ReleasePtr source = job.source->unpack();
  config.source_release = source->number;
  config.secret = config.secret || source->is_secret;
  if (!selected_keys_.empty() && !can_flatten(source->format)) return {};
  const bool is_hidden = is_hidden_from_caller(ctx_, *source) || (job.is_secret_in_target() && !job.can_reveal_target);
  // With access to the values of the source only, the caller could compare guesses with the values of the target.
  const bool hide_values = !is_hidden && keyring_ != nullptr && !(job.can_reveal_source && job.can_reveal_target) &&
                           encryption::has_encrypted_values(reveal_content(ctx_, *source));
  if (is_hidden || (hide_values && !can_flatten(source->format))) {
    config.result = PromotionOutcome::hidden;
    result.configs.push_back(std::move(config));
    has_hidden_configs_ = true;
    return {};
  }
  // Only now: whether a hidden config has a selected key must not change the response.
  if (!selected_keys_.empty() && !has_selected_key(*source, target)) return {};
  auto planned = plan_text(job, *source, target, hide_values, config, result);
  if (!planned) return fail(std::move(planned).error().with_context(job.target_address.to_string()));
  if (config.result != PromotionOutcome::unchanged && !source->encrypted_data_key.empty())
    return fail(errors::DataKeyWouldBeLost{.key = source->address_text});
  if (config.result != PromotionOutcome::unchanged) {
    if (config.missing.empty() && config.conflicts.empty()) result.planned_writes.push_back(**std::move(planned));
  } else if (*planned && target && !(*planned)->extends_draft &&
             (selected_keys_.empty() || !request_.keep_keys.empty()) &&
             (job.bases.empty() || job.bases.front().source_release != source->number ||
              !job.bases.front().is_recorded)) {
    (*planned)->edit.source = NewContent{};
    result.unchanged.push_back(**std::move(planned));
  }
  result.configs.push_back(std::move(config));
  return {};
}

Result<> PromotionPlanner::check_all_keys_matched() const {
  for (std::size_t i = 0; i < request_.keys.size(); ++i) {
    if (matched_keys_.contains(i) || request_.keys[i].starts_with('!')) continue;
    const std::string& key = request_.keys[i];
    if (has_hidden_configs_) {
      return fail(errors::PromotionKeyNotVisible{.key = key});
    }
    if (key.contains('*')) return fail(errors::PromotionKeyNotFound{.key = key});
    return fail(errors::PromotionKeyIsPrefix{.key = key, .pattern = key + ".*"});
  }
  for (const std::string& key : request_.keep_keys) {
    if (matched_keep_patterns_.contains(key) || key.starts_with('!')) continue;
    if (!key.ends_with(']')) return fail(errors::PromotionKeyNotFound{.key = key});
    return fail(errors::PromotionCannotKeepItem{.key = key, .list = key.substr(0, key.rfind('['))});
  }
  for (const auto& [key, unused] : request_.values) {
    if (!used_values_.contains(key)) return fail(errors::PromotionValueUnused{.key = key});
  }
  return {};
}

bool PromotionPlanner::has_selected_key(const Release& source, const ReleasePtr& target) {
  bool any = false;
  for (const Release* release : {&source, target.get()}) {
    if (release == nullptr || !can_flatten(release->format)) continue;
    const ParsedConfigPtr config = parsed_.get(release->format, reveal_content(ctx_, *release));
    for (const FlatDocument& document : config->documents()) {
      for (const FlatKeyValue& entry : document.keys) {
        if (!selected_keys_.matches_key_or_parent_list(entry.key)) continue;
        any = true;
        for (std::size_t i = 0; i < request_.keys.size(); ++i)
          if (!matched_keys_.contains(i) &&
              KeyPatterns(std::span(&request_.keys[i], 1)).matches_key_or_parent_list(entry.key))
            matched_keys_.insert(i);
      }
    }
  }
  return any;
}

std::optional<std::string> PromotionPlanner::rebase_draft(const PromotionJob& job, const ReleasePtr& target) const {
  const Draft& draft = *job.draft;
  if (draft.base_release == (target ? target->number : 0)) return draft.content;
  if (!target || target->format != draft.format) return std::nullopt;
  const std::string& published = reveal_content(ctx_, *target);
  if (published == draft.content) return published;
  const ReleasePtr& origin = job.draft_origin;
  if (draft.base_release != 0 && (!origin || origin->format != draft.format || is_hidden_from_caller(ctx_, *origin)))
    return std::nullopt;
  if (!parsed_.get(draft.format, published)->validate()) return std::nullopt;
  auto merged = merge_contents(draft.format, origin ? std::string_view(reveal_content(ctx_, *origin)) : "", published,
                               draft.content, ContestedKeys::conflict, deadline_);
  return merged ? std::optional(*std::move(merged)) : std::nullopt;
}

Result<PromotionPlanner::TargetText> PromotionPlanner::load_target_text(const PromotionJob& job,
                                                                        const ReleasePtr& target) const {
  TargetText text{.content = {}, .bases = job.bases};
  if (target) {
    text.content = reveal_content(ctx_, *target);
    text.format = target->format;
    text.base_release = target->number;
  }
  if (!job.draft || !job.is_own_draft) return text;
  const bool is_valid = parsed_.get(job.draft->format, job.draft->content)->validate().has_value();
  std::optional<std::string> draft = is_valid ? rebase_draft(job, target) : std::nullopt;
  TRYV(check_deadline(deadline_));
  if (!draft) {
    if (request_.force) return text;
    if (!is_valid) return fail(errors::PromotionOwnDraftInvalid{.key = job.target_address.to_string()});
    return fail(errors::PromotionOwnDraftOutdated{.key = job.target_address.to_string()});
  }
  text.content = std::move(draft);
  text.format = job.draft->format;
  text.is_draft = true;
  // An outdated draft has just got the promotions that were published since, which may be later than its own.
  const bool has_later = job.draft_origin && !job.bases.empty() && job.bases.front().is_recorded;
  const ReleaseNumber promoted_since = has_later ? job.bases.front().source_release : 0;
  for (const PromotionJob::Base& base : job.draft_bases) {
    if (base.source_release < promoted_since) continue;
    if (base.selected_keys.empty()) text.bases.clear();
    if (base.selected_keys.empty() || !text.bases.empty()) text.bases.push_back(base);
  }
  return text;
}

std::optional<std::string> PromotionPlanner::load_base_text(const PromotionJob& job, const TargetText& target_text,
                                                            const std::string* source_content) const {
  const ConfigFormat format = target_text.format;
  std::optional<std::string> text;
  for (const PromotionJob::Base& base : target_text.bases) {
    if (!base.release || base.release->format != format || is_hidden_from_caller(ctx_, *base.release) ||
        !parsed_.get(format, reveal_content(ctx_, *base.release))->validate())
      return std::nullopt;
    const std::string& content = reveal_content(ctx_, *base.release);
    const std::vector<std::string> all{"*"};
    const PromotionRules rules{.overwrite_keys = KeyPatterns(all), .selected_keys = KeyPatterns(base.selected_keys)};
    if (!text) {
      text = content;
    } else if (auto merged = promote_config_text(parsed_, format, "", content, *text, rules, deadline_)) {
      text = std::move(merged->content);
    }
  }
  if (source_content == nullptr || !encryption::has_encrypted_values(*text)) return text;
  authorize_secret_reveal(ctx_, job.source_address.to_string(), target_text.bases.front().source_release);
  return encryption::reencrypt_values_for_target(*keyring_, job.source_address, *text, job.target_address,
                                                 *source_content);
}

PromotionRules PromotionPlanner::make_rules(const PromotionJob& job, bool is_secret, bool hide_values) const {
  PromotionRules rules{.environment_specific_keys = environment_keys_,
                       .is_secret = is_secret,
                       .keep_keys = config_patterns(job.target_address, request_.keep_keys),
                       .overwrite_keys = config_patterns(job.target_address, request_.overwrite_keys),
                       .selected_keys = selected_keys_,
                       .overrides = request_.values,
                       .source_environment = job.source_address.environment,
                       .target_environment = job.target_address.environment,
                       .keep_keys_by_document = patterns_by_document(job.target_address, request_.keep_keys),
                       .overwrite_keys_by_document = patterns_by_document(job.target_address, request_.overwrite_keys),
                       .takes_conflicts = request_.takes_conflicts};
  std::vector<std::string> named = request_.keys;
  std::erase_if(named, [](const std::string& key) { return key.contains('*') && !key.starts_with('!'); });
  rules.named_keys = KeyPatterns(named);
  if (hide_values) rules.is_value_hidden = encryption::has_encrypted_values;
  for (const auto& [name, value] : request_.values)
    if (std::string key = strip_config_prefix(job.target_address, name); key != name)
      rules.overrides.insert_or_assign(std::move(key), value);
  rules.encode_override = [this, &job](std::string_view old, std::string value) {
    return keyring_ != nullptr && encryption::has_encrypted_values(old)
               ? encryption::encrypt_value(*keyring_, job.target_address, value)
               : value;
  };
  return rules;
}

void PromotionPlanner::mark_rules_used(const ConfigAddress& address, const TextPromotionResult& promoted) {
  for (const auto& [name, unused] : request_.values)
    if (promoted.overridden_keys.contains(strip_config_prefix(address, name))) used_values_.insert(name);
  for (const std::string& text : request_.keep_keys) {
    if (matched_keep_patterns_.contains(text)) continue;
    const KeyPatterns pattern = config_patterns(address, {strip_document_suffix(text)});
    if (std::ranges::any_of(promoted.matched_keep_keys,
                            [&](const std::string& named) { return pattern.matches_key_or_parent_list(named); }))
      matched_keep_patterns_.insert(text);
  }
}

Result<std::optional<PlannedPromotionWrite>> PromotionPlanner::plan_text(const PromotionJob& job, const Release& source,
                                                                         const ReleasePtr& target, bool hide_values,
                                                                         PromotedConfig& config,
                                                                         PromotionResult& promotion) {
  TRY(TargetText target_text, load_target_text(job, target));
  std::string content = reveal_content(ctx_, source);
  const bool reencrypts = keyring_ != nullptr && !hide_values && encryption::has_encrypted_values(content) &&
                          authorize_secret_reveal(ctx_, source.address_text, source.number);
  if (reencrypts) {
    // The response shows whether the target's values are equal, so it reveals them too.
    if (target && target->revealed_copy) authorize_secret_reveal(ctx_, target->address_text, target->number);
    content = encryption::reencrypt_values_for_target(*keyring_, job.source_address, content, job.target_address,
                                                      target_text.content.value_or(""));
  }
  PromotionRules rules = make_rules(job, config.secret, hide_values);
  TextPromotionResult promoted;
  if (target_text.content && target_text.format == source.format) {
    std::optional<std::string> base;
    if (!target_text.bases.empty()) {
      config.base_release = target_text.bases.front().source_release;
      base = load_base_text(job, target_text, reencrypts ? &content : nullptr);
      rules.is_base_lost = !base;
    }
    TRY(promoted, promote_config_changes(parsed_, source.format, job.target_address.name, base, content,
                                         *target_text.content, rules, deadline_));
  } else {
    TRY(promoted, plan_whole_text(source, content, target_text, rules));
  }
  mark_rules_used(job.target_address, promoted);
  if (promoted.is_config_omitted) return std::nullopt;
  // A draft to which the promotion adds nothing is no part of it.
  const bool is_draft_untouched = target && target_text.is_draft && job.draft_bases.empty() &&
                                  promoted.content == target_text.content && promoted.conflicts.empty() &&
                                  promoted.matched_keep_keys.empty() &&
                                  promoted.content != reveal_content(ctx_, *target);
  for (std::size_t i = 0; i < promoted.missing_keys.size(); ++i) {
    const std::string& key = promoted.missing_keys[i];
    const std::string& value = promoted.missing_key_values[i];
    const bool is_secret = config.secret || value == kHiddenValuePlaceholder || is_secret_value(key, value);
    promotion.missing.push_back({job.target_address.to_string(), key, is_secret ? std::string(kSecretMask) : value});
  }
  if (target_text.content) {
    const bool is_one_value = promoted.kept_keys == std::vector{job.target_address.name} ||
                              promoted.overridden_keys.contains(job.target_address.name);
    TRY(config.retained_values, promoted_rows(parsed_, config, source.format, promoted.content, source.format, content,
                                              is_one_value, environment_keys_, deadline_));
    std::erase_if(config.retained_values, [&](const contract::PromotedKey& row) {
      return contains_key_or_parent(promoted.overridden_keys, row.key) ||
             (!selected_keys_.empty() && !selected_keys_.matches_key_or_parent_list(strip_document_suffix(row.key)));
    });
  }
  config.retained_keys = std::move(promoted.kept_keys);
  if (is_draft_untouched) {
    explain_rows(promoted, rules, config);
    return std::nullopt;
  }
  config.missing = std::move(promoted.missing_keys);
  PlannedPromotionWrite planned{
      .edit = {.address = job.target_address,
               .source = NewContent{.text = std::move(promoted.content), .format = source.format, .allow_empty = true},
               .base_release = target_text.base_release,
               .secret = config.secret ? std::optional(true) : std::nullopt},
      .source_address = job.source_address,
      .source_release = source.number,
      .draft_revision = job.draft ? job.draft->revision : 0,
      .extends_draft = target_text.is_draft && !selected_keys_.empty()};
  TRYV(compare_with_target(target, planned, config));
  explain_rows(promoted, rules, config);
  if (target_text.is_draft && !config.keys.empty()) TRYV(mark_rows_of_draft(target_text, planned, config));
  if (!config.conflicts.empty()) config.diff.clear();
  return planned;
}

Result<TextPromotionResult> PromotionPlanner::plan_whole_text(const Release& source, std::string_view content,
                                                              const TargetText& target_text,
                                                              const PromotionRules& rules) const {
  const std::string& name = source.address.name;
  if (target_text.content) {
    if (rules.keep_keys.matches(name))
      return TextPromotionResult{.content = {}, .matched_keep_keys = {name}, .is_config_omitted = true};
    TRYV(check_format_change(source, target_text, rules));
  }
  TRY(TextPromotionResult promoted,
      promote_config_text(parsed_, source.format, name, content, std::nullopt, rules, deadline_));
  if (target_text.content && !rules.takes_conflicts && !rules.overwrite_keys.matches(name)) {
    promoted.conflicts.insert(name);
    promoted.is_unmerged = true;
  }
  return promoted;
}

Result<> PromotionPlanner::mark_rows_of_draft(const TargetText& draft, const PlannedPromotionWrite& planned,
                                              PromotedConfig& config) const {
  TRY(const auto rows, promoted_rows(parsed_, config, draft.format, *draft.content, *planned.content().format,
                                     planned.content().text, false, environment_keys_, deadline_));
  std::set<std::string_view> promoted;
  for (const contract::PromotedKey& row : rows)
    promoted.insert(row.key);
  for (contract::PromotedKey& row : config.keys)
    if (!promoted.contains(row.key)) row.reason = contract::PromotionReason::in_draft;
  return {};
}

Result<> PromotionPlanner::check_format_change(const Release& source, const TargetText& target_text,
                                               const PromotionRules& rules) const {
  std::string retained_key;
  const std::pair<ConfigFormat, std::string_view> texts[] = {{source.format, reveal_content(ctx_, source)},
                                                             {target_text.format, *target_text.content}};
  for (const auto& [format, content] : texts) {
    const ParsedConfigPtr config = parsed_.get(format, content);
    if (!can_flatten(format) && retained_key.empty()) {
      TRY(const TextPromotionResult alone,
          promote_config_text(parsed_, format, source.address.name, content, std::nullopt, rules, deadline_));
      if (!alone.missing_keys.empty()) retained_key = alone.missing_keys.front();
    }
    for (const FlatDocument& document : config->documents()) {
      for (const auto& [key, value, type] : document.keys)
        if (retained_key.empty() && rules.is_environment_specific(key, value) && !rules.is_force_promoted(key, value))
          retained_key = key;
    }
  }
  if (retained_key.empty() && selected_keys_.empty()) return {};
  if (retained_key.empty())
    return fail(
        errors::PromotionFormatsDiffer{.target = to_string(target_text.format), .source = to_string(source.format)});
  return fail(errors::PromotionFormatsDifferForKey{
      .target = to_string(target_text.format), .source = to_string(source.format), .key = retained_key});
}

Result<> PromotionPlanner::compare_with_target(const ReleasePtr& target, const PlannedPromotionWrite& planned,
                                               PromotedConfig& config) const {
  const std::string_view before = target ? std::string_view(reveal_content(ctx_, *target)) : "";
  if (!target) {
    config.result = PromotionOutcome::created;
  } else if (before == planned.content().text && target->format == *planned.content().format &&
             target->is_secret == planned.is_secret()) {
    config.result = PromotionOutcome::unchanged;
    return {};
  } else {
    TRY(config.keys, promoted_rows(parsed_, config, target->format, before, *planned.content().format,
                                   planned.content().text, false, environment_keys_, deadline_));
    config.result = config.keys.empty() ? PromotionOutcome::text_changed : PromotionOutcome::keys_changed;
    // In the place of a missing value, the content has that of the source.
    const std::set<std::string> missing(config.missing.begin(), config.missing.end());
    std::erase_if(config.keys,
                  [&](const contract::PromotedKey& row) { return contains_key_or_parent(missing, row.key); });
  }
  if (!request_.with_diff || planned.is_secret() || !config.missing.empty()) return {};
  config.diff = format_unified_diff(before, planned.content().text,
                                    target ? fmt::format("{} (release {})", target->address_text, target->number)
                                           : std::string("(nothing published)"),
                                    planned.edit.address.to_string());
  return {};
}

}  // namespace cc::service

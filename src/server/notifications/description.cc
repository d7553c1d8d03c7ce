#include "server/notifications/description.h"

#include <algorithm>
#include <optional>
#include <ranges>
#include <utility>

#include "base/text/text.h"
#include "documents/formats/format.h"
#include "model/audit_action.h"
#include "model/change_request.h"
#include "model/sealed.h"
#include "server/notifications/harmless_values.h"

namespace cc::notifications {
namespace {

constexpr std::size_t kMaxKeys = 8, kMaxComparisons = 1000;
constexpr std::size_t kLargestCompared = 256u << 10;  // maximum size in bytes of contents that are compared

void hide_values(ChangedKey& key) {
  if (key.before) key.before = std::string(kHiddenValue);
  if (key.after) key.after = std::string(kHiddenValue);
}

// In a properties file, any line of text is a key: one word has no value, and the padding of Base64 is read as "=".
bool is_bare_line(const std::optional<std::string>& value) {
  return !value || value->empty() || *value == "=";
}

// The value of a row without the marks of its type; see shown_value().
std::string_view without_type(std::string_view value) {
  if (value == "null" || value == "[]" || value == "{}") return {};
  return value.size() > 1 && value.starts_with('"') && value.ends_with('"') ? value.substr(1, value.size() - 2) : value;
}

ChangedKey harmless_part_of(ChangedKey key, bool of_properties) {
  const bool is_text = of_properties && is_bare_line(key.before) && is_bare_line(key.after);
  std::string name = is_text ? std::string(kHiddenValue) : harmless_key(key.key);
  // In XML and text, any word can look like a key.
  if (key.line != 0) name = "line " + std::to_string(key.line);
  const auto may_show = [&](const std::optional<std::string>& value) {
    if (!value) return true;
    if (key.kind == ChangedKey::Kind::moved) return harmless_key(*value) == *value;
    if (key.kind == ChangedKey::Kind::value) return is_harmless(key.key, without_type(*value));
    return std::ranges::all_of(key.parts, [](const FlatKey& part) {
      return harmless_key(part.key) == part.key && is_harmless(part.key, part.value);
    });
  };
  const bool shows_values = key.line != 0 ? key.kind == ChangedKey::Kind::moved  // these are numbers of lines
                                          : name == key.key && may_show(key.before) && may_show(key.after);
  if (!shows_values) hide_values(key);
  key.parts = {};
  key.item_name = {};
  key.key = std::move(name);
  if (key.before) key.before = printable(*key.before);
  if (key.after) key.after = printable(*key.after);
  return key;
}

ChangedKeys compare_keys(const Release& before, Format format, std::string_view content) {
  ChangedKeys keys;
  if (is_sealed(before.content.unguarded()) || is_sealed(content) ||
      parsing_cost(before.format, before.content.unguarded(), kLargestCompared) > kLargestCompared ||
      parsing_cost(format, content, kLargestCompared) > kLargestCompared)
    return keys;
  auto changed = changed_keys(before.format, before.content.unguarded(), format, content);
  if (!changed) return keys;
  const bool of_properties = has_only_texts(before.format) || has_only_texts(format);
  for (ChangedKey& each : *changed | std::views::take(kMaxKeys))
    keys.first.push_back(harmless_part_of(std::move(each), of_properties));
  keys.more = changed->size() - keys.first.size();
  return keys;
}

}  // namespace

Result<ChangedKeys> ChangeDescriber::compare_once(Revision revision, const std::string& key,
                                                  const std::function<Result<ChangedKeys>()>& compare) const {
  if (const auto known = compared_.find({revision, key}); known != compared_.end()) return known->second;
  TRY(ChangedKeys keys, compare());
  if (compared_.size() == kMaxComparisons) compared_.erase(compared_.begin());
  compared_.emplace(std::pair(revision, key), keys);
  return keys;
}

Result<> ChangeDescriber::describe_release(Change& change, const Deadline& until) const {
  const AuditRecord& record = change.record;
  // Read for each message, because the config can have become secret.
  TRY(const auto found, feed_.config_change(record.target, record.revision, until));
  change.secret = found.secret;
  if (!found.after) return {};
  change.version = found.after->version;
  change.comment = found.after->comment;
  change.rolled_back_from = found.after->rolled_back_from;
  if (change.count > 1 || found.secret || !found.before || found.after->deleted) return {};
  const auto compare = [&] {
    return compare_keys(*found.before, found.after->format, found.after->content.unguarded());
  };
  TRY(change.keys, compare_once(record.revision, record.target, compare));
  return {};
}

Result<Proposal> ChangeDescriber::proposal_of(const ChangeRequest& request, const ProposedConfig& config,
                                              const Deadline& until) const {
  Proposal proposal{.key = config.key.to_string(), .remove = config.remove, .is_new = config.base_version == 0};
  TRY(const auto base, feed_.config_change(proposal.key, config.base_revision, until));
  proposal.secret = base.secret || config.hidden || config.secret.value_or(false);
  if (proposal.secret || proposal.remove || !base.after) return proposal;
  const auto compare = [&]() -> Result<ChangedKeys> {
    TRY(std::string content, feed_.proposed_content(request, proposal.key, kLargestCompared, until));
    if (content.empty()) return ChangedKeys{};
    if (is_sealed(content)) {
      TRY(const sealing::KeyringPtr keyring, keyring_());
      if (!keyring) return ChangedKeys{};
      auto opened = keyring->open(proposal.key, content);
      if (!opened) return ChangedKeys{};  // the message is sent anyway
      content = std::move(opened->content);
    }
    return compare_keys(*base.after, config.format, content);
  };
  TRY(proposal.keys, compare_once(request.revision, proposal.key, compare));
  return proposal;
}

Result<> ChangeDescriber::describe_request(Change& change, const std::string& application,
                                           const Deadline& until) const {
  const AuditRecord& record = change.record;
  const auto number = parse_uint(std::string_view(record.target).substr(record.target.find('/') + 1), "number");
  TRY(auto request, feed_.change_request(number.value_or(0), until));
  if (!request || request->revision > record.revision) return {};
  keep_visible_part(*request,
                    [&](const ConfigKey& key) { return application.empty() || key.application == application; });
  if (record.action == AuditAction::change_request_open) change.comment = request->description;
  for (const ProposedConfig& config : request->configs | std::views::take(kNamedTargets)) {
    TRY(Proposal proposal, proposal_of(*request, config, until));
    change.proposals.push_back(std::move(proposal));
  }
  return {};
}

Result<> ChangeDescriber::describe(Change& change, const Subscription& subscription, const Deadline& until) const {
  AuditRecord& record = change.record;
  change.emergency = emergency_of(record);
  if (!includes_all_applications(subscription, record)) {
    // The details are also about the other applications.
    record.before.clear();
    record.after.clear();
    return {};
  }
  if (!subscription.application.empty() && record.action.starts_with("change_request."))
    keep_part_of_application(record, subscription.application);
  const std::lock_guard lock(mutex_);
  if (record.action == AuditAction::change_request_open || record.action == AuditAction::change_request_update) {
    TRYV(describe_request(change, subscription.application, until));
  } else if (record.action == AuditAction::config_delete || makes_version(record)) {
    TRYV(describe_release(change, until));
  }
  if (subscription.shows_values) return {};
  std::ranges::for_each(change.keys.first, hide_values);
  for (Proposal& each : change.proposals)
    std::ranges::for_each(each.keys.first, hide_values);
  return {};
}

}  // namespace cc::notifications

#include "server/notifications/change_describer.h"

#include <algorithm>
#include <optional>
#include <ranges>
#include <utility>

#include "base/mutex.h"
#include "base/text/text.h"
#include "documents/formats/format.h"
#include "model/audit_action.h"
#include "model/changes/change.h"
#include "model/encrypted_content.h"
#include "server/notifications/public_details.h"
#include "server/notifications/redaction.h"

namespace cc::notifications {
namespace {

constexpr std::size_t kMaxKeys = 8, kMaxComparisons = 1000;
constexpr std::size_t kMaxComparedBytes = 256u << 10;  // maximum size in bytes of contents that are compared

void hide_values(ChangedKey& key) {
  if (key.before) key.before = std::string(kRedactedValue);
  if (key.after) key.after = std::string(kRedactedValue);
}

// In a properties file, any line of text is a key: one word has no value, and the padding of Base64 is read as "=".
bool is_bare_line(const std::optional<std::string>& value) {
  return !value || value->empty() || *value == "=";
}

// Removes the type markers that format_display_value() adds.
std::string_view strip_type_markers(std::string_view value) {
  if (value == "null" || value == "[]" || value == "{}") return {};
  return value.size() > 1 && value.starts_with('"') && value.ends_with('"') ? value.substr(1, value.size() - 2) : value;
}

ChangedKey redact_changed_key(ChangedKey key, bool is_untyped) {
  const bool is_text = is_untyped && is_bare_line(key.before) && is_bare_line(key.after);
  std::string name = is_text ? std::string(kRedactedValue) : redact_key(key.key);
  // In XML and text, any word can look like a key.
  if (key.line != 0) name = "line " + std::to_string(key.line);
  const auto can_show = [&](const std::optional<std::string>& value) {
    if (!value) return true;
    if (key.kind == ChangedKey::Kind::moved) return redact_key(*value) == *value;
    if (key.kind == ChangedKey::Kind::value_changed) return is_safe_to_show(key.key, strip_type_markers(*value));
    return std::ranges::all_of(key.item_values, [](const FlatKeyValue& part) {
      return redact_key(part.key) == part.key && is_safe_to_show(part.key, part.value);
    });
  };
  const bool shows_values = key.line != 0 ? key.kind == ChangedKey::Kind::moved  // these are numbers of lines
                                          : name == key.key && can_show(key.before) && can_show(key.after);
  if (!shows_values) hide_values(key);
  key.item_values = {};
  key.item_name = {};
  key.key = std::move(name);
  if (key.before) key.before = escape_unprintable(*key.before);
  if (key.after) key.after = escape_unprintable(*key.after);
  return key;
}

ChangedKeyList compare_keys(const Release& before, ConfigFormat format, std::string_view content) {
  ChangedKeyList keys;
  if (is_encrypted(before.content.unchecked_bytes()) || is_encrypted(content) ||
      estimate_parse_cost(before.format, before.content.unchecked_bytes(), kMaxComparedBytes) > kMaxComparedBytes ||
      estimate_parse_cost(format, content, kMaxComparedBytes) > kMaxComparedBytes)
    return keys;
  auto changed = diff_keys(before.format, before.content.unchecked_bytes(), format, content);
  if (!changed) return keys;
  const bool is_untyped = is_key_value_format(before.format) || is_key_value_format(format);
  for (ChangedKey& item : *changed | std::views::take(kMaxKeys))
    keys.items.push_back(redact_changed_key(std::move(item), is_untyped));
  keys.omitted_count = changed->size() - keys.items.size();
  return keys;
}

}  // namespace

Result<ChangedKeyList> ChangeDescriber::compare_cached(Revision revision, const std::string& address,
                                                       const std::function<Result<ChangedKeyList>()>& compare) const {
  if (const auto cached = comparison_cache_.find({revision, address}); cached != comparison_cache_.end())
    return cached->second;
  TRY(ChangedKeyList keys, compare());
  if (comparison_cache_.size() == kMaxComparisons) comparison_cache_.erase(comparison_cache_.begin());
  comparison_cache_.emplace(std::pair(revision, address), keys);
  return keys;
}

Result<> ChangeDescriber::describe_release(AuditEvent& change, const Deadline& deadline) const {
  const AuditRecord& record = change.record;
  // Read for each message, because the config can have become secret.
  TRY(const auto found, feed_.get_config_change(record.target, record.revision, deadline));
  change.is_secret = found.is_secret;
  if (!found.after) return {};
  change.release_number = found.after->number;
  change.comment = found.after->comment;
  change.rolled_back_from = found.after->rolled_back_from;
  if (change.record_count > 1 || found.is_secret || !found.before || found.after->deleted) return {};
  if (found.before->load_error || found.after->load_error) return {};
  const auto compare = [&] {
    return compare_keys(*found.before, found.after->format, found.after->content.unchecked_bytes());
  };
  TRY(change.changed_keys, compare_cached(record.revision, record.target, compare));
  return {};
}

Result<ProposedChange> ChangeDescriber::describe_proposal(const Change& change, const Edit& edit,
                                                          const Deadline& deadline) const {
  ProposedChange proposal{
      .address = edit.address.to_string(), .is_deletion = edit.remove, .is_new = edit.base_release == 0};
  TRY(const auto base, feed_.get_config_change(proposal.address, edit.base_revision, deadline));
  proposal.is_secret = base.is_secret || edit.masked || edit.secret.value_or(false);
  if (proposal.is_secret || proposal.is_deletion || !base.after) return proposal;
  const auto compare = [&]() -> Result<ChangedKeyList> {
    TRY(std::string content, feed_.get_edit_content(change, proposal.address, kMaxComparedBytes, deadline));
    if (content.empty()) return ChangedKeyList{};
    if (is_encrypted(content)) {
      TRY(const encryption::KeyringPtr keyring, get_keyring_());
      if (!keyring) return ChangedKeyList{};
      auto decrypted = keyring->decrypt(proposal.address, content);
      if (!decrypted) return ChangedKeyList{};  // the message is sent anyway
      content = std::move(decrypted->content);
    }
    return compare_keys(*base.after, edit.format, content);
  };
  TRY(proposal.changed_keys, compare_cached(change.revision, proposal.address, compare));
  return proposal;
}

Result<> ChangeDescriber::describe_open_change(AuditEvent& change, const Deadline& deadline) const {
  const AuditRecord& record = change.record;
  const auto number = parse_uint(std::string_view(record.target).substr(record.target.find('#') + 1), "number");
  TRY(const auto opened, feed_.find_change(number.value_or(0), deadline));
  if (!opened || opened->revision > record.revision) return {};
  if (record.action == AuditAction::change_open) change.comment = opened->description;
  for (const Edit& edit : opened->edits | std::views::take(kMaxChangeTargetsPerList)) {
    TRY(ProposedChange proposal, describe_proposal(*opened, edit, deadline));
    change.proposals.push_back(std::move(proposal));
  }
  return {};
}

Result<> ChangeDescriber::describe_refusal(AuditEvent& change, const Subscription& subscription,
                                           const Deadline& deadline) const {
  const AuditRecord& record = change.record;
  if (!record.action.starts_with("change.")) return {};
  const std::optional<Stop> stop = find_stop(filter_public_details(record.action, record.after_json));
  if (!stop || stop->kind != Stop::Kind::refused) return {};
  const auto number = parse_uint(std::string_view(record.target).substr(record.target.find('#') + 1), "number");
  TRY(const auto stopped, feed_.find_change(number.value_or(0), deadline));
  // A change keeps only the report of its latest stop.
  if (!stopped || !stopped->stop || stopped->stop->time != stop->time) return {};
  TRY(const encryption::KeyringPtr keyring, get_keyring_());
  change.refusal_reason = read_refusal_reason_(keyring.get(), *stopped, subscription);
  return {};
}

Result<> ChangeDescriber::populate_details(AuditEvent& change, const Subscription& subscription,
                                           const Deadline& deadline) const {
  AuditRecord& record = change.record;
  change.emergency = parse_emergency_info(record);
  if (!covers_access_key_applications(subscription, record)) {
    // The details are also about the other applications.
    record.before_json.clear();
    record.after_json.clear();
    return {};
  }
  const MutexLock lock(mutex_);
  if (record.action == AuditAction::change_open || record.action == AuditAction::change_update) {
    TRYV(describe_open_change(change, deadline));
  } else if (record.action == AuditAction::config_delete || creates_release(record)) {
    TRYV(describe_release(change, deadline));
  }
  // A reason can quote values.
  if (subscription.include_values) return describe_refusal(change, subscription, deadline);
  std::ranges::for_each(change.changed_keys.items, hide_values);
  for (ProposedChange& item : change.proposals)
    std::ranges::for_each(item.changed_keys.items, hide_values);
  return {};
}

}  // namespace cc::notifications

#include "server/notifications/detail_lines.h"

#include <algorithm>
#include <array>
#include <iterator>
#include <ranges>
#include <utility>

#include <boost/json.hpp>
#include <fmt/format.h>

#include "base/text/text.h"
#include "model/audit_action.h"
#include "server/notifications/public_details.h"

namespace cc::notifications {
namespace {

namespace json = boost::json;
using Lines = std::vector<std::string>;

// Members that appear in the headline, the comment or another member's line, or that only programs need.
constexpr auto kMembersWithoutLine = std::to_array<std::string_view>(
    {"approvals_needed", "author", "comment", "emergency", "format", "line", "reason", "revision", "rolled_back_from",
     "secret", "size", "state", "stop", "text", "thread", "title", "version", "weakened", "why"});

// Members that say how an object was changed, and have no value before.
constexpr auto kMembersWithoutState = std::to_array<std::string_view>(
    {"change", "guard_address_or_token", "guard_query", "password", "receiver_address", "receiver_secret"});

// The beginning of a list or of the values of an object.
std::string format_value(const json::value& value, NotificationLanguage language) {
  const bool chinese = language == NotificationLanguage::chinese;
  if (value.is_string()) return to_single_line(std::string(value.get_string()));
  if (value.is_bool()) return value.get_bool() ? (chinese ? "是" : "yes") : (chinese ? "否" : "no");
  std::string text;
  if (value.is_object()) {
    for (const auto& member : value.get_object())
      text += (text.empty() ? "" : " ") + format_value(member.value(), language);
    return text;
  }
  if (!value.is_array()) return json::serialize(value);
  for (const json::value& item : value.get_array() | std::views::take(kMaxChangeTargetsPerList))
    text += (text.empty() ? "" : ", ") + format_value(item, language);
  const std::size_t size = value.get_array().size();
  return size > kMaxChangeTargetsPerList
             ? fmt::format("{} {}", text, format_omitted_count(size - kMaxChangeTargetsPerList, language))
             : text;
}

// Audit records leave out members that are 0, false or empty. `other`: the value on the other side of the change.
std::string text_or_none(const json::value* value, const json::value& other, NotificationLanguage language) {
  std::string text = value != nullptr    ? format_value(*value, language)
                     : other.is_number() ? "0"
                     : other.is_bool()   ? format_value(false, language)
                                         : "";
  if (!text.empty()) return text;
  return language == NotificationLanguage::chinese ? "无" : "none";
}

std::string format_labeled(std::string_view member, const std::string& text, NotificationLanguage language) {
  return field_label(member, language) + (language == NotificationLanguage::chinese ? "：" : ": ") + text;
}

// "approvals: 1 of 2". requires: `details` has the member
std::string member_line(const json::object& details, std::string_view member, NotificationLanguage language) {
  const bool chinese = language == NotificationLanguage::chinese;
  std::string text = format_value(details.at(member), language);
  if (const json::value* const needed = details.if_contains("approvals_needed");
      needed != nullptr && member == "approvals")
    text += (chinese ? " / " : " of ") + format_value(*needed, language);
  if (const json::value* const line = details.if_contains("line"); line != nullptr && member == "key")
    text += ":" + format_value(*line, language);
  if (member == "waits_for" && text == "guard")
    text = chinese ? "检查服务的有效响应" : "a valid response from its guard";
  if (member == "waits_for" && text == "change") return {};  // "blocked_by" names it
  if (member == "waits_for" && text == "experiment") text = chinese ? "试验的结果" : "the result of an experiment";
  if (member == "waits_for" && text == "checks") text = chinese ? "下一步通过检查" : "its next step to be allowed";
  return text.empty() ? text : format_labeled(member, text, language);
}

bool has_line(const AuditEvent& change, std::string_view member) {
  const std::string& action = change.record.action;
  if (member == "change" && action.starts_with("change.")) return false;
  // The releases have their own lines, and a review is about the configs that its change was opened with.
  if (member == "configs" &&
      (action == AuditAction::change_publish || verdict_to_audit_action(action.substr(action.find('.') + 1))))
    return false;
  if (member == "configs" && !change.proposals.empty()) return false;
  return std::ranges::find(kMembersWithoutLine, member) == kMembersWithoutLine.end();
}

// For an existing object, shows only what changed.
Lines member_lines(const AuditEvent& change, NotificationLanguage language) {
  const AuditRecord& record = change.record;
  const bool compares = record.action.ends_with(".update") && record.action != AuditAction::change_update;
  const json::object before = compares ? filter_public_details(record.action, record.before_json) : json::object();
  const bool removes = record.action == AuditAction::grant_revoke || record.action == AuditAction::team_revoke ||
                       record.action == AuditAction::team_remove_member;
  const json::object after = filter_public_details(record.action, removes ? record.before_json : record.after_json);
  Lines lines;
  const auto add_change = [&](std::string_view member, const json::value& any) {
    const std::string from = text_or_none(before.if_contains(member), any, language);
    const std::string to = text_or_none(after.if_contains(member), any, language);
    lines.push_back(format_labeled(member, fmt::format("{} → {}", from, to), language));
  };
  for (const auto& item : after) {
    const std::string_view member = item.key();
    if (!has_line(change, member)) continue;
    const json::value* const old = before.if_contains(member);
    const bool is_same = old != nullptr && *old == item.value();
    const bool is_state = std::ranges::find(kMembersWithoutState, member) == kMembersWithoutState.end();
    if (compares && !is_same && is_state) {
      add_change(member, item.value());
    } else if (!compares || !is_state) {
      lines.push_back(member_line(after, member, language));
    }
  }
  for (const auto& item : before) {
    if (has_line(change, item.key()) && !after.contains(item.key())) add_change(item.key(), item.value());
  }
  std::erase(lines, std::string());
  return lines;
}

Lines failure_lines(const json::object& details, NotificationLanguage language) {
  const bool chinese = language == NotificationLanguage::chinese;
  Lines lines;
  const Stop stop = find_stop(details).value_or(Stop());
  if (stop.inconclusive) {
    lines.emplace_back(chinese ? "证据不充分：它来自匿名调用方，或者仅来自使用该共享配置的一个应用"
                               : "inconclusive: the evidence comes from anonymous callers or, for a shared config, "
                                 "from only one application");
  }
  const ChangeState state = details.contains("state") && details.at("state") == "rolled_back" ? ChangeState::rolled_back
                                                                                              : ChangeState::published;
  lines.push_back(format_message(describe_remedy(stop, details.at("change").to_number<ChangeNumber>(), state),
                                 chinese ? MessageLanguage::chinese : MessageLanguage::english));
  return lines;
}

std::string key_line(const ChangedKey& key) {
  const std::string name = to_single_line(key.key);
  if (key.kind == ChangedKey::Kind::moved) return fmt::format("{} → {}", *key.before, name);
  if (!key.before) return fmt::format("+ {}: {}", name, key.after.value_or(""));
  if (!key.after) return fmt::format("- {}: {}", name, *key.before);
  if (*key.before == *key.after) return fmt::format("{}: {}", name, *key.after);
  return fmt::format("{}: {} → {}", name, *key.before, *key.after);
}

std::string proposal_line(const ProposedChange& proposal, NotificationLanguage language) {
  const bool chinese = language == NotificationLanguage::chinese;
  std::string key = to_single_line(proposal.address);
  if (proposal.is_deletion) return key + (chinese ? "（删除）" : " (delete)");
  if (proposal.is_new) return key + (chinese ? "（新建）" : " (new)");
  if (proposal.is_secret) return key + (chinese ? "（机密）" : " (secret)");
  return key;
}

// Each config with its first keys, so that about as many keys are shown as for one config.
Lines proposal_lines(const AuditEvent& change, NotificationLanguage language) {
  constexpr std::size_t kMaxKeysPerProposal = 3;
  Lines lines;
  for (ProposedChange item : change.proposals) {
    if (change.proposals.size() > 1 && item.changed_keys.items.size() > kMaxKeysPerProposal) {
      item.changed_keys.omitted_count += item.changed_keys.items.size() - kMaxKeysPerProposal;
      item.changed_keys.items.resize(kMaxKeysPerProposal);
    }
    lines.push_back(proposal_line(item, language));
    std::ranges::move(format_key_lines(item.changed_keys, language), std::back_inserter(lines));
  }
  const json::object details = filter_public_details(change.record.action, change.record.after_json);
  const json::value* const configs = details.if_contains("configs");
  const std::size_t total = configs != nullptr && configs->is_array() ? configs->get_array().size() : 0;
  if (total > change.proposals.size()) {
    const std::size_t more = total - change.proposals.size();
    lines.push_back(language == NotificationLanguage::chinese
                        ? fmt::format("… 另有 {} 个配置", more)
                        : fmt::format("… and {} more of {} configs", more, total));
  }
  return lines;
}

}  // namespace

std::vector<std::string> format_detail_lines(const AuditEvent& change, NotificationLanguage language) {
  if (change.record.action == AuditAction::change_fail) {
    const json::object details = filter_public_details(change.record.action, change.record.after_json);
    if (details.contains("stop")) return failure_lines(details, language);
  }
  // The members of the records of other targets differ.
  Lines lines = change.record_count == 1 ? member_lines(change, language) : Lines();
  std::ranges::move(
      change.proposals.empty() ? format_key_lines(change.changed_keys, language) : proposal_lines(change, language),
      std::back_inserter(lines));
  return lines;
}

std::vector<std::string> format_key_lines(const ChangedKeyList& keys, NotificationLanguage language) {
  Lines lines;
  std::ranges::transform(keys.items, std::back_inserter(lines), key_line);
  if (keys.omitted_count != 0) lines.push_back(format_omitted_count(keys.omitted_count, language));
  return lines;
}

std::string format_omitted_count(std::size_t count, NotificationLanguage language) {
  return language == NotificationLanguage::chinese ? fmt::format("… 另有 {} 项", count)
                                                   : fmt::format("… and {} more", count);
}

std::string to_single_line(std::string text, std::size_t max_bytes) {
  std::ranges::replace_if(text, [](char c) { return c == '\n' || c == '\r' || c == '\t'; }, ' ');
  return escape_unprintable(trim(text), max_bytes);
}

}  // namespace cc::notifications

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

// Members that are in the sentence or the comment, in the line of another member, or of use only for programs.
constexpr auto kMembersWithoutLine = std::to_array<std::string_view>(
    {"approvals_needed", "comment", "emergency", "format", "held", "held_because", "line", "reason", "revision",
     "rolled_back_from", "secret", "size", "status", "text", "thread", "title", "version", "weakened", "why"});

// The beginning of a list or of the values of an object.
std::string value_text(const json::value& value, Language language) {
  const bool chinese = language == Language::chinese;
  if (value.is_string()) return on_one_line(std::string(value.get_string()));
  if (value.is_bool()) return value.get_bool() ? (chinese ? "是" : "yes") : (chinese ? "否" : "no");
  std::string text;
  if (value.is_object()) {
    for (const auto& member : value.get_object())
      text += (text.empty() ? "" : " ") + value_text(member.value(), language);
    return text;
  }
  if (!value.is_array()) return json::serialize(value);
  for (const json::value& each : value.get_array() | std::views::take(kNamedTargets))
    text += (text.empty() ? "" : ", ") + value_text(each, language);
  const std::size_t size = value.get_array().size();
  return size > kNamedTargets ? fmt::format("{} {}", text, more_text(size - kNamedTargets, language)) : text;
}

// Audit records leave out members that are 0, false or empty. `other`: the value on the other side of the change.
std::string text_or_none(const json::value* value, const json::value& other, Language language) {
  std::string text = value != nullptr    ? value_text(*value, language)
                     : other.is_number() ? "0"
                     : other.is_bool()   ? value_text(false, language)
                                         : "";
  if (!text.empty()) return text;
  return language == Language::chinese ? "无" : "none";
}

std::string labelled(std::string_view member, const std::string& text, Language language) {
  return label_of(member, language) + (language == Language::chinese ? "：" : ": ") + text;
}

// "approvals: 1 of 2". requires: `details` has the member
std::string member_line(const json::object& details, std::string_view member, Language language) {
  const bool chinese = language == Language::chinese;
  std::string text = value_text(details.at(member), language);
  if (const json::value* const needed = details.if_contains("approvals_needed");
      needed != nullptr && member == "approvals")
    text += (chinese ? " / " : " of ") + value_text(*needed, language);
  if (const json::value* const line = details.if_contains("line"); line != nullptr && member == "key")
    text += ":" + value_text(*line, language);
  if (member == "waits_for" && text == "guard")
    text = chinese ? "检查服务的有效响应" : "a valid response from its guard";
  if (member == "waits_for" && text == "checks") text = chinese ? "下一步通过检查" : "its next step to be allowed";
  return text.empty() ? text : labelled(member, text, language);
}

bool has_line(const Change& change, std::string_view member) {
  if (member == "applications" && change.record.after.contains(R"("configs":[)")) return false;
  if (member == "configs" && !change.proposals.empty()) return false;
  return std::ranges::find(kMembersWithoutLine, member) == kMembersWithoutLine.end();
}

// Of an object that existed before, only what has changed. A gray release always has its name and percentage.
Lines member_lines(const Change& change, Language language) {
  const AuditRecord& record = change.record;
  const bool of_gray = record.action == AuditAction::gray_change;
  const bool compares =
      of_gray || (record.action.ends_with(".update") && !record.action.starts_with("change_request."));
  const json::object before = compares ? public_details(record.action, record.before) : json::object();
  const bool removes = record.action == AuditAction::grant_revoke || record.action == AuditAction::team_revoke ||
                       record.action == AuditAction::team_remove_member;
  const json::object after = public_details(record.action, removes ? record.before : record.after);
  Lines lines;
  const auto add_difference = [&](std::string_view member, const json::value& any) {
    const std::string from = text_or_none(before.if_contains(member), any, language);
    const std::string to = text_or_none(after.if_contains(member), any, language);
    lines.push_back(labelled(member, fmt::format("{} → {}", from, to), language));
  };
  for (const auto& each : after) {
    const std::string_view member = each.key();
    if (!has_line(change, member)) continue;
    const json::value* const old = before.if_contains(member);
    const bool is_same = old != nullptr && *old == each.value();
    const bool is_state = member != "change_request" && member != "password";  // these say how it was changed
    if (compares && !is_same && is_state) {
      add_difference(member, each.value());
    } else if (!compares || of_gray || !is_state) {
      lines.push_back(member_line(after, member, language));
    }
  }
  for (const auto& each : before) {
    if (has_line(change, each.key()) && !after.contains(each.key())) add_difference(each.key(), each.value());
  }
  std::erase(lines, std::string());
  return lines;
}

Lines failure_lines(const AuditRecord& record, Language language) {
  const bool chinese = language == Language::chinese;
  const json::object details = public_details(record.action, record.after);
  Lines lines;
  if (details.contains("inconclusive")) {
    lines.emplace_back(chinese ? "证据不充分：它来自匿名调用方，或者仅来自使用该共享配置的一个应用"
                               : "inconclusive: the evidence comes from anonymous callers or, for a shared config, "
                                 "from only one application");
  }
  const std::string version = value_text(details.at("version"), language);
  const std::string command = "config-center rollback --revision " + value_text(details.at("revision"), language);
  lines.push_back(
      chinese ? fmt::format("版本 {} 不会自动回滚。回滚命令：{}", version, command)
              : fmt::format("release {} is not rolled back automatically. To roll it back: {}", version, command));
  return lines;
}

std::string key_line(const ChangedKey& key) {
  const std::string name = on_one_line(key.key);
  if (key.kind == ChangedKey::Kind::moved) return fmt::format("{} → {}", *key.before, name);
  if (!key.before) return fmt::format("+ {}: {}", name, key.after.value_or(""));
  if (!key.after) return fmt::format("- {}: {}", name, *key.before);
  if (*key.before == *key.after) return fmt::format("{}: {}", name, *key.after);
  return fmt::format("{}: {} → {}", name, *key.before, *key.after);
}

std::string proposal_line(const Proposal& proposal, Language language) {
  const bool chinese = language == Language::chinese;
  std::string key = on_one_line(proposal.key);
  if (proposal.remove) return key + (chinese ? "（删除）" : " (delete)");
  if (proposal.is_new) return key + (chinese ? "（新建）" : " (new)");
  if (proposal.secret) return key + (chinese ? "（机密）" : " (secret)");
  return key;
}

// Each config with its first keys, so that about as many keys are shown as for one config.
Lines proposal_lines(const Change& change, Language language) {
  constexpr std::size_t kKeysOfEach = 3;
  Lines lines;
  for (Proposal each : change.proposals) {
    if (change.proposals.size() > 1 && each.keys.first.size() > kKeysOfEach) {
      each.keys.more += each.keys.first.size() - kKeysOfEach;
      each.keys.first.resize(kKeysOfEach);
    }
    lines.push_back(proposal_line(each, language));
    std::ranges::move(key_lines(each.keys, language), std::back_inserter(lines));
  }
  const json::object details = public_details(change.record.action, change.record.after);
  const json::value* const configs = details.if_contains("configs");
  const std::size_t all = configs != nullptr && configs->is_array() ? configs->get_array().size() : 0;
  if (all > change.proposals.size()) {
    const std::size_t more = all - change.proposals.size();
    lines.push_back(language == Language::chinese ? fmt::format("… 另有 {} 个配置", more)
                                                  : fmt::format("… and {} more of {} configs", more, all));
  }
  return lines;
}

}  // namespace

std::vector<std::string> detail_lines(const Change& change, Language language) {
  if (change.record.action == AuditAction::release_fail) return failure_lines(change.record, language);
  // The gray releases of one commit have the same members. Those of other targets differ.
  const bool has_members = change.count == 1 || change.record.action.starts_with("gray.");
  Lines lines = has_members ? member_lines(change, language) : Lines();
  std::ranges::move(change.proposals.empty() ? key_lines(change.keys, language) : proposal_lines(change, language),
                    std::back_inserter(lines));
  return lines;
}

std::vector<std::string> key_lines(const ChangedKeys& keys, Language language) {
  Lines lines;
  std::ranges::transform(keys.first, std::back_inserter(lines), key_line);
  if (keys.more != 0) lines.push_back(more_text(keys.more, language));
  return lines;
}

std::string more_text(std::size_t count, Language language) {
  return language == Language::chinese ? fmt::format("… 另有 {} 项", count) : fmt::format("… and {} more", count);
}

std::string on_one_line(std::string text, std::size_t longest) {
  std::ranges::replace_if(text, [](char c) { return c == '\n' || c == '\r' || c == '\t'; }, ' ');
  return printable(trim(text), longest);
}

}  // namespace cc::notifications

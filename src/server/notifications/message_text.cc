#include "server/notifications/message_text.h"

#include <algorithm>
#include <array>
#include <cctype>
#include <iterator>
#include <utility>

#include <boost/json.hpp>
#include <fmt/format.h>

#include "base/text/replace_all.h"
#include "base/text/text.h"
#include "model/audit_action.h"
#include "model/roles.h"
#include "server/identity/public_key.h"
#include "server/notifications/detail_lines.h"
#include "server/notifications/public_details.h"

namespace cc::notifications {
namespace {

constexpr std::size_t kMaxComment = 500, kMaxTitle = 120;

struct ActionTemplate {
  AuditAction action;
  std::string_view english, chinese;  // {} is replaced by the target
};
constexpr auto kActionTemplates = std::to_array<ActionTemplate>({
    {AuditAction::config_publish, "published {}", "发布了 {}"},
    {AuditAction::config_import, "imported {}", "导入了 {}"},
    {AuditAction::config_delete, "deleted {}", "删除了 {}"},
    {AuditAction::config_rollback, "rolled back {}", "回滚了 {}"},
    {AuditAction::config_restore, "restored the configs of {} from a backup", "从备份恢复了 {} 的配置"},
    {AuditAction::draft_save, "saved a draft of {}", "保存了 {} 的草稿"},
    {AuditAction::draft_discard, "discarded the draft of {}", "丢弃了 {} 的草稿"},
    {AuditAction::draft_promote, "prepared a draft of {} from another environment", "从其他环境同步了 {} 的草稿"},
    {AuditAction::change_open, "opened the change {}", "创建了变更 {}"},
    {AuditAction::change_update, "updated the change {}", "更新了变更 {}"},
    {AuditAction::change_comment, "commented on the change {}", "评论了变更 {}"},
    {AuditAction::change_approve, "approved the change {}", "批准了变更 {}"},
    {AuditAction::change_send_back, "sent back the change {}", "退回了变更 {}"},
    {AuditAction::change_resolve, "resolved a thread on the change {}", "解决了变更 {} 的一个讨论"},
    {AuditAction::change_unresolve, "reopened a thread on the change {}", "重新打开了变更 {} 的一个讨论"},
    {AuditAction::change_close, "closed the change {}", "关闭了变更 {}"},
    {AuditAction::change_schedule, "scheduled the change {} for publishing", "设置了变更 {} 的定时发布"},
    {AuditAction::change_unschedule, "cancelled the pending publish of the change {}", "取消了变更 {} 的待定发布"},
    {AuditAction::change_start, "started rolling out the change {}", "开始向部分实例发布变更 {}"},
    {AuditAction::change_step, "changed which instances get the change {}", "调整了变更 {} 的实例范围"},
    {AuditAction::change_wait, "cannot go on with the change {} yet", "暂时无法推进变更 {}"},
    {AuditAction::change_pause, "paused the change {}", "暂停了变更 {}"},
    {AuditAction::change_resume, "resumed the change {}", "恢复了变更 {}"},
    {AuditAction::change_stop, "stopped the change {}", "停止了变更 {}"},
    {AuditAction::change_publish, "published the change {}", "发布了变更 {}"},
    {AuditAction::change_fail, "found that instances are failing with the change {}", "发现收到变更 {} 的实例发生故障"},
    {AuditAction::change_roll_back, "rolled back the change {}", "回滚了变更 {}"},
    {AuditAction::schema_put, "saved the schema {}", "保存了 Schema {}"},
    {AuditAction::schema_delete, "deleted the schema {}", "删除了 Schema {}"},
    {AuditAction::mapping_put, "set the mapping {}", "设置了名称映射 {}"},
    {AuditAction::mapping_delete, "deleted the mapping {}", "删除了名称映射 {}"},
    {AuditAction::environment_create, "created the environment {}", "创建了环境 {}"},
    {AuditAction::environment_update, "changed the environment {}", "修改了环境 {}"},
    {AuditAction::environment_delete, "deleted the environment {}", "删除了环境 {}"},
    {AuditAction::environment_keys_update, "changed the environment-specific keys of {}", "修改了 {} 的环境专属键"},
    {AuditAction::application_create, "created the application \"{}\"", "创建了应用“{}”"},
    {AuditAction::application_update, "changed the application \"{}\"", "修改了应用“{}”"},
    {AuditAction::application_delete, "deleted the application \"{}\"", "删除了应用“{}”"},
    {AuditAction::cluster_create, "created the cluster {}", "创建了集群 {}"},
    {AuditAction::cluster_update, "changed the cluster {}", "修改了集群 {}"},
    {AuditAction::cluster_delete, "deleted the cluster {}", "删除了集群 {}"},
    {AuditAction::cluster_restore, "restored a backup: {}", "恢复了备份：{}"},
    {AuditAction::user_create, "created the user {}", "创建了用户 {}"},
    {AuditAction::user_update, "changed the user {}", "修改了用户 {}"},
    {AuditAction::user_delete, "deleted the user {}", "删除了用户 {}"},
    {AuditAction::user_password, "changed the password of {}", "修改了 {} 的密码"},
    {AuditAction::user_reset_password, "reset the password of {}", "重置了 {} 的密码"},
    {AuditAction::grant_add, "granted a role to {}", "授予了 {} 一个角色"},
    {AuditAction::grant_revoke, "revoked a role from {}", "收回了 {} 的一个角色"},
    {AuditAction::team_create, "created the team {}", "创建了团队 {}"},
    {AuditAction::team_update, "changed the team {}", "修改了团队 {}"},
    {AuditAction::team_delete, "deleted the team {}", "删除了团队 {}"},
    {AuditAction::team_add_member, "added a member to the team {}", "为团队 {} 添加了成员"},
    {AuditAction::team_remove_member, "removed a member from the team {}", "移除了团队 {} 的成员"},
    {AuditAction::team_grant, "granted a role to the team {}", "授予了团队 {} 一个角色"},
    {AuditAction::team_revoke, "revoked a role from the team {}", "收回了团队 {} 的一个角色"},
    {AuditAction::team_rules, "changed the rules of the team {}", "修改了团队 {} 的规则"},
    {AuditAction::key_create, "created the access key {}", "创建了访问密钥 {}"},
    {AuditAction::key_revoke, "revoked the access key {}", "吊销了访问密钥 {}"},
    {AuditAction::key_expiring, "the access key {} expires soon", "访问密钥 {} 即将过期"},
    {AuditAction::subscription_create, "created the subscription {}", "创建了订阅 {}"},
    {AuditAction::subscription_update, "changed the subscription {}", "修改了订阅 {}"},
    {AuditAction::subscription_delete, "deleted the subscription {}", "删除了订阅 {}"},
    {AuditAction::subscription_retry, "retried messages of the subscription {}", "重发了订阅 {} 的消息"},
    {AuditAction::subscription_test, "tested the subscription {}", "测试了订阅 {}"},
});
constexpr ActionTemplate kPublishFailed{AuditAction::change_fail, "could not publish the change {}", "未能发布变更 {}"};
constexpr ActionTemplate kExperimentBegun{AuditAction::change_wait,
                                          "found trouble, and is testing whether the change {} is its cause",
                                          "发现实例故障，正在试验变更 {} 是否为其原因"};
constexpr ActionTemplate kRulesWeakened{AuditAction::environment_update, "weakened the rules of the environment {}",
                                        "放宽了环境 {} 的规则"};

constexpr ActionTemplate kRulesLeft{AuditAction::application_update,
                                    "moved the application {} out of its team, whose rules no longer apply",
                                    "将应用 {} 移出了原团队，其规则不再适用"};

// After a restore, the targets are applications.
bool targets_configs(const AuditRecord& record) {
  return (record.action.starts_with("config.") && record.action != AuditAction::config_restore) ||
         record.action.starts_with("draft.");
}

// "a.yaml, b.yaml, …", each without its first `skipped` bytes.
std::string format_targets(const AuditEvent& change, std::size_t skipped) {
  std::string names = to_single_line(change.record.target.substr(skipped));
  for (const std::string& item : change.other_targets)
    names += ", " + to_single_line(item.substr(skipped));
  return change.record_count > change.other_targets.size() + 1 ? names + ", …" : names;
}

// "3 configs in prod/shop/default: a.yaml, b.yaml, c.yaml"
std::string format_config_list(const AuditEvent& change, NotificationLanguage language) {
  const std::string common = change.record.target.substr(0, change.targets_common_prefix_length);
  const std::size_t slash = common.rfind('/');
  const bool chinese = language == NotificationLanguage::chinese;
  if (slash == std::string::npos) {
    return chinese ? fmt::format("{} 个配置：{}", change.record_count, format_targets(change, 0))
                   : fmt::format("{} configs: {}", change.record_count, format_targets(change, 0));
  }
  const std::string scope = to_single_line(common.substr(0, slash)), names = format_targets(change, slash + 1);
  return chinese ? fmt::format("{} 中的 {} 个配置：{}", scope, change.record_count, names)
                 : fmt::format("{} configs in {}: {}", change.record_count, scope, names);
}

std::string format_release_suffix(const AuditEvent& change, NotificationLanguage language) {
  const bool chinese = language == NotificationLanguage::chinese;
  if (change.release_number == 0 || change.record.action == AuditAction::config_delete) return {};
  if (change.rolled_back_from) {
    return chinese ? fmt::format("，到版本 {}（新版本 {}）", *change.rolled_back_from, change.release_number)
                   : fmt::format(" to release {}, as release {}", *change.rolled_back_from, change.release_number);
  }
  return chinese ? fmt::format("，版本 {}", change.release_number) : fmt::format(", release {}", change.release_number);
}

// Some actions have several wordings. Null if it has none.
const ActionTemplate* find_template(const AuditRecord& record) {
  if (record.action == AuditAction::change_wait && record.after_json.contains(R"("waits_for":"experiment")"))
    return &kExperimentBegun;
  if (weakens_protection_rules(record) && record.action == kRulesWeakened.action) return &kRulesWeakened;
  if (weakens_protection_rules(record) && record.action == kRulesLeft.action) return &kRulesLeft;
  if (record.action == kPublishFailed.action &&
      !filter_public_details(record.action, record.after_json).contains("stop"))
    return &kPublishFailed;
  const auto* const found =
      std::ranges::find_if(kActionTemplates, [&](const ActionTemplate& item) { return record.action == item.action; });
  return found == kActionTemplates.end() ? nullptr : found;
}

// "published prod/shop/default/a.yaml, version 7"
std::string describe_action(const AuditEvent& change, NotificationLanguage language) {
  const AuditRecord& record = change.record;
  const std::string subject = change.record_count > 1 && targets_configs(record) ? format_config_list(change, language)
                                                                                 : format_targets(change, 0);
  const ActionTemplate* const action_template = find_template(record);
  const std::string text =
      action_template == nullptr
          ? fmt::format("{} {}", to_single_line(record.action), subject)
          : fmt::format(fmt::runtime(language == NotificationLanguage::chinese ? action_template->chinese
                                                                               : action_template->english),
                        subject);
  return change.record_count == 1 ? text + format_release_suffix(change, language) : text;
}

// What the server does by itself has no subject. An access key is called one, because its name can be that of a user.
std::string format_headline(const std::string& actor, std::string action, bool chinese) {
  if (actor == "system" || actor == "restore") {
    if (!chinese) action.front() = static_cast<char>(std::toupper(static_cast<unsigned char>(action.front())));
    return action;
  }
  const std::string name(parse_access_key_actor(actor).name);
  if (name.empty()) return fmt::format("{} {}", to_single_line(actor), action);
  return fmt::format("{} {} {}", chinese ? "访问密钥" : "The access key", to_single_line(name), action);
}

// Ranks the changes of a commit, 0 first. The one that caused the others provides the headline.
int headline_rank(const AuditEvent& change) {
  const std::string& action = change.record.action;
  if (action == AuditAction::change_unschedule) return 3;
  // Another change may have caused these.
  if (action == AuditAction::change_stop || action == AuditAction::change_close ||
      action == AuditAction::change_roll_back)
    return 2;
  if (action.starts_with("change.") || action == AuditAction::cluster_restore) return 0;
  if (action.starts_with("config.")) return 1;
  if (action == AuditAction::application_create || action == AuditAction::cluster_create) return 4;
  return 2;
}

// The texts of people and guards, the most important one first.
std::vector<std::string> collect_remarks(const AuditEvent& change, const boost::json::object& details, bool chinese) {
  std::vector<std::string> remarks;
  const auto add = [&](const std::string& text) {
    std::string line = to_single_line(text, kMaxComment);
    // The leader's reasons name instances, whose names anybody can choose. Chats and mail programs make links of URLs.
    if (change.record.actor == "system") line = replace_all(line, "://", "：//");
    if (!line.empty() && std::ranges::find(remarks, line) == remarks.end()) remarks.push_back(std::move(line));
  };
  add(change.comment);
  if (const std::optional<Stop> stop = find_stop(details)) {
    const MessageLanguage language = chinese ? MessageLanguage::chinese : MessageLanguage::english;
    // The headline says who did it.
    add(stop->kind == Stop::Kind::manual ? stop->text : format_message(MessageArg(describe_stop(*stop)), language));
    add(change.refusal_reason);
  }
  for (const std::string_view member : {"text", "why", "reason", "comment"})
    add(std::string(identity::get_string_member(details, member)));
  add(change.emergency.reason);
  return remarks;
}

// `commit`: the changes of one commit.
MessageEntry build_entry(std::span<const AuditEvent> commit, NotificationLanguage language,
                         std::string_view console_url) {
  const bool chinese = language == NotificationLanguage::chinese;
  const AuditEvent& main = *std::ranges::min_element(commit, {}, headline_rank);
  const boost::json::object details = filter_public_details(main.record.action, main.record.after_json);
  MessageEntry entry{.headline = format_headline(main.record.actor, describe_action(main, language), chinese),
                     .url = build_console_link(main.record, console_url)};
  if (main.emergency.is_emergency) entry.headline.insert(0, chinese ? "【紧急】" : "EMERGENCY: ");
  if (const std::string title(identity::get_string_member(details, "title")); !title.empty() && main.record_count == 1)
    entry.headline += (chinese ? "：" : ": ") + to_single_line(title);
  entry.details = collect_remarks(main, details, chinese);
  if (!entry.details.empty()) {
    entry.comment = std::move(entry.details.front());
    entry.details.erase(entry.details.begin());
  }
  std::ranges::move(format_detail_lines(main, language), std::back_inserter(entry.details));
  for (const AuditEvent& other : commit) {
    if (&other == &main) continue;
    entry.details.push_back(describe_action(other, language));
    std::ranges::move(format_key_lines(other.changed_keys, language), std::back_inserter(entry.details));
  }
  return entry;
}

}  // namespace

std::string build_console_link(const AuditRecord& record, std::string_view console_url) {
  if (console_url.empty()) return {};
  while (console_url.ends_with('/'))
    console_url.remove_suffix(1);
  const std::string_view group = find_event_group(record.action);
  const ConfigAddressParts parts = split_config_address(record.target);
  const bool is_config = !parts.name.empty() && !parts.cluster.empty() && group != "schema";
  if (is_config) {
    return fmt::format("{}/console/apps/{}/{}/{}/{}", console_url, percent_encode(parts.application),
                       percent_encode(parts.environment), percent_encode(parts.cluster),
                       percent_encode(parts.name, true));
  }
  if (group == "change")
    return fmt::format("{}/console/changes/{}", console_url,
                       percent_encode(record.target.substr(record.target.find('#') + 1)));
  if (record.action.starts_with("application."))
    return fmt::format("{}/console/apps/{}", console_url, percent_encode(record.target));
  return fmt::format("{}/console/audit?target={}", console_url, percent_encode(record.target));
}

MessageText build_message_text(std::span<const AuditEvent> changes, NotificationLanguage language,
                               std::string_view console_url) {
  const bool chinese = language == NotificationLanguage::chinese;
  MessageText text{.title = {}, .entries = {}, .link_label = chinese ? "在控制台中查看" : "Open in the console"};
  while (!changes.empty()) {
    const Revision revision = changes.front().record.revision;
    const auto end =
        std::ranges::find_if(changes, [&](const AuditEvent& item) { return item.record.revision != revision; });
    const auto count = static_cast<std::size_t>(end - changes.begin());
    text.entries.push_back(build_entry(changes.first(count), language, console_url));
    changes = changes.subspan(count);
  }
  const std::string subject = text.entries.size() == 1 ? text.entries.front().headline
                              : chinese                ? fmt::format("{} 次变更", text.entries.size())
                                                       : fmt::format("{} changes", text.entries.size());
  text.title = escape_unprintable("[config-center] " + subject, kMaxTitle);
  return text;
}

}  // namespace cc::notifications

#include "server/notifications/change_text.h"

#include <algorithm>
#include <array>

#include <fmt/format.h>

#include "base/text/text.h"

namespace cc::notifications {
namespace {

constexpr std::size_t kLongestName = 200, kLongestComment = 500, kLongestTitle = 120, kNamedConfigs = 5;

struct Wording {
  std::string_view action, english, chinese;  // {} is replaced by the target
};
constexpr auto kWordings = std::to_array<Wording>({
    {"config.publish", "published {}", "发布了 {}"},
    {"config.import", "imported {}", "导入了 {}"},
    {"config.delete", "deleted {}", "删除了 {}"},
    {"config.rollback", "rolled back {}", "回滚了 {}"},
    {"config.restore", "restored the configs of {} from a backup", "从备份恢复了 {} 的配置"},
    {"draft.save", "saved a draft of {}", "保存了 {} 的草稿"},
    {"draft.discard", "discarded the draft of {}", "丢弃了 {} 的草稿"},
    {"gray.start", "started a gray release of {}", "开始了 {} 的灰度发布"},
    {"gray.change", "changed the gray release of {}", "修改了 {} 的灰度发布"},
    {"gray.promote", "promoted the gray release of {}", "全量发布了 {} 的灰度版本"},
    {"gray.abandon", "abandoned the gray release of {}", "放弃了 {} 的灰度发布"},
    {"change_request.open", "opened the change request {}", "提交了变更申请 {}"},
    {"change_request.update", "updated the change request {}", "更新了变更申请 {}"},
    {"change_request.comment", "commented on the change request {}", "评论了变更申请 {}"},
    {"change_request.approve", "approved the change request {}", "批准了变更申请 {}"},
    {"change_request.send_back", "sent back the change request {}", "退回了变更申请 {}"},
    {"change_request.unschedule", "cancelled the scheduled publish of the change request {}",
     "取消了变更申请 {} 的定时发布"},
    {"change_request.withdraw", "withdrew the change request {}", "撤回了变更申请 {}"},
    {"change_request.gray", "published the change request {} for some instances", "对部分实例发布了变更申请 {}"},
    {"change_request.publish", "published the change request {}", "发布了变更申请 {}"},
    {"schema.put", "saved the schema {}", "保存了 Schema {}"},
    {"schema.delete", "deleted the schema {}", "删除了 Schema {}"},
    {"mapping.put", "set the mapping {}", "设置了名称映射 {}"},
    {"mapping.delete", "deleted the mapping {}", "删除了名称映射 {}"},
    {"environment.create", "created the environment {}", "创建了环境 {}"},
    {"environment.update", "changed the environment {}", "修改了环境 {}"},
    {"environment.delete", "deleted the environment {}", "删除了环境 {}"},
    {"application.create", "created the application {}", "创建了应用 {}"},
    {"application.update", "changed the application {}", "修改了应用 {}"},
    {"application.delete", "deleted the application {}", "删除了应用 {}"},
    {"cluster.create", "created the cluster {}", "创建了集群 {}"},
    {"cluster.update", "changed the cluster {}", "修改了集群 {}"},
    {"cluster.delete", "deleted the cluster {}", "删除了集群 {}"},
    {"cluster.restore", "restored a backup: {}", "恢复了备份：{}"},
    {"user.create", "created the user {}", "创建了用户 {}"},
    {"user.update", "changed the user {}", "修改了用户 {}"},
    {"user.delete", "deleted the user {}", "删除了用户 {}"},
    {"user.password", "changed the password of {}", "修改了 {} 的密码"},
    {"user.reset-password", "reset the password of {}", "重置了 {} 的密码"},
    {"grant.add", "granted a role to {}", "授予了 {} 一个角色"},
    {"grant.revoke", "revoked a role of {}", "收回了 {} 的一个角色"},
    {"key.create", "created the access key {}", "创建了访问密钥 {}"},
    {"key.revoke", "revoked the access key {}", "吊销了访问密钥 {}"},
    {"subscription.create", "created the subscription {}", "创建了订阅 {}"},
    {"subscription.update", "changed the subscription {}", "修改了订阅 {}"},
    {"subscription.delete", "deleted the subscription {}", "删除了订阅 {}"},
    {"subscription.test", "tests the subscription {}", "测试了订阅 {}"},
});

// After a restore, the targets are applications.
bool is_of_configs(const AuditRecord& record) {
  return record.action.starts_with("config.") && record.action != "config.restore";
}

// The scope that contains all of them: "prod/shop".
std::string common_place(std::span<const Change> changes) {
  std::string common = changes.front().record.target;
  common.resize(common.rfind('/') == std::string::npos ? 0 : common.rfind('/') + 1);
  for (const Change& each : changes) {
    while (!common.empty() && !each.record.target.starts_with(common)) {
      common.pop_back();
      common.resize(common.rfind('/') == std::string::npos ? 0 : common.rfind('/') + 1);
    }
  }
  return common;
}

// "3 configs in prod/shop/default: a.yaml, b.yaml, c.yaml"
std::string several_configs(std::span<const Change> changes, Language language) {
  const std::string place = common_place(changes);
  std::string names;
  for (const Change& each : changes.first(std::min(changes.size(), kNamedConfigs)))
    names += (names.empty() ? "" : ", ") + printable(each.record.target.substr(place.size()), kLongestName);
  const std::string_view where = std::string_view(place).substr(0, place.empty() ? 0 : place.size() - 1);
  if (changes.size() > kNamedConfigs) names += ", …";
  if (language == Language::chinese) {
    return where.empty() ? fmt::format("{} 个配置：{}", changes.size(), names)
                         : fmt::format("{} 中的 {} 个配置：{}", where, changes.size(), names);
  }
  return where.empty() ? fmt::format("{} configs: {}", changes.size(), names)
                       : fmt::format("{} configs in {}: {}", changes.size(), where, names);
}

std::string several_others(std::span<const Change> changes) {
  std::string names;
  for (const Change& each : changes.first(std::min(changes.size(), kNamedConfigs)))
    names += (names.empty() ? "" : ", ") + printable(each.record.target, kLongestName);
  return changes.size() > kNamedConfigs ? names + ", …" : names;
}

std::string version_text(const Change& change, Language language) {
  const bool chinese = language == Language::chinese;
  if (change.version == 0 || change.record.action == "config.delete") return {};
  if (change.rolled_back_from) {
    return chinese ? fmt::format("，到版本 {}（新版本 {}）", *change.rolled_back_from, change.version)
                   : fmt::format(" to version {}, as version {}", *change.rolled_back_from, change.version);
  }
  return chinese ? fmt::format("，版本 {}", change.version) : fmt::format(", version {}", change.version);
}

std::string sentence_of(std::span<const Change> changes, Language language) {
  const Change& first = changes.front();
  const AuditRecord& record = first.record;
  const bool chinese = language == Language::chinese;
  const std::string what = changes.size() == 1     ? printable(record.target, kLongestName)
                           : is_of_configs(record) ? several_configs(changes, language)
                                                   : several_others(changes);
  const auto wording = std::ranges::find(kWordings, record.action, &Wording::action);
  const std::string done = wording == kWordings.end()
                               ? fmt::format("{} {}", printable(record.action, kLongestName), what)
                               : fmt::format(fmt::runtime(chinese ? wording->chinese : wording->english), what);
  std::string sentence = fmt::format("{} {}{}", printable(record.actor, kLongestName), done,
                                     changes.size() == 1 ? version_text(first, language) : "");
  if (first.emergency.is_one) sentence = (chinese ? "【紧急】" : "EMERGENCY: ") + sentence;
  return sentence;
}

std::string detail_of(const ChangedKey& key) {
  if (!key.before) return fmt::format("+ {}: {}", printable(key.key, kLongestName), key.after.value_or(""));
  if (!key.after) return fmt::format("- {}: {}", printable(key.key, kLongestName), *key.before);
  if (*key.before == *key.after) return fmt::format("{}: {}", printable(key.key, kLongestName), *key.after);
  return fmt::format("{}: {} → {}", printable(key.key, kLongestName), *key.before, *key.after);
}

// Comments can have several lines.
std::string on_one_line(std::string text) {
  std::ranges::replace_if(text, [](char c) { return c == '\n' || c == '\r' || c == '\t'; }, ' ');
  return printable(trim(text), kLongestComment);
}

Entry entry_of(std::span<const Change> changes, Language language, std::string_view console_url) {
  const Change& first = changes.front();
  Entry entry{.sentence = sentence_of(changes, language),
              .comment = on_one_line(first.comment.empty() ? first.emergency.reason : first.comment),
              .details = {},
              .url = url_of(first.record, console_url)};
  if (changes.size() > 1) return entry;
  for (const ChangedKey& key : first.keys)
    entry.details.push_back(detail_of(key));
  if (first.more_keys != 0) entry.details.push_back(more_text(first.more_keys, language));
  return entry;
}

}  // namespace

std::string more_text(std::size_t count, Language language) {
  return language == Language::chinese ? fmt::format("… 另有 {} 项", count) : fmt::format("… and {} more", count);
}

std::string url_of(const AuditRecord& record, std::string_view console_url) {
  if (console_url.empty()) return {};
  while (console_url.ends_with('/'))
    console_url.remove_suffix(1);
  const std::string_view group = group_of(record.action);
  const KeyParts parts = parts_of(record.target);
  const bool is_config = !parts.name.empty() && !parts.cluster.empty() && group != "schema";
  if (is_config) {
    return fmt::format("{}/console/apps/{}/{}/{}/{}", console_url, percent_encode(parts.application),
                       percent_encode(parts.environment), percent_encode(parts.cluster),
                       percent_encode(parts.name, true));
  }
  if (record.action.starts_with("application."))
    return fmt::format("{}/console/apps/{}", console_url, percent_encode(record.target));
  return fmt::format("{}/console/audit?target={}", console_url, percent_encode(record.target));
}

Text text_of(std::span<const Change> changes, Language language, std::string_view console_url) {
  const bool chinese = language == Language::chinese;
  Text text{.title = {}, .entries = {}, .link = chinese ? "在控制台中查看" : "Open in the console"};
  while (!changes.empty()) {
    const AuditRecord& first = changes.front().record;
    const auto end = std::ranges::find_if(changes, [&](const Change& each) {
      return each.record.revision != first.revision || each.record.action != first.action;
    });
    const auto count = static_cast<std::size_t>(end - changes.begin());
    text.entries.push_back(entry_of(changes.first(count), language, console_url));
    changes = changes.subspan(count);
  }
  const std::string what = text.entries.size() == 1 ? text.entries.front().sentence
                           : chinese                ? fmt::format("{} 次变更", text.entries.size())
                                                    : fmt::format("{} changes", text.entries.size());
  text.title = printable("[config-center] " + what, kLongestTitle);
  return text;
}

}  // namespace cc::notifications

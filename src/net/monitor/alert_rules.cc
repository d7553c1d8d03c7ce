#include "net/monitor/alert_rules.h"

#include <algorithm>

#include "documents/settings/yaml_fields.h"
#include "net/monitor/errors.h"

namespace cc::monitor {
namespace {

void read_rule(YamlFields& fields, std::vector<AlertRule>& rules) {
  AlertRule& rule = rules.emplace_back();
  fields.read_required("name", rule.name, "NoLeader");
  if (!rule.name.empty() && std::ranges::count(rules, rule.name, &AlertRule::name) > 1)
    fields.wrong("name", errors::AlertRuleNameTwice{.name = rule.name});
  fields.require("expr", "config_center_raft_has_leader == 0");
  fields.parse<Condition>("expr", rule.condition, parse_condition);
  fields.read("duration", rule.duration);
  fields.read("labels", rule.labels);
  fields.read("annotations", rule.annotations);
}

void read_rules(YamlFields& root, AlertRules& all) {
  root.read("interval", all.interval);
  if (all.interval < std::chrono::seconds(1)) root.wrong("interval", errors::AlertIntervalTooShort{});
  root.read("repeat_interval", all.repeat_interval);
  root.read("webhooks", all.webhooks);
  const auto is_url = [](const std::string& text) {
    return text.starts_with("http://") || text.starts_with("https://");
  };
  if (!std::ranges::all_of(all.webhooks, is_url)) root.wrong("webhooks", errors::AlertWebhookNotAUrl{});
  if (root.has("webhooks_file")) root.read_required("webhooks_file", all.webhooks_file, "/etc/config-center/webhooks");
  root.require("rules", "[{name: NoLeader, expr: config_center_raft_has_leader == 0}]");
  root.list("rules", [&](YamlFields& fields) { read_rule(fields, all.rules); });
}

}  // namespace

Result<AlertRules> parse_alert_rules(std::string_view yaml, std::string_view file) {
  AlertRules all;
  YamlErrors found(file);
  TRYV(YamlFields::read_file(yaml, found, {.key_of_list = "rules"}, [&](YamlFields& root) { read_rules(root, all); }));
  TRYV(found.verdict());
  return all;
}

}  // namespace cc::monitor

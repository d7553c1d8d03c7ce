#include "net/monitor/alert_rules.h"

#include <algorithm>

#include "net/monitor/errors.h"
#include "net/monitor/yaml_reader.h"

namespace cc::monitor {
namespace {

Result<AlertRule> rule_of(const YAML::Node& node) {
  TRYV(check_keys(node, {"name", "expr", "duration", "labels", "annotations"}));
  AlertRule rule;
  std::string expression;
  TRYV(read_needed(node, "name", rule.name));
  TRYV(read_needed(node, "expr", expression));
  auto condition = parse_condition(expression);
  if (!condition) return error_at(node["expr"], condition.error());
  rule.condition = *std::move(condition);
  TRYV(read(node, "duration", rule.duration));
  TRYV(read(node, "labels", rule.labels));
  TRYV(read(node, "annotations", rule.annotations));
  return rule;
}

Result<std::vector<AlertRule>> list_of(const YAML::Node& rules) {
  std::vector<AlertRule> all;
  for (const YAML::Node& each : rules) {
    TRY(AlertRule rule, rule_of(each));
    if (std::ranges::find(all, rule.name, &AlertRule::name) != all.end())
      return error_at(each, errors::AlertRuleNameTwice{.name = rule.name});
    all.push_back(std::move(rule));
  }
  return all;
}

Result<AlertRules> rules_of(const YAML::Node& root) {
  AlertRules all;
  if (root.IsSequence()) {
    TRY(all.rules, list_of(root));
    return all;
  }
  TRYV(check_keys(root, {"interval", "repeat_interval", "webhooks", "webhooks_file", "rules"}));
  TRYV(read(root, "interval", all.interval));
  TRYV(read(root, "repeat_interval", all.repeat_interval));
  if (all.interval < std::chrono::seconds(1)) return error_at(root["interval"], errors::AlertIntervalTooShort{});
  const YAML::Node webhooks = root["webhooks"], rules = root["rules"];
  if (const YAML::Node from = root["webhooks_file"]) {
    if (!from.IsScalar() || from.Scalar().empty()) return error_at(from, errors::AlertWebhooksFileInvalid{});
    all.webhooks_file = from.Scalar();
  }
  if (webhooks && !webhooks.IsSequence()) return error_at(webhooks, errors::AlertWebhooksNotAList{});
  for (const YAML::Node& each : webhooks) {
    if (!each.IsScalar() || !(each.Scalar().starts_with("http://") || each.Scalar().starts_with("https://")))
      return error_at(each, errors::AlertWebhookNotAUrl{});
    all.webhooks.push_back(each.Scalar());
  }
  if (!rules || !rules.IsSequence()) return error_at(root, errors::AlertRulesNotAList{});
  TRY(all.rules, list_of(rules));
  return all;
}

}  // namespace

Result<AlertRules> parse_alert_rules(std::string_view yaml) {
  try {
    return rules_of(YAML::Load(std::string(yaml)));
  } catch (const YAML::Exception& e) {
    return fail(errors::AlertRulesInvalidYaml{.cause = e.what()});
  }
}

}  // namespace cc::monitor

#include "monitoring/alert_rules.h"

#include <algorithm>

#include "documents/settings/yaml_field_reader.h"
#include "monitoring/errors.h"

namespace cc::monitoring {
namespace {

void read_rule(YamlFieldReader& fields, std::vector<AlertRule>& rules) {
  AlertRule& rule = rules.emplace_back();
  fields.read_required("name", rule.name, "NoLeader");
  if (!rule.name.empty() && std::ranges::count(rules, rule.name, &AlertRule::name) > 1)
    fields.add_error("name", errors::AlertRuleNameTwice{.name = rule.name});
  fields.require("expr", "config_center_raft_has_leader == 0");
  fields.read_with_parser<AlertExpression>("expr", rule.condition, parse_alert_expression);
  fields.read("duration", rule.pending_duration);
  fields.read("labels", rule.labels);
  fields.read("annotations", rule.annotations);
}

void read_rules(YamlFieldReader& root, AlertingConfig& result) {
  root.read("interval", result.evaluation_interval);
  if (result.evaluation_interval < std::chrono::seconds(1)) root.add_error("interval", errors::AlertIntervalTooShort{});
  root.read("repeat_interval", result.repeat_interval);
  root.read("webhooks", result.webhook_urls);
  const auto is_url = [](const std::string& text) {
    return text.starts_with("http://") || text.starts_with("https://");
  };
  if (!std::ranges::all_of(result.webhook_urls, is_url)) root.add_error("webhooks", errors::AlertWebhookNotAUrl{});
  if (root.has("webhooks_file"))
    root.read_required("webhooks_file", result.webhooks_file, "/etc/config-center/webhooks");
  root.require("rules", "[{name: NoLeader, expr: config_center_raft_has_leader == 0}]");
  root.read_list("rules", [&](YamlFieldReader& fields) { read_rule(fields, result.rules); });
}

}  // namespace

Result<AlertingConfig> parse_alert_rules(std::string_view yaml, std::string_view file_name) {
  AlertingConfig result;
  YamlErrorCollector yaml_errors(file_name);
  TRYV(YamlFieldReader::read_document(yaml, yaml_errors, {.list_key = "rules"},
                                      [&](YamlFieldReader& root) { read_rules(root, result); }));
  TRYV(yaml_errors.to_result());
  return result;
}

}  // namespace cc::monitoring

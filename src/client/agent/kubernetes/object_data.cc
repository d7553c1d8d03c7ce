#include "client/agent/kubernetes/object_data.h"

#include <utility>

#include "base/text/text.h"
#include "client/agent/content.h"
#include "client/agent/environment_variables.h"
#include "client/agent/kubernetes/errors.h"
#include "client/agent/logger.h"
#include "client/agent/merged_configs.h"
#include "documents/keys/nested_keys.h"

namespace cc::agent {
namespace {

constexpr std::size_t kLargestObjectData = 1u << 20;  // the limit of Kubernetes for all values of an object

Result<> add_value(ObjectData& data, const std::string& key, std::string value) {
  TRYV(check_data_key(key));
  if (!data.emplace(key, std::move(value)).second) return fail(errors::KubernetesKeyTwice{.key = key});
  return {};
}

Result<> add_variables(ObjectData& data, const ObjectSettings& object, const Configs& configs,
                       const ContentRules& rules) {
  TRYV(check_configs_exist(object.variables, configs));
  TRY(const MergedConfigs merged, merge_configs(configs, object.variables, rules.profiles));
  TRY(const FlatKeys keys, object.keys.keep_placeholders ? merged.keys : resolved_keys(merged, rules.resolve));
  const Variables variables = variables_of(
      keys, {.prefix = object.variable_prefix, .style = object.keys.variable_style, .unchanged = merged.variables});
  for (const auto* warnings : {&merged.warnings, &variables.warnings})
    for (const std::string& warning : *warnings)
      rules.warn(warning);
  for (const auto& [name, value] : variables.values)
    TRYV(add_value(data, name, value));
  return {};
}

Result<> add_file(ObjectData& data, const ObjectFile& file, const Configs& configs, const ContentRules& rules) {
  if (!file.key.empty()) {
    TRY(std::string content, content_of(file, configs, rules));
    return add_value(data, file.key, std::move(content));
  }
  TRYV(check_configs_exist(file.configs, configs));
  for (const Config* config : select(configs, file.configs)) {
    auto added = add_value(data, config->key.substr(config->key.rfind('/') + 1), config->content);
    if (!added)
      return fail(std::move(added).error().with_context(config->key).with_advice(errors::KubernetesNameKey{}));
  }
  return {};
}

}  // namespace

Result<ObjectData> data_of(const ObjectSettings& object, const Configs& configs,
                           const std::vector<std::string>& profiles) {
  const bool is_config_map = object.resource.kind == ResourceKind::config_map;
  // Only these are passed on, so that no import can reach a secret config of another object.
  Configs selected;
  for (const Config* config : select(configs, object.all_configs())) {
    if (is_config_map && config->secret) return fail(errors::KubernetesSecretInConfigMap{.key = config->key});
    selected.by_key.emplace(config->key, *config);
  }
  const ContentRules rules{
      .profiles = profiles,
      .resolve = [](const FlatKeys& keys) { return resolve_placeholders(keys); },
      .warn = [&](const std::string& warning) { log.warn(warning, {{"object", object.resource.text()}}); }};
  ObjectData data;
  if (!object.variables.empty()) TRYV(add_variables(data, object, selected, rules));
  for (const ObjectFile& file : object.files)
    TRYV(add_file(data, file, selected, rules));
  std::size_t size = 0;
  for (const auto& [key, value] : data) {
    if (is_config_map && find_invalid_utf8(value) != std::string_view::npos)
      return fail(errors::KubernetesValueNotText{.key = key});
    size += value.size();
  }
  if (size > kLargestObjectData) return fail(errors::KubernetesDataTooLarge{.size = size, .limit = kLargestObjectData});
  return data;
}

}  // namespace cc::agent

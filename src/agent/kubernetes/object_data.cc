#include "agent/kubernetes/object_data.h"

#include <utility>

#include "agent/code_loading_variables.h"
#include "agent/content.h"
#include "agent/environment_variables.h"
#include "agent/kubernetes/errors.h"
#include "agent/logger.h"
#include "agent/merged_configs.h"
#include "base/text/text.h"
#include "documents/keys/nested_keys.h"

namespace cc::agent {
namespace {

constexpr std::size_t kMaxObjectDataBytes = 1u << 20;  // the limit of Kubernetes for all values of an object

Result<> add_value(KubeObjectData& data, const std::string& key, std::string value) {
  TRYV(validate_kube_data_key(key));
  if (!data.emplace(key, std::move(value)).second) return fail(errors::KubernetesKeyTwice{.key = key});
  return {};
}

bool looks_like_variable(std::string_view name) {
  return name.find_first_not_of("ABCDEFGHIJKLMNOPQRSTUVWXYZ0123456789_") == std::string_view::npos &&
         name.find_first_of("ABCDEFGHIJKLMNOPQRSTUVWXYZ") != std::string_view::npos;
}

// Only a pod knows whether the default of ${HOST:localhost} applies. ${HOST} stays as it is, which misleads nobody.
Result<FlatKeyValues> resolve_placeholders_without_variables(const FlatKeyValues& keys) {
  const KeyLookup find_key = make_key_lookup(keys);
  std::string variable;
  auto resolved = resolve_placeholders(keys, [&](std::string_view text) {
    const std::string_view name = text.substr(0, text.find(':'));
    if (name != text && looks_like_variable(name) && find_key(name) == nullptr) variable = name;
    return find_key(text);
  });
  if (!variable.empty()) return fail(errors::KubernetesVariableDefault{.name = variable});
  return resolved;
}

Result<> add_variables(KubeObjectData& data, const KubeObjectSettings& object, const ConfigSet& configs,
                       const RenderOptions& options) {
  TRYV(check_configs_exist(object.variable_selectors, configs));
  TRY(const MergedConfigs merged, merge_configs(configs, object.variable_selectors, options.profiles));
  TRY(FlatKeyValues keys, object.key_options.keep_placeholders
                              ? merged.keys
                              : resolve_merged_placeholders(merged, options.resolve_placeholders));
  insert_decrypted_values(keys, collect_decrypted_values(configs));
  const RenderedEnvVariables variables = to_env_variables(keys, {.prefix = object.variable_prefix,
                                                                 .style = object.key_options.variable_style,
                                                                 .verbatim_keys = merged.variable_names});
  for (const auto* warnings : {&merged.warnings, &variables.warnings})
    for (const std::string& warning : *warnings)
      options.on_warning(warning);
  TRYV(check_variables_load_no_code(variables, object.key_options.allowed_variables));
  for (const auto& [name, value] : variables.values)
    TRYV(add_value(data, name, value));
  return {};
}

Result<> add_file(KubeObjectData& data, const KubeObjectFileSettings& file, const ConfigSet& configs,
                  const RenderOptions& options) {
  if (!file.data_key.empty()) {
    TRY(RenderedContent content, render_content(file, configs, options));
    return add_value(data, file.data_key, std::move(content.text));
  }
  TRYV(check_configs_exist(file.selectors, configs));
  for (const FetchedConfig* config : select_configs(configs, file.selectors)) {
    auto added = add_value(data, config->address.substr(config->address.rfind('/') + 1), config->content);
    if (!added)
      return fail(std::move(added).error().with_context(config->address).with_advice(errors::KubernetesNameKey{}));
  }
  return {};
}

}  // namespace

Result<KubeObjectData> render_object_data(const KubeObjectSettings& object_settings, const ConfigSet& configs,
                                          const std::vector<std::string>& profiles) {
  const bool is_config_map = object_settings.resource.kind == ResourceKind::config_map;
  // Only these are passed on, so that no import can reach a secret config of another object.
  ConfigSet selected;
  for (const FetchedConfig* config : select_configs(configs, object_settings.all_config_selectors())) {
    if (is_config_map && config->has_secrets())
      return fail(errors::KubernetesSecretInConfigMap{.key = config->address});
    selected.by_address.emplace(config->address, *config);
  }
  const RenderOptions options{.profiles = profiles,
                              .resolve_placeholders = resolve_placeholders_without_variables,
                              .on_warning = [&](const std::string& warning) {
                                log.warn(warning, {{"object", object_settings.resource.to_string()}});
                              }};
  KubeObjectData data;
  if (!object_settings.variable_selectors.empty()) TRYV(add_variables(data, object_settings, selected, options));
  for (const KubeObjectFileSettings& file : object_settings.files)
    TRYV(add_file(data, file, selected, options));
  std::size_t size = 0;
  for (const auto& [key, value] : data) {
    if (is_config_map && find_invalid_utf8(value) != std::string_view::npos)
      return fail(errors::KubernetesValueNotText{.key = key});
    size += value.size();
  }
  if (size > kMaxObjectDataBytes)
    return fail(errors::KubernetesDataTooLarge{.size = size, .limit = kMaxObjectDataBytes});
  return data;
}

}  // namespace cc::agent

#include "agent/content.h"

#include <map>
#include <utility>

#include "agent/code_loading_variables.h"
#include "agent/environment_variables.h"
#include "agent/errors.h"
#include "agent/merged_configs.h"
#include "agent/template.h"
#include "documents/keys/properties_text.h"

namespace cc::agent {
namespace {

// `marked_keys` are `keys` with the markers of their encrypted values.
Result<RenderedContent> fill_template(const ContentSettings& settings, const ConfigSet& configs,
                                      const FlatKeyValues& keys, const FlatKeyValues& marked_keys) {
  TRY(const std::string text, read_file(settings.template_file));
  std::map<std::string, std::string_view> contents, public_contents;
  for (const FetchedConfig* config : select_configs(configs, settings.selectors)) {
    contents.emplace(config->address, config->content);
    public_contents.emplace(config->address, config->has_secrets() ? std::string_view() : config->content);
  }
  auto rendered = render_template(text, keys, contents);
  if (!rendered) return fail(std::move(rendered).error().with_context(settings.template_file.string()));
  // A template may use only the plain keys beside a secret.
  const auto without_secrets = render_template(text, marked_keys, public_contents);
  const bool has_secret = !without_secrets || *without_secrets != *rendered;
  return RenderedContent{.text = *std::move(rendered), .has_secret = has_secret};
}

}  // namespace

Result<> check_configs_exist(const std::vector<std::string>& selectors, const ConfigSet& configs) {
  for (const std::string& selector : selectors) {
    if (!is_prefix_selector(selector) && !configs.by_address.contains(selector))
      return fail(errors::AgentConfigNotFound{.name = selector});
  }
  if (select_configs(configs, selectors).empty()) return fail(errors::AgentPrefixesEmpty{.prefixes = selectors});
  return {};
}

Result<RenderedContent> render_content(const ContentSettings& settings, const ConfigSet& configs,
                                       const RenderOptions& options) {
  TRYV(check_configs_exist(settings.selectors, configs));
  const std::vector<const FetchedConfig*> used = select_configs(configs, settings.selectors);
  for (const FetchedConfig* config : used)
    if (config->missing_secrets) return fail(Error(config->missing_secrets->error));
  if (settings.render_mode == RenderMode::raw)
    return RenderedContent{.text = used.front()->content, .has_secret = used.front()->has_secrets()};
  std::vector<std::string> selectors = settings.selectors;
  if (settings.render_mode == RenderMode::from_template) {  // it can insert the whole content of a config without keys
    std::erase_if(selectors, [&](const std::string& selector) {
      return !is_prefix_selector(selector) && !can_flatten(configs.by_address.at(selector).format);
    });
  }
  TRY(const MergedConfigs merged, merge_configs(configs, selectors, options.profiles));
  for (const std::string& warning : merged.warnings)
    options.on_warning(warning);
  TRY(const FlatKeyValues marked_keys, settings.key_options.keep_placeholders
                                           ? merged.keys
                                           : resolve_merged_placeholders(merged, options.resolve_placeholders));
  const DecryptedValues decrypted = collect_decrypted_values(configs);
  FlatKeyValues keys = marked_keys;
  insert_decrypted_values(keys, decrypted);
  RenderedContent content{.text = {}, .has_secret = keys != marked_keys};
  if (settings.render_mode == RenderMode::from_template) {
    TRY(content, fill_template(settings, configs, keys, marked_keys));
  } else if (settings.render_mode == RenderMode::properties) {
    content.text = format_properties(keys);
  } else if (settings.render_mode == RenderMode::env) {
    const RenderedEnvVariables variables = to_env_file_variables(
        keys, {.style = settings.key_options.variable_style, .verbatim_keys = merged.variable_names});
    for (const std::string& warning : variables.warnings)
      options.on_warning(warning);
    TRYV(check_variables_load_no_code(variables, settings.key_options.allowed_variables));
    content.text = render_env_file(variables);
  } else {
    const ConfigFormat format = settings.render_mode == RenderMode::json ? ConfigFormat::json : ConfigFormat::yaml;
    TRY(content.text, render_merged_document(merged.documents, format, merged.keys, marked_keys, decrypted));
  }
  content.has_secret |= merged.has_secret_config;
  return content;
}

}  // namespace cc::agent

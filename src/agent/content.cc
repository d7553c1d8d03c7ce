#include "agent/content.h"

#include <map>
#include <utility>

#include "agent/environment_variables.h"
#include "agent/errors.h"
#include "agent/merged_configs.h"
#include "agent/template.h"
#include "documents/keys/properties_text.h"

namespace cc::agent {

Result<> check_configs_exist(const std::vector<std::string>& selectors, const ConfigSet& configs) {
  for (const std::string& selector : selectors) {
    if (!is_prefix_selector(selector) && !configs.by_address.contains(selector))
      return fail(errors::AgentConfigNotFound{.name = selector});
  }
  if (select_configs(configs, selectors).empty()) return fail(errors::AgentPrefixesEmpty{.prefixes = selectors});
  return {};
}

Result<std::string> render_content(const ContentSettings& settings, const ConfigSet& configs,
                                   const RenderOptions& options) {
  TRYV(check_configs_exist(settings.selectors, configs));
  if (settings.render_mode == RenderMode::raw) return select_configs(configs, settings.selectors).front()->content;
  std::vector<std::string> selectors = settings.selectors;
  if (settings.render_mode == RenderMode::from_template) {  // it can insert the whole content of a config without keys
    std::erase_if(selectors, [&](const std::string& selector) {
      return !is_prefix_selector(selector) && !can_flatten(configs.by_address.at(selector).format);
    });
  }
  TRY(const MergedConfigs merged, merge_configs(configs, selectors, options.profiles));
  for (const std::string& warning : merged.warnings)
    options.on_warning(warning);
  TRY(const FlatKeyValues keys, settings.key_options.keep_placeholders
                                    ? merged.keys
                                    : resolve_merged_placeholders(merged, options.resolve_placeholders));
  if (settings.render_mode == RenderMode::from_template) {
    TRY(const std::string text, read_file(settings.template_file));
    std::map<std::string, std::string_view> contents;
    for (const FetchedConfig* config : select_configs(configs, settings.selectors))
      contents.emplace(config->address, config->content);
    auto rendered = render_template(text, keys, contents);
    if (!rendered) return fail(std::move(rendered).error().with_context(settings.template_file.string()));
    return rendered;
  }
  if (settings.render_mode == RenderMode::json)
    return render_merged_document(merged.documents, ConfigFormat::json, merged.keys, keys);
  if (settings.render_mode == RenderMode::yaml)
    return render_merged_document(merged.documents, ConfigFormat::yaml, merged.keys, keys);
  if (settings.render_mode == RenderMode::properties) return format_properties(keys);
  const RenderedEnvVariables variables = to_env_file_variables(
      keys, {.style = settings.key_options.variable_style, .verbatim_keys = merged.variable_names});
  for (const std::string& warning : variables.warnings)
    options.on_warning(warning);
  return render_env_file(variables);
}

}  // namespace cc::agent

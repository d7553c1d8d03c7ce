#include "client/agent/content.h"

#include <map>
#include <utility>

#include "client/agent/environment_variables.h"
#include "client/agent/errors.h"
#include "client/agent/merged_configs.h"
#include "client/agent/template.h"
#include "documents/keys/properties_text.h"

namespace cc::agent {

Result<> check_configs_exist(const std::vector<std::string>& names, const Configs& configs) {
  for (const std::string& name : names) {
    if (!is_prefix(name) && !configs.by_key.contains(name)) return fail(errors::AgentConfigNotFound{.name = name});
  }
  if (select(configs, names).empty()) return fail(errors::AgentPrefixesEmpty{.prefixes = names});
  return {};
}

Result<std::string> content_of(const ContentSettings& settings, const Configs& configs, const ContentRules& rules) {
  TRYV(check_configs_exist(settings.configs, configs));
  if (settings.make == Make::copy) return select(configs, settings.configs).front()->content;
  std::vector<std::string> names = settings.configs;
  if (settings.make == Make::from_template) {  // it can insert the whole content of a config without keys
    std::erase_if(names, [&](const std::string& name) {
      return !is_prefix(name) && !has_flat_keys(configs.by_key.at(name).format);
    });
  }
  TRY(const MergedConfigs merged, merge_configs(configs, names, rules.profiles));
  for (const std::string& warning : merged.warnings)
    rules.warn(warning);
  TRY(const FlatKeys keys, settings.keys.keep_placeholders ? merged.keys : resolved_keys(merged, rules.resolve));
  if (settings.make == Make::from_template) {
    TRY(const std::string text, read_file(settings.template_file));
    std::map<std::string, std::string_view> contents;
    for (const Config* config : select(configs, settings.configs))
      contents.emplace(config->key, config->content);
    auto rendered = render_template(text, keys, contents);
    if (!rendered) return fail(std::move(rendered).error().with_context(settings.template_file.string()));
    return rendered;
  }
  if (settings.make == Make::json) return merged_document(merged.documents, Format::json, merged.keys, keys);
  if (settings.make == Make::yaml) return merged_document(merged.documents, Format::yaml, merged.keys, keys);
  if (settings.make == Make::properties) return properties_text(keys);
  const Variables variables =
      variables_for_file(keys, {.style = settings.keys.variable_style, .unchanged = merged.variables});
  for (const std::string& warning : variables.warnings)
    rules.warn(warning);
  return variables_file(variables);
}

}  // namespace cc::agent

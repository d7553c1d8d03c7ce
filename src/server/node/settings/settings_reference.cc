#include <fmt/format.h>
#include <fmt/ranges.h>

#include "base/text/text.h"
#include "server/node/settings/settings.h"

namespace cc::node {

std::string render_settings_reference() {
  std::string out;
  std::string_view section;
  std::vector<std::string> advanced;
  for (const SettingDescriptor& setting : all_settings()) {
    if (setting.is_advanced) {
      advanced.push_back(fmt::format("`{}`", setting.name));
      continue;
    }
    const std::size_t dot = setting.name.find('.');
    const std::string_view setting_section = dot == std::string_view::npos ? "the node" : setting.name.substr(0, dot);
    if (setting_section != section) {
      section = setting_section;
      out += fmt::format("{}## {}\n\n| setting | default | meaning |\n| --- | --- | --- |\n", out.empty() ? "" : "\n",
                         section);
    }
    const std::string default_cell = !setting.default_description.empty() ? std::string(setting.default_description)
                                     : setting.default_value.empty()      ? ""
                                                                          : fmt::format("`{}`", setting.default_value);
    const std::string variable = setting.env_alias.empty() ? "" : fmt::format(" (`{}`)", setting.env_alias);
    out += fmt::format("| `{}`{} | {} | {}{} |\n", setting.name, variable, default_cell, setting.description,
                       setting.is_secret ? "; secret" : "");
  }
  return out + fmt::format(
                   "\n## advanced settings\n\nThese are rarely changed. `config-center serve --help` gives their "
                   "defaults and meanings.\n\n{}\n",
                   fmt::join(advanced, ", "));
}

}  // namespace cc::node

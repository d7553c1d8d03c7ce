#include "server/node/settings/setting_types.h"

#include "server/node/settings/errors.h"

namespace cc::node {

Result<> parse_setting_value(std::string& out, std::string_view text) {
  out = text;
  return {};
}
Result<> parse_setting_value(Path& out, std::string_view text) {
  out = Path(text);
  return {};
}
Result<> parse_setting_value(NodeId& out, std::string_view text) {
  TRY(out, NodeId::parse(text, "the value"));
  return {};
}
Result<> parse_setting_value(bool& out, std::string_view text) {
  if (text != "true" && text != "false") return fail(errors::SettingNotBoolean{.text = text});
  out = text == "true";
  return {};
}
Result<> parse_setting_value(std::chrono::milliseconds& out, std::string_view text) {
  TRY(out, parse_duration(text));
  return {};
}

SettingDescriptor make_size_setting(std::string_view name, std::string_view default_value, std::string_view description,
                                    SettingAccessor<std::uint64_t> accessor) {
  SettingDescriptor setting{.name = name, .default_value = default_value, .description = description};
  setting.set = [accessor](Settings& s, std::string_view text) -> Result<> {
    TRY(accessor(s), parse_byte_size(text));
    return {};
  };
  setting.get = [accessor](const Settings& s) {
    const std::uint64_t value = accessor(const_cast<Settings&>(s));
    for (const auto& [unit, size] :
         {std::pair("GiB", 1u << 30), std::pair("MiB", 1u << 20), std::pair("KiB", 1u << 10)}) {
      if (value >= size && value % size == 0) return fmt::format("{}{}", value / size, unit);
    }
    return std::to_string(value);
  };
  return setting;
}

SettingDescriptor make_secret_setting(std::string_view name, std::string_view description,
                                      SettingAccessor<std::string> accessor) {
  SettingDescriptor setting = make_setting(name, "", description, accessor);
  setting.is_secret = true;
  return setting;
}

SettingDescriptor make_choice_setting(std::string_view name, std::string_view default_value,
                                      std::string_view description, SettingAccessor<std::string> accessor,
                                      std::vector<std::string_view> choices) {
  const auto check = [choices = std::move(choices)](std::string_view text) -> Result<> {
    if (std::ranges::find(choices, text) != choices.end()) return {};
    return fail(errors::SettingNotAChoice{.text = text, .choices = choices});
  };
  return with_validator(make_setting(name, default_value, description, accessor), check);
}

SettingDescriptor as_advanced(SettingDescriptor setting) {
  setting.is_advanced = true;
  return setting;
}

SettingDescriptor with_env_alias(SettingDescriptor setting, std::string_view variable) {
  setting.env_alias = variable;
  return setting;
}

SettingDescriptor with_default_description(SettingDescriptor setting, std::string_view default_description) {
  setting.default_description = default_description;
  return setting;
}

SettingDescriptor with_non_empty_check(SettingDescriptor setting, const LocalizedMessage& hint) {
  return with_validator(std::move(setting), [hint](std::string_view text) -> Result<> {
    if (!trim(text).empty()) return {};
    return fail(errors::SettingEmpty{.remedy = hint});
  });
}

}  // namespace cc::node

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

std::string format_setting_value(const std::string& value) {
  return value;
}
std::string format_setting_value(const Path& value) {
  return value.string();
}
std::string format_setting_value(const NodeId& value) {
  return value.text();
}
std::string format_setting_value(bool value) {
  return value ? "true" : "false";
}
std::string format_setting_value(std::chrono::milliseconds value) {
  return format_duration(value);
}

Result<> parse_size_setting(std::uint64_t& out, std::string_view text) {
  TRY(out, parse_byte_size(text));
  return {};
}
std::string format_size_setting(std::uint64_t value) {
  for (const auto& [unit, size] :
       {std::pair("GiB", 1u << 30), std::pair("MiB", 1u << 20), std::pair("KiB", 1u << 10)}) {
    if (value >= size && value % size == 0) return fmt::format("{}{}", value / size, unit);
  }
  return std::to_string(value);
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

SettingDescriptor with_validator(SettingDescriptor setting, std::function<Result<>(std::string_view)> validator) {
  setting.set = [set = std::move(setting.set), validator = std::move(validator)](Settings& s,
                                                                                 std::string_view text) -> Result<> {
    TRYV(validator(text));
    return set(s, text);
  };
  return setting;
}

SettingDescriptor with_non_empty_check(SettingDescriptor setting, const LocalizedMessage& hint) {
  return with_validator(std::move(setting), [hint](std::string_view text) -> Result<> {
    if (!trim(text).empty()) return {};
    return fail(errors::SettingEmpty{.remedy = hint});
  });
}

}  // namespace cc::node

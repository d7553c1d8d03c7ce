#include "server/node/settings/setting_types.h"

#include "server/node/settings/errors.h"

namespace cc::node {

Result<> parse_value(std::string& out, std::string_view text) {
  out = text;
  return {};
}
Result<> parse_value(Path& out, std::string_view text) {
  out = Path(text);
  return {};
}
Result<> parse_value(NodeId& out, std::string_view text) {
  TRY(out, NodeId::parse(text, "the value"));
  return {};
}
Result<> parse_value(bool& out, std::string_view text) {
  if (text != "true" && text != "false") return fail(errors::SettingNotBoolean{.text = text});
  out = text == "true";
  return {};
}
Result<> parse_value(std::chrono::milliseconds& out, std::string_view text) {
  TRY(out, parse_duration(text));
  return {};
}

std::string format_value(const std::string& value) {
  return value;
}
std::string format_value(const Path& value) {
  return value.string();
}
std::string format_value(const NodeId& value) {
  return value.text();
}
std::string format_value(bool value) {
  return value ? "true" : "false";
}
std::string format_value(std::chrono::milliseconds value) {
  return format_duration(value);
}

Result<> parse_byte_size(std::uint64_t& out, std::string_view text) {
  TRY(out, parse_size(text));
  return {};
}
std::string format_byte_size(std::uint64_t value) {
  for (const auto& [unit, size] :
       {std::pair("GiB", 1u << 30), std::pair("MiB", 1u << 20), std::pair("KiB", 1u << 10)}) {
    if (value >= size && value % size == 0) return fmt::format("{}{}", value / size, unit);
  }
  return std::to_string(value);
}

Setting with_env_alias(Setting setting, std::string_view variable) {
  setting.env_alias = variable;
  return setting;
}

Setting with_default_description(Setting setting, std::string_view default_description) {
  setting.default_description = default_description;
  return setting;
}

Setting with_validator(Setting setting, std::function<Result<>(std::string_view)> validator) {
  setting.set = [set = std::move(setting.set), validator = std::move(validator)](Settings& s,
                                                                         std::string_view text) -> Result<> {
    TRYV(validator(text));
    return set(s, text);
  };
  return setting;
}

Setting require_non_empty(Setting setting, const LocalizedMessage& advice) {
  return with_validator(std::move(setting), [advice](std::string_view text) -> Result<> {
    if (!trim(text).empty()) return {};
    return fail(errors::SettingEmpty{.remedy = advice});
  });
}

}  // namespace cc::node

#include "server/node/settings/setting_types.h"

#include "server/node/settings/errors.h"

namespace cc::node {

Result<> read_value(std::string& out, std::string_view text) {
  out = text;
  return {};
}
Result<> read_value(Path& out, std::string_view text) {
  out = Path(text);
  return {};
}
Result<> read_value(NodeId& out, std::string_view text) {
  TRY(out, NodeId::parse(text, "the value"));
  return {};
}
Result<> read_value(bool& out, std::string_view text) {
  if (text != "true" && text != "false") return fail(errors::SettingNotBoolean{.text = text});
  out = text == "true";
  return {};
}
Result<> read_value(std::chrono::milliseconds& out, std::string_view text) {
  TRY(out, parse_duration(text));
  return {};
}

std::string write_value(const std::string& value) {
  return value;
}
std::string write_value(const Path& value) {
  return value.string();
}
std::string write_value(const NodeId& value) {
  return value.text();
}
std::string write_value(bool value) {
  return value ? "true" : "false";
}
std::string write_value(std::chrono::milliseconds value) {
  return format_duration(value);
}

Result<> read_bytes(std::uint64_t& out, std::string_view text) {
  TRY(out, parse_size(text));
  return {};
}
std::string write_bytes(std::uint64_t value) {
  for (const auto& [unit, size] :
       {std::pair("GiB", 1u << 30), std::pair("MiB", 1u << 20), std::pair("KiB", 1u << 10)}) {
    if (value >= size && value % size == 0) return fmt::format("{}{}", value / size, unit);
  }
  return std::to_string(value);
}

Setting in_variable(Setting setting, std::string_view variable) {
  setting.variable = variable;
  return setting;
}

Setting shown_as(Setting setting, std::string_view default_in_words) {
  setting.default_in_words = default_in_words;
  return setting;
}

Setting checked(Setting setting, std::function<Result<>(std::string_view)> check) {
  setting.set = [set = std::move(setting.set), check = std::move(check)](Settings& s,
                                                                         std::string_view text) -> Result<> {
    TRYV(check(text));
    return set(s, text);
  };
  return setting;
}

Setting not_empty(Setting setting, const Phrase& advice) {
  return checked(std::move(setting), [advice](std::string_view text) -> Result<> {
    if (!trim(text).empty()) return {};
    return fail(errors::SettingEmpty{.remedy = advice});
  });
}

}  // namespace cc::node

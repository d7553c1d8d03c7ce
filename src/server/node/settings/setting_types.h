// Declares the types of settings for settings_table.cc: how to parse, format and check a value.
#pragma once

#include <algorithm>
#include <chrono>
#include <concepts>
#include <cstdint>
#include <functional>
#include <limits>
#include <string>
#include <string_view>
#include <type_traits>
#include <utility>
#include <vector>

#include <fmt/format.h>

#include "base/result.h"
#include "base/system/file.h"
#include "base/text/text.h"
#include "model/node_id.h"
#include "server/node/settings/errors.h"
#include "server/node/settings/settings.h"

namespace cc::node {

// Parses and formats a value of each type.
Result<> parse_setting_value(std::string& out, std::string_view text);
Result<> parse_setting_value(Path& out, std::string_view text);
Result<> parse_setting_value(NodeId& out, std::string_view text);
Result<> parse_setting_value(bool& out, std::string_view text);
Result<> parse_setting_value(std::chrono::milliseconds& out, std::string_view text);
template <std::unsigned_integral T>
Result<> parse_setting_value(T& out, std::string_view text) {
  TRY(const std::uint64_t value, parse_uint(text, errors::SettingValue{}));
  if (value > std::numeric_limits<T>::max()) {
    return fail(errors::SettingTooLarge{.value = value, .limit = std::numeric_limits<T>::max()});
  }
  out = static_cast<T>(value);
  return {};
}

inline std::string format_setting_value(const Path& value) {
  return value.string();
}
inline std::string format_setting_value(const NodeId& value) {
  return value.text();
}
inline std::string format_setting_value(std::chrono::milliseconds value) {
  return format_duration(value);
}
std::string format_setting_value(const auto& value) {
  return fmt::to_string(value);
}

// Returns the member that holds a setting.
template <class T>
using SettingAccessor = T& (*)(Settings&);

template <class T>
SettingDescriptor make_setting(std::string_view name, std::string_view default_value, std::string_view description,
                               SettingAccessor<T> accessor) {
  return {.name = name,
          .default_value = default_value,
          .description = description,
          .set = [accessor](Settings& s, std::string_view text) { return parse_setting_value(accessor(s), text); },
          .get = [accessor](const Settings& s) { return format_setting_value(accessor(const_cast<Settings&>(s))); }};
}

// A size in bytes, formatted with the largest unit that divides it.
SettingDescriptor make_size_setting(std::string_view name, std::string_view default_value, std::string_view description,
                                    SettingAccessor<std::uint64_t> accessor);

SettingDescriptor make_secret_setting(std::string_view name, std::string_view description,
                                      SettingAccessor<std::string> accessor);
SettingDescriptor make_choice_setting(std::string_view name, std::string_view default_value,
                                      std::string_view description, SettingAccessor<std::string> accessor,
                                      std::vector<std::string_view> choices);

SettingDescriptor as_advanced(SettingDescriptor setting);
SettingDescriptor with_env_alias(SettingDescriptor setting, std::string_view variable);
SettingDescriptor with_default_description(SettingDescriptor setting, std::string_view default_description);
// Additionally rejects the values for which `validator` returns an error. It may be a parser.
SettingDescriptor with_validator(SettingDescriptor setting, auto validator) {
  setting.set = [set = std::move(setting.set), validator](Settings& s, std::string_view text) -> Result<> {
    TRYV(validator(text));
    return set(s, text);
  };
  return setting;
}

// Rejects an empty value, so that an unset variable or a name without a value is not silently misinterpreted.
SettingDescriptor with_non_empty_check(SettingDescriptor setting, const LocalizedMessage& hint);

// Declares a setting that rejects values outside [min, max].
template <class T>
SettingDescriptor make_range_setting(std::string_view name, std::string_view default_value,
                                     std::string_view description, SettingAccessor<T> accessor,
                                     std::type_identity_t<T> min, std::type_identity_t<T> max) {
  SettingDescriptor setting = make_setting(name, default_value, description, accessor);
  setting.set = [accessor, min, max](Settings& s, std::string_view text) -> Result<> {
    TRYV(parse_setting_value(accessor(s), text));
    if (accessor(s) < min || accessor(s) > max) {
      return fail(errors::SettingOutOfRange{
          .value = text, .least = format_setting_value(min), .max = format_setting_value(max)});
    }
    return {};
  };
  return setting;
}

}  // namespace cc::node

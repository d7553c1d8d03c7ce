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
#include <utility>
#include <vector>

#include "base/result.h"
#include "base/system/file.h"
#include "base/text/text.h"
#include "model/node_id.h"
#include "server/node/settings/errors.h"
#include "server/node/settings/settings.h"

namespace cc::node {

// Parses and formats a value of each type.
Result<> read_value(std::string& out, std::string_view text);
Result<> read_value(Path& out, std::string_view text);
Result<> read_value(NodeId& out, std::string_view text);
Result<> read_value(bool& out, std::string_view text);
Result<> read_value(std::chrono::milliseconds& out, std::string_view text);
template <std::unsigned_integral T>
Result<> read_value(T& out, std::string_view text) {
  TRY(const std::uint64_t value, parse_uint(text, errors::SettingValue{}));
  if (value > std::numeric_limits<T>::max()) {
    return fail(errors::SettingTooLarge{.value = value, .limit = std::numeric_limits<T>::max()});
  }
  out = static_cast<T>(value);
  return {};
}

std::string write_value(const std::string& value);
std::string write_value(const Path& value);
std::string write_value(const NodeId& value);
std::string write_value(bool value);
std::string write_value(std::chrono::milliseconds value);
template <std::unsigned_integral T>
std::string write_value(T value) {
  return std::to_string(value);
}

// A size in bytes, formatted with the largest unit that divides it.
Result<> read_bytes(std::uint64_t& out, std::string_view text);
std::string write_bytes(std::uint64_t value);

template <class Access>
Setting plain(std::string_view name, std::string_view default_text, std::string_view meaning, Access access) {
  return {.name = name,
          .default_text = default_text,
          .meaning = meaning,
          .set = [access](Settings& s, std::string_view text) { return read_value(access(s), text); },
          .get = [access](const Settings& s) { return write_value(access(const_cast<Settings&>(s))); }};
}

template <class Access>
Setting size(std::string_view name, std::string_view default_text, std::string_view meaning, Access access) {
  return {.name = name,
          .default_text = default_text,
          .meaning = meaning,
          .set = [access](Settings& s, std::string_view text) { return read_bytes(access(s), text); },
          .get = [access](const Settings& s) { return write_bytes(access(const_cast<Settings&>(s))); }};
}

template <class Access>
Setting secret(std::string_view name, std::string_view meaning, Access access) {
  Setting setting = plain(name, "", meaning, access);
  setting.secret = true;
  return setting;
}

Setting in_variable(Setting setting, std::string_view variable);
Setting shown_as(Setting setting, std::string_view default_in_words);
// Also refuses values that `check` refuses.
Setting checked(Setting setting, std::function<Result<>(std::string_view)> check);
// Refuses an empty value, so that an unset variable in a file or a name without a value is not silently
// misinterpreted.
Setting not_empty(Setting setting, const Phrase& advice);

// Refuses values outside [least, most].
template <class Access, class T>
Setting bounded(std::string_view name, std::string_view default_text, std::string_view meaning, Access access, T least,
                T max) {
  Setting setting = plain(name, default_text, meaning, access);
  setting.set = [access, least, max](Settings& s, std::string_view text) -> Result<> {
    TRYV(read_value(access(s), text));
    if (access(s) < least || access(s) > max) {
      return fail(errors::SettingOutOfRange{.value = text, .least = write_value(least), .max = write_value(max)});
    }
    return {};
  };
  return setting;
}

template <class Access>
Setting one_of(std::string_view name, std::string_view default_text, std::string_view meaning, Access access,
               std::vector<std::string_view> choices) {
  Setting setting = plain(name, default_text, meaning, access);
  setting.set = [access, choices = std::move(choices)](Settings& s, std::string_view text) -> Result<> {
    if (std::ranges::find(choices, text) == choices.end()) {
      return fail(errors::SettingNotAChoice{.text = text, .choices = choices});
    }
    access(s) = text;
    return {};
  };
  return setting;
}

}  // namespace cc::node

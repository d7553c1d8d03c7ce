// Logging: a fixed sentence and fields. Text on a terminal, otherwise JSON lines (spdlog).
//
//   inline const Logger log{"consensus"};      one per directory
//   log.info("became leader", {{"term", term}, {"index", index}});
//
// error: an operator must act. warn: degraded, recovers automatically. info: state changes, never per request. debug:
// one line per request. Never log secrets, tokens or contents of configs.
#pragma once

#include <concepts>
#include <initializer_list>
#include <string>
#include <string_view>
#include <variant>

#include "base/result.h"

namespace cc {

enum class LogLevel { trace, debug, info, warn, error, off };
enum class LogFormat { automatic, text, json };

Result<LogLevel> parse_log_level(std::string_view text);
void set_log_level(LogLevel level);  // thread-safe; also at run time (SIGHUP)
LogLevel log_level() noexcept;
void set_log_format(LogFormat format);  // once, at start
bool is_json_log_format();

struct LogField {
  LogField(std::string_view field_name, std::string_view field_value)
      : name(field_name), value(std::string(field_value)) {}
  LogField(std::string_view field_name, const char* field_value) : name(field_name), value(std::string(field_value)) {}
  LogField(std::string_view field_name, const std::string& field_value) : name(field_name), value(field_value) {}
  LogField(std::string_view field_name, bool field_value) : name(field_name), value(field_value) {}
  LogField(std::string_view field_name, double field_value) : name(field_name), value(field_value) {}
  template <std::integral T>
  LogField(std::string_view field_name, T field_value)
      : name(field_name), value(static_cast<std::int64_t>(field_value)) {}
  LogField(std::string_view field_name, const Error& error) : name(field_name), value(error.message) {}

  std::string_view name;
  std::variant<std::string, bool, double, std::int64_t> value;
};

class Logger {
 public:
  constexpr explicit Logger(std::string_view module) : module_(module) {}
  using Fields = std::initializer_list<LogField>;
  void debug(std::string_view message, Fields fields = {}) const { write(LogLevel::debug, message, fields); }
  void info(std::string_view message, Fields fields = {}) const { write(LogLevel::info, message, fields); }
  void warn(std::string_view message, Fields fields = {}) const { write(LogLevel::warn, message, fields); }
  void error(std::string_view message, Fields fields = {}) const { write(LogLevel::error, message, fields); }
  bool is_enabled(LogLevel level) const noexcept { return level >= log_level(); }

 private:
  void write(LogLevel level, std::string_view message, Fields fields) const;
  std::string_view module_;
};

}  // namespace cc

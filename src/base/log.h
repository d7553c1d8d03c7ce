// Structured logging to stderr. Each line has a constant message and named fields. By default, the output is text on a
// terminal and JSON lines otherwise. Thread-safe; lines are written synchronously.
//
//   inline const Logger kLog{"consensus"};  // One per directory.
//   kLog.info("became leader", {{"term", term}, {"index", index}});
//
// Use `error` when an operator must act, `warn` for degradation that recovers by itself, `info` for state changes, and
// `debug` for anything logged per request. Never log secrets, tokens or config contents.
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
void set_log_level(LogLevel level);  // May be called at any time, for example after SIGHUP.
LogLevel log_level() noexcept;
void set_log_format(LogFormat format);  // Call it once, at startup.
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
  // `module` is not copied and must outlive the logger.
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

#include "base/log.h"

#include <unistd.h>

#include <atomic>
#include <memory>

#include <boost/json.hpp>
#include <fmt/format.h>
#include <spdlog/sinks/stdout_sinks.h>
#include <spdlog/spdlog.h>

#include "base/clock.h"
#include "base/errors.h"
#include "base/text/text.h"

namespace cc {
namespace {

std::atomic<LogLevel> g_level{LogLevel::info};
std::atomic<LogFormat> g_format{LogFormat::automatic};

constexpr std::array<std::string_view, 6> kLevelNames = {"trace", "debug", "info", "warn", "error", "off"};

// spdlog writes whole lines to stderr under its own lock. This file formats them.
spdlog::logger& sink() {
  static const auto logger = [] {
    auto created = std::make_shared<spdlog::logger>("config-center", std::make_shared<spdlog::sinks::stderr_sink_mt>());
    created->set_pattern("%v");
    created->set_level(spdlog::level::trace);
    created->flush_on(spdlog::level::trace);
    return created;
  }();
  return *logger;
}

std::string format_json_line(std::string_view time, LogLevel level, std::string_view module, std::string_view message,
                             Logger::Fields fields) {
  boost::json::object line{{"time", time},
                           {"level", kLevelNames.at(static_cast<std::size_t>(level))},
                           {"module", module},
                           {"message", message}};
  for (const LogField& field : fields) {
    std::visit(
        [&](const auto& value) {
          if constexpr (std::is_same_v<std::decay_t<decltype(value)>, std::string>) {
            line[field.name] = find_invalid_utf8(value) == std::string::npos ? value : escape_unprintable(value);
          } else {
            line[field.name] = value;
          }
        },
        field.value);
  }
  return boost::json::serialize(line);
}

std::string format_text_line(std::string_view time, LogLevel level, std::string_view module, std::string_view message,
                             Logger::Fields fields) {
  std::string line =
      fmt::format("{} {:5} {}: {}", time, kLevelNames.at(static_cast<std::size_t>(level)), module, message);
  for (const LogField& field : fields) {
    const std::string value = std::visit(
        [](const auto& v) -> std::string {
          if constexpr (std::is_same_v<std::decay_t<decltype(v)>, std::string>) {
            const bool plain = !v.empty() && v.find_first_of(" \"=") == std::string::npos;
            return plain ? escape_unprintable(v) : '"' + escape_unprintable(v, std::string::npos, "\"\\") + '"';
          } else {
            return fmt::format("{}", v);
          }
        },
        field.value);
    line += fmt::format(" {}={}", field.name, value);
  }
  return line;
}

}  // namespace

Result<LogLevel> parse_log_level(std::string_view text) {
  for (std::size_t i = 0; i < kLevelNames.size(); ++i) {
    if (kLevelNames.at(i) == text) return static_cast<LogLevel>(i);
  }
  return fail(errors::UnknownLogLevel{.text = text});
}

void set_log_level(LogLevel level) {
  g_level = level;
}
LogLevel log_level() noexcept {
  return g_level.load(std::memory_order_relaxed);
}
void set_log_format(LogFormat format) {
  g_format = format;
}
bool is_json_log_format() {
  static const bool terminal = ::isatty(STDERR_FILENO) == 1;
  const LogFormat format = g_format.load(std::memory_order_relaxed);
  return format == LogFormat::json || (format == LogFormat::automatic && !terminal);
}

void Logger::write(LogLevel level, std::string_view message, Fields fields) const {
  if (!is_enabled(level)) return;
  const std::string time = format_timestamp(SystemClock{}.wall_time());
  const std::string line = is_json_log_format() ? format_json_line(time, level, module_, message, fields)
                                                : format_text_line(time, level, module_, message, fields);
  sink().log(spdlog::level::info, spdlog::string_view_t(line));
}

}  // namespace cc

#include "cli/table_output.h"

#include <sys/ioctl.h>
#include <unistd.h>

#include <cstdlib>
#include <ctime>

#include <fmt/format.h>

#include "base/text/text.h"
#include "cli/i18n.h"
#include "cli/terminal.h"

namespace cc::cli {

std::size_t terminal_width() {
  winsize size{};
  return ::ioctl(STDOUT_FILENO, TIOCGWINSZ, &size) == 0 && size.ws_col > 0 ? size.ws_col : 80;
}

std::string render_table(const TextTable& table) {
  if (!is_stdout_tty()) return table.render();
  // The columns that are omitted first on a narrow terminal. -o json contains all.
  const std::vector<std::string> optional_columns =
      translate_table_headers({"MD5", "SIZE", "FORMAT", "ADDRESS", "IP", "REVISION"});
  return table.render(terminal_width(), {optional_columns.begin(), optional_columns.end()});
}

std::string format_display_time(const std::string& utc_time) {
  const auto time = parse_timestamp(utc_time);
  if (!time || !is_stdout_tty()) return utc_time;
  const std::time_t seconds = std::chrono::system_clock::to_time_t(*time);
  std::tm local{};
  if (::localtime_r(&seconds, &local) == nullptr) return utc_time;
  const long minutes = std::abs(local.tm_gmtoff) / 60;
  return fmt::format("{:04}-{:02}-{:02} {:02}:{:02}:{:02}{}{:02}:{:02}", local.tm_year + 1900, local.tm_mon + 1,
                     local.tm_mday, local.tm_hour, local.tm_min, local.tm_sec, local.tm_gmtoff < 0 ? '-' : '+',
                     minutes / 60, minutes % 60);
}

std::string format_display_time(Timestamp time) {
  return format_display_time(format_timestamp(time));
}

std::string to_cell(Timestamp time) {
  return time == Timestamp{} ? std::string() : format_display_time(time);
}

std::string bool_to_cell(bool flag) {
  return flag ? tr("yes") : std::string();
}

}  // namespace cc::cli

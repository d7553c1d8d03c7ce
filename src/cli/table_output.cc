#include "cli/table_output.h"

#include <sys/ioctl.h>
#include <unistd.h>

#include <cstdlib>
#include <ctime>

#include <fmt/format.h>

#include "base/text/text.h"
#include "cli/terminal.h"
#include "cli/translated.h"

namespace cc::cli {

std::size_t terminal_width() {
  winsize size{};
  return ::ioctl(STDOUT_FILENO, TIOCGWINSZ, &size) == 0 && size.ws_col > 0 ? size.ws_col : 80;
}

std::string table_text(const Table& table) {
  if (!output_is_terminal()) return table.to_text();
  // The columns that are omitted first on a narrow terminal. -o json contains all.
  const std::vector<std::string> may_go = columns({"MD5", "SIZE", "FORMAT", "ADDRESS", "REVISION"});
  return table.to_text(terminal_width(), {may_go.begin(), may_go.end()});
}

std::string time_text(const std::string& utc) {
  const auto time = parse_time(utc);
  if (!time || !output_is_terminal()) return utc;
  const std::time_t seconds = std::chrono::system_clock::to_time_t(*time);
  std::tm local{};
  if (::localtime_r(&seconds, &local) == nullptr) return utc;
  const long minutes = std::abs(local.tm_gmtoff) / 60;
  return fmt::format("{:04}-{:02}-{:02} {:02}:{:02}:{:02}{}{:02}:{:02}", local.tm_year + 1900, local.tm_mon + 1,
                     local.tm_mday, local.tm_hour, local.tm_min, local.tm_sec, local.tm_gmtoff < 0 ? '-' : '+',
                     minutes / 60, minutes % 60);
}

std::string time_text(Wall time) {
  return time_text(format_time(time));
}

std::string cell(Wall time) {
  return time == Wall{} ? std::string() : time_text(time);
}

std::string flag_cell(bool flag) {
  return flag ? translated("yes") : std::string();
}

}  // namespace cc::cli

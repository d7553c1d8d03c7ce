#include "cli/servers/deploy/status_screen.h"

#include <unistd.h>

#include <chrono>
#include <cstdio>

#include <fmt/format.h>

#include "base/text/table.h"
#include "base/text/text.h"
#include "cli/i18n.h"
#include "cli/table_output.h"
#include "cli/terminal.h"

namespace cc::cli {
namespace {

using namespace std::chrono_literals;

constexpr auto kRedrawInterval = 1s;

// Formats a duration in one unit: "8s", "3m", "2h".
std::string format_coarse_duration(std::chrono::nanoseconds duration) {
  const auto seconds = std::chrono::duration_cast<std::chrono::seconds>(duration).count();
  if (seconds < 120) return fmt::format("{}s", seconds);
  if (seconds < 7200) return fmt::format("{}m", seconds / 60);
  return fmt::format("{}h", seconds / 3600);
}

std::string format_process_state(const playground::ComponentStatus& status) {
  return translate_term("process", std::string(to_string(status.state)));
}

std::string dash_if_zero(auto number) {
  return number == 0 ? "-" : std::to_string(number);
}

}  // namespace

StatusScreen::StatusScreen(const Clock& clock, const playground::Supervisor& supervisor, bool log_to_stderr)
    : clock_(clock),
      supervisor_(supervisor),
      interactive_(is_stdout_tty() && !log_to_stderr),
      log_to_stderr_(log_to_stderr),
      last_states_(supervisor.statuses().size(), playground::ComponentState::waiting) {}

StatusScreen::~StatusScreen() {
  if (interactive_) draw();
}

void StatusScreen::refresh() {
  bool changed = false;
  for (std::size_t index = 0; index < last_states_.size(); ++index) {
    const playground::ComponentState state = supervisor_.statuses()[index].state;
    if (state == last_states_[index]) continue;
    last_states_[index] = state;
    changed = true;
    if (!interactive_) print_state_change(index);
  }
  if (interactive_ && (changed || clock_.now() - last_drawn_at_ >= kRedrawInterval)) draw();
}

void StatusScreen::print_state_change(std::size_t component_index) const {
  const playground::ComponentStatus& status = supervisor_.statuses()[component_index];
  const playground::Component& component = supervisor_.components()[component_index];
  std::string line = tr("{}: {}", component.name, format_process_state(status));
  if (status.state == playground::ComponentState::ready)
    line += tr(", port {}, process {}", component.port, status.pid);
  if (status.state == playground::ComponentState::exited)
    line += tr(", {}; {}", localize_message(status.exit_reason.value_or("")), supervisor_.log_path(component).string());
  std::FILE* stream = log_to_stderr_ ? stderr : stdout;
  fmt::print(stream, "{}\n", line);
  std::fflush(stream);
}

void StatusScreen::draw() {
  last_drawn_at_ = clock_.now();
  TextTable table(translate_table_headers({"COMPONENT", "STATE", "PORT", "PID", "RESTARTS", "SINCE", ""}));
  for (std::size_t index = 0; index < last_states_.size(); ++index) {
    const playground::ComponentStatus& status = supervisor_.statuses()[index];
    const playground::Component& component = supervisor_.components()[index];
    table.add_row({component.name, format_process_state(status), std::to_string(component.port),
                   dash_if_zero(status.pid), std::to_string(status.restart_count),
                   format_coarse_duration(last_drawn_at_ - status.state_changed_at),
                   localize_message(status.exit_reason.value_or(""))});
  }
  const std::string text = table.render() + "\n" + footer_;
  const std::size_t width = terminal_width();
  std::string screen = drawn_line_count_ == 0 ? "" : fmt::format("\x1b[{}A\r\x1b[J", drawn_line_count_);
  drawn_line_count_ = 0;
  for (std::string_view line : split(text, '\n')) {
    // Shortens lines, because a line break of the terminal would move the table.
    screen += escape_unprintable(line, width > 4 ? width - 4 : width);
    screen += '\n';
    ++drawn_line_count_;
  }
  fmt::print("{}", screen);
  std::fflush(stdout);
}

}  // namespace cc::cli

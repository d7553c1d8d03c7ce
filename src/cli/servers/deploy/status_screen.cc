#include "cli/servers/deploy/status_screen.h"

#include <unistd.h>

#include <algorithm>
#include <chrono>
#include <cstdio>

#include <fmt/format.h>

#include "base/text/table.h"
#include "base/text/text.h"
#include "cli/table_output.h"
#include "cli/terminal.h"
#include "cli/translated.h"

namespace cc::cli {
namespace {

using namespace std::chrono_literals;

constexpr auto kBetween = 1s;

// Formats a duration in one unit: "8s", "3m", "2h".
std::string roughly(std::chrono::nanoseconds duration) {
  const auto seconds = std::chrono::duration_cast<std::chrono::seconds>(duration).count();
  if (seconds < 120) return fmt::format("{}s", seconds);
  if (seconds < 7200) return fmt::format("{}m", seconds / 60);
  return fmt::format("{}h", seconds / 3600);
}

std::string state_text(const playground::Status& status) {
  return translated_word("process", std::string(to_string(status.state)));
}

std::string or_nothing(auto number) {
  return number == 0 ? "-" : std::to_string(number);
}

}  // namespace

StatusScreen::StatusScreen(const Clock& clock, const playground::Supervisor& supervisor, bool lines_aside)
    : clock_(clock),
      supervisor_(supervisor),
      screen_(output_is_terminal() && !lines_aside),
      aside_(lines_aside),
      last_shown_(supervisor.statuses().size(), playground::State::waiting) {}

StatusScreen::~StatusScreen() {
  if (screen_) draw();
}

void StatusScreen::show() {
  bool changed = false;
  for (std::size_t at = 0; at < last_shown_.size(); ++at) {
    const playground::State now = supervisor_.statuses()[at].state;
    if (now == last_shown_[at]) continue;
    last_shown_[at] = now;
    changed = true;
    if (!screen_) tell(at);
  }
  if (screen_ && (changed || clock_.now() - drawn_ >= kBetween)) draw();
}

void StatusScreen::tell(std::size_t at) const {
  const playground::Status& status = supervisor_.statuses()[at];
  const playground::Component& component = supervisor_.components()[at];
  std::string line = translated("{}: {}", component.name, state_text(status));
  if (status.state == playground::State::ready)
    line += translated(", port {}, process {}", component.port, status.process);
  if (status.state == playground::State::died)
    line += translated(", {}; {}", translated_phrase(status.why.value_or("")), supervisor_.log_of(component).string());
  std::FILE* to = aside_ ? stderr : stdout;
  fmt::print(to, "{}\n", line);
  std::fflush(to);
}

void StatusScreen::draw() {
  drawn_ = clock_.now();
  Table table(columns({"COMPONENT", "STATE", "PORT", "PID", "RESTARTS", "SINCE", ""}));
  for (std::size_t at = 0; at < last_shown_.size(); ++at) {
    const playground::Status& status = supervisor_.statuses()[at];
    const playground::Component& component = supervisor_.components()[at];
    table.add({component.name, state_text(status), std::to_string(component.port), or_nothing(status.process),
               std::to_string(status.restarts), roughly(drawn_ - status.since),
               translated_phrase(status.why.value_or(""))});
  }
  const std::string text = table.to_text() + "\n" + below_;
  const std::size_t width = terminal_width();
  std::string screen = lines_ == 0 ? "" : fmt::format("\x1b[{}A\r\x1b[J", lines_);
  lines_ = 0;
  for (std::string_view line : split(text, '\n')) {
    // Shortens lines, because a line break of the terminal would move the table.
    screen += printable(line, width > 4 ? width - 4 : width);
    screen += '\n';
    ++lines_;
  }
  fmt::print("{}", screen);
  std::fflush(stdout);
}

}  // namespace cc::cli

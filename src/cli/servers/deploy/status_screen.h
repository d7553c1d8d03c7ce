// Shows the state of a playground's components: a table that is updated on a terminal, a line for each change
// elsewhere.
#pragma once

#include <functional>
#include <string>
#include <vector>

#include "base/clock.h"
#include "operations/playground/supervisor.h"

namespace cc::cli {

class StatusScreen {
 public:
  // On a terminal, the table is drawn on standard output. Otherwise the lines go to standard error if `log_to_stderr`.
  StatusScreen(const Clock& clock, const playground::Supervisor& supervisor, bool log_to_stderr);
  ~StatusScreen();  // the last table stays on the terminal
  StatusScreen(const StatusScreen&) = delete;
  StatusScreen& operator=(const StatusScreen&) = delete;

  void refresh();  // can be called often: draws once a second, and after changes
  void set_footer(std::string text) { footer_ = std::move(text); }

 private:
  void draw();
  void print_state_change(std::size_t component_index) const;

  const Clock& clock_;
  const playground::Supervisor& supervisor_;
  const bool interactive_, log_to_stderr_;
  std::vector<playground::ComponentState> last_states_;
  std::string footer_;
  SteadyTime last_drawn_at_{};
  std::size_t drawn_line_count_ = 0;
};

}  // namespace cc::cli

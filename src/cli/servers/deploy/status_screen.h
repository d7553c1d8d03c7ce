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
  // `below`: text under the table. On a terminal, the table is drawn on standard output. Otherwise the lines go to
  // standard error if `lines_aside`.
  StatusScreen(const Clock& clock, const playground::Supervisor& supervisor, bool lines_aside);
  ~StatusScreen();  // the last table stays on the terminal
  StatusScreen(const StatusScreen&) = delete;
  StatusScreen& operator=(const StatusScreen&) = delete;

  void show();  // can be called often: draws once a second, and after changes
  void say_below(std::string text) { below_ = std::move(text); }

 private:
  void draw();
  void tell(std::size_t at) const;

  const Clock& clock_;
  const playground::Supervisor& supervisor_;
  const bool screen_, aside_;
  std::vector<playground::State> last_shown_;
  std::string below_;
  Mono drawn_{};
  std::size_t lines_ = 0;  // number of drawn lines
};

}  // namespace cc::cli

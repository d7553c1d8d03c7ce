#include <poll.h>

#include <array>
#include <cerrno>
#include <cstdint>
#include <memory>
#include <optional>
#include <string>

#include <CLI/CLI.hpp>
#include <boost/json.hpp>
#include <fmt/format.h>

#include "base/crypto/crypto.h"
#include "base/mutex.h"
#include "base/text/shell_quote.h"
#include "base/text/table.h"
#include "cli/commands.h"
#include "cli/deferred_signals.h"
#include "cli/i18n.h"
#include "cli/servers/demo/example.h"
#include "cli/servers/demo/simulated_clients.h"
#include "cli/servers/demo/temporary_node.h"
#include "cli/session.h"
#include "cli/terminal.h"
#include "operations/deploy/steps/shell_script.h"

namespace cc::cli {
namespace demo {
namespace {

// The usual port is preferred, because the examples of the documentation name it.
Result<std::unique_ptr<TemporaryNode>> start_node(std::optional<std::uint16_t> port, const std::string& password) {
  constexpr std::uint16_t kDefaultPort = 8848;
  auto started = TemporaryNode::start(port.value_or(kDefaultPort), password);
  if (started || port || DeferredSignals::pending_signal() != 0) return started;
  return TemporaryNode::start(0, password);
}

std::string welcome_text(const std::string& console, const Path& env_file) {
  return tr("PetClinic runs in dev, staging and prod. Open the console:") + "\n\n  " + console + "\n\n" +
         tr("Things to try:\n"
            "  1. Publish a bad value, retries: -1, for petclinic-gateway in staging. One instance refuses it,\n"
            "     and the others never get it. Then publish retries: 3, and watch it roll out in steps.\n"
            "  2. Publish timeout: 3ms in the same config. It is valid, but requests fail, so it is stopped too.\n"
            "  3. Review and publish the change that is waiting for you.\n"
            "  4. Publish or stop the gray release of petclinic-gateway in prod.\n"
            "  5. Roll back one of the recent changes.") +
         "\n\n" + tr("To use the command line, run this in another terminal:") +
         fmt::format("\n  source {}\n  config-center list prod\n\n", shell_quote(env_file.string())) +
         tr("Ctrl-C ends the demo and deletes its data. Changes that the instances receive appear below.") + "\n";
}

// Returns an error if the node ends before a signal arrives.
Result<> wait_for_signal(const DeferredSignals& signals, const TemporaryNode& running) {
  std::array<pollfd, 2> fds{{{.fd = signals.wakeup_fd(), .events = POLLIN, .revents = 0},
                             {.fd = running.exit_fd(), .events = POLLIN, .revents = 0}}};
  while (::poll(fds.data(), fds.size(), -1) < 0 && errno == EINTR) {
  }
  if (DeferredSignals::pending_signal() != 0) return {};
  return fail(Code::unavailable, tr("the node exited"));
}

Result<> run_until_signal(Session& session, std::optional<std::uint16_t> port, const DeferredSignals& signals) {
  // Other users of this machine can reach the port, so the password is a real one.
  const std::string password = random_password(20);
  TRY(const auto running, start_node(port, password));
  const std::string& url = running->url();
  TRY(const DemoData example, seed_demo_data(url, password));
  const Path env_file = std::filesystem::absolute(running->directory() / "env");
  TRYV(write_file(env_file,
                  fmt::format("export CONFIG_CENTER_SERVER={} CONFIG_CENTER_TOKEN={}\n", url, example.demo_user_token),
                  0600));

  Mutex output_mutex;  // serializes the output
  const EventCallback on_event = [&](const std::string& message) {
    const MutexLock lock(output_mutex);
    if (session.output_format == OutputFormat::table)
      (void)write_stdout("  " + escape_lines_for_terminal(message) + "\n");
  };
  TRY(const auto actors, start_simulated_clients(url, example, on_event));

  // Browsers do not send a fragment to the server. console/src/api/session.ts logs in with it.
  const std::string console = fmt::format("{}/#demo={}", url, password);
  TRYV(session.print({{"console", console},
                      {"server", url},
                      {"username", kDemoUser},
                      {"password", password},
                      {"env_file", env_file.string()},
                      {"directory", env_file.parent_path().string()}},
                     welcome_text(console, env_file)));
  return wait_for_signal(signals, *running);
}

}  // namespace
}  // namespace demo

void add_demo_command(CLI::App& root, Session& session) {
  auto port = std::make_shared<std::optional<std::uint16_t>>();
  CLI::App* command = add_command(root, "demo", "Try config-center: a temporary node with sample data");
  command->add_option("--port", *port, "Port on 127.0.0.1; 0: a free one. Default: 8848, or a free one if it is taken")
      ->type_name("PORT");
  command->footer(format_examples({
      "config-center demo                    prints the console URL; Ctrl-C deletes all its data",
      "config-center demo --port 0 -o json   for scripts: prints the address and the password when it is ready",
  }));
  set_handler(*command, session, [&session, port]() -> Result<> {
    DeferredSignals signals;
    Result<> result = demo::run_until_signal(session, *port, signals);
    if (DeferredSignals::pending_signal() == 0) return result;
    signals.clear();  // it is the usual way to end, also during the start
    return {};
  });
}

}  // namespace cc::cli

#include "cli/servers/demo/temporary_node.h"

#include <sys/socket.h>
#include <sys/wait.h>
#include <system_error>
#include <unistd.h>

#include <cerrno>
#include <csignal>
#include <string_view>
#include <thread>

#include <fmt/format.h>

#include "cli/translated.h"
#include "net/http/errors.h"
#include "server/node/run.h"

namespace cc::cli::demo {
namespace {

constexpr std::string_view kUrlOfHost = "http://127.0.0.1:";

node::SettingSources isolated_settings(const Path& folder, std::uint16_t port, const std::string& password) {
  return {.config_path = "",
          .flags = {{"data_dir", (folder / "data").string()},
                    {"server.host", "127.0.0.1"},
                    {"server.port", std::to_string(port)},
                    {"server.workers", "2"},
                    {"monitoring.prometheus_port", "0"},
                    {"security.jwt_expiration", "30d"},
                    {"log.level", "error"},
                    {"log.format", "text"}},
          .environment = [password](const char* name) -> const char* {
            return std::string_view(name) == node::GivenPassword::kVariable ? password.c_str() : nullptr;
          },
          .all_variables = {}};
}

[[noreturn]] void remove_and_exit(const Path& folder) {
  // The node may create a file while the folder is emptied.
  for (int attempt = 0; attempt < 10; ++attempt)
    if (remove_tree(folder)) break;
  ::_exit(0);
}

// A node advises to change a setting, but this one reads no settings.
std::string failure_text(const Error& error) {
  if (!error.is<errors::ListenFailed>()) return translated_error(error);
  return translated_error(errors::ListenFailed{.address = std::string_view(error.values.at("address").as_string()),
                                               .port = error.values.at("port").to_number<std::uint16_t>(),
                                               .cause = std::string_view(error.values.at("cause").as_string()),
                                               .remedy = translated("choose another --port, or 0 for a free one")});
}

[[noreturn]] void run_child(int parent, const Path& folder, const node::SettingSources& settings) noexcept {
  ::setsid();  // signals for the terminal or the process group reach only the parent
  std::thread([&] {
    char none = 0;
    while (::read(parent, &none, 1) < 0 && errno == EINTR) {
    }
    remove_and_exit(folder);
  }).detach();
  const auto tell = [parent](const std::string& text) { ::send(parent, text.data(), text.size(), MSG_NOSIGNAL); };
  const auto ended =
      node::run_server(settings, [&](std::uint16_t port) { tell(fmt::format("{}{}", kUrlOfHost, port)); });
  if (!ended) tell(failure_text(ended.error()));
  remove_and_exit(folder);
}

std::unexpected<Error> node_not_started(const std::string& cause) {
  return fail(Code::unavailable, translated("cannot start the node: {}", cause));
}

}  // namespace

Result<std::unique_ptr<TemporaryNode>> TemporaryNode::start(std::uint16_t port, const std::string& password) {
  TRY(TempDirectory folder, TempDirectory::make());
  auto made = std::make_unique<TemporaryNode>(std::move(folder));
  const node::SettingSources settings = isolated_settings(made->folder(), port, password);
  int ends[2];
  if (::socketpair(AF_UNIX, SOCK_SEQPACKET | SOCK_CLOEXEC, 0, ends) != 0)
    return node_not_started(std::system_category().message(errno));
  made->socket_ = ends[0];
  made->child_ = ::fork();
  if (made->child_ == 0) {
    ::close(ends[0]);
    run_child(ends[1], made->folder(), settings);
  }
  const int fork_error = errno;
  ::close(ends[1]);
  if (made->child_ < 0) return node_not_started(std::system_category().message(fork_error));

  std::string message(4096, '\0');
  const ssize_t size = ::read(made->socket_, message.data(), message.size());
  if (size < 0) return node_not_started(std::system_category().message(errno));
  if (size == 0) return node_not_started(translated("the node exited"));
  message.resize(static_cast<std::size_t>(size));
  if (!message.starts_with(kUrlOfHost)) return node_not_started(message);
  made->url_ = std::move(message);
  return made;
}

TemporaryNode::~TemporaryNode() {
  if (child_ > 0) {
    ::kill(child_, SIGKILL);
    while (::waitpid(child_, nullptr, 0) < 0 && errno == EINTR) {
    }
  }
  if (socket_ >= 0) ::close(socket_);
}

}  // namespace cc::cli::demo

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

#include "base/system/thread_name.h"
#include "cli/i18n.h"
#include "net/http/errors.h"
#include "server/node/run_server.h"

namespace cc::cli::demo {
namespace {

constexpr std::string_view kLoopbackUrlPrefix = "http://127.0.0.1:";

node::SettingSources isolated_settings(const Path& directory, std::uint16_t port, const std::string& password) {
  return {.config_path = "",
          .flags = {{"data_dir", (directory / "data").string()},
                    {"server.host", "127.0.0.1"},
                    {"server.port", std::to_string(port)},
                    {"server.workers", "2"},
                    {"monitoring.prometheus_port", "0"},
                    {"security.jwt_expiration", "30d"},
                    {"log.level", "error"},
                    {"log.format", "text"}},
          .get_env = [password](const char* name) -> const char* {
            return std::string_view(name) == node::InitialAdminPassword::kEnvVariable ? password.c_str() : nullptr;
          },
          .environment_variable_names = {}};
}

[[noreturn]] void remove_and_exit(const Path& directory) {
  // The node may create a file while the directory is emptied.
  for (int attempt = 0; attempt < 10; ++attempt)
    if (remove_tree(directory)) break;
  ::_exit(0);
}

// A node advises to change a setting, but this one reads no settings.
std::string format_startup_error(const Error& error) {
  if (!error.is<errors::ListenFailed>()) return localize_error(error);
  return localize_error(errors::ListenFailed{.address = std::string_view(error.values.at("address").as_string()),
                                             .port = error.values.at("port").to_number<std::uint16_t>(),
                                             .cause = std::string_view(error.values.at("cause").as_string()),
                                             .remedy = tr("choose another --port, or 0 for a free one")});
}

[[noreturn]] void run_child(int parent_fd, const Path& directory, const node::SettingSources& settings) noexcept {
  ::setsid();  // signals for the terminal or the process group reach only the parent
  std::thread([&] {
    set_thread_name("cc-parent-watch");
    char byte = 0;
    while (::read(parent_fd, &byte, 1) < 0 && errno == EINTR) {
    }
    remove_and_exit(directory);
  }).detach();
  const auto notify_parent = [parent_fd](const std::string& text) {
    ::send(parent_fd, text.data(), text.size(), MSG_NOSIGNAL);
  };
  const auto result = node::run_server(
      settings, [&](std::uint16_t port) { notify_parent(fmt::format("{}{}", kLoopbackUrlPrefix, port)); });
  if (!result) notify_parent(format_startup_error(result.error()));
  remove_and_exit(directory);
}

std::unexpected<Error> node_start_error(const std::string& cause) {
  return fail(Code::unavailable, tr("cannot start the node: {}", cause));
}

}  // namespace

Result<std::unique_ptr<TemporaryNode>> TemporaryNode::start(std::uint16_t port, const std::string& password) {
  TRY(TempDirectory directory, TempDirectory::create());
  auto instance = std::make_unique<TemporaryNode>(std::move(directory));
  const node::SettingSources settings = isolated_settings(instance->directory(), port, password);
  int fds[2];
  if (::socketpair(AF_UNIX, SOCK_SEQPACKET | SOCK_CLOEXEC, 0, fds) != 0)
    return node_start_error(std::system_category().message(errno));
  instance->socket_fd_ = fds[0];
  instance->child_pid_ = ::fork();
  if (instance->child_pid_ == 0) {
    ::close(fds[0]);
    run_child(fds[1], instance->directory(), settings);
  }
  const int fork_error = errno;
  ::close(fds[1]);
  if (instance->child_pid_ < 0) return node_start_error(std::system_category().message(fork_error));

  std::string message(4096, '\0');
  const ssize_t size = ::read(instance->socket_fd_, message.data(), message.size());
  if (size < 0) return node_start_error(std::system_category().message(errno));
  if (size == 0) return node_start_error(tr("the node exited"));
  message.resize(static_cast<std::size_t>(size));
  if (!message.starts_with(kLoopbackUrlPrefix)) return node_start_error(message);
  instance->url_ = std::move(message);
  return instance;
}

TemporaryNode::~TemporaryNode() {
  if (child_pid_ > 0) {
    ::kill(child_pid_, SIGKILL);
    while (::waitpid(child_pid_, nullptr, 0) < 0 && errno == EINTR) {
    }
  }
  if (socket_fd_ >= 0) ::close(socket_fd_);
}

}  // namespace cc::cli::demo

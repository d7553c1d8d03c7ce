#include "server/node/control_socket.h"

#include <fcntl.h>
#include <sys/socket.h>
#include <sys/stat.h>
#include <sys/time.h>
#include <sys/un.h>
#include <system_error>
#include <unistd.h>

#include <cerrno>
#include <utility>

#include <boost/json.hpp>
#include <fmt/format.h>

#include "base/error_json.h"
#include "base/system/descriptor.h"
#include "base/text/text.h"
#include "model/sealed.h"
#include "server/identity/password.h"
#include "server/node/errors.h"
#include "server/node/leader/wait_for_log.h"
#include "server/node/logger.h"
#include "server/node/state_machine.h"
#include "server/service/secrets/key_rotation.h"
#include "store/proto/command.pb.h"

namespace cc::node {
namespace {

constexpr std::string_view kSocketName = "control.sock";
constexpr std::string_view kResetPassword = "reset-password";
constexpr std::string_view kFlush = "flush";
constexpr std::string_view kHealth = "health ";  // followed by a HealthQuestion
constexpr std::size_t kLongestMessage = 64u << 10;
constexpr std::chrono::seconds kToCommit{30}, kToSend{5};

std::unexpected<Error> socket_failure(const Phrase& doing, const Path& data_dir) {
  return fail(errors::ControlSocketFailed{
      .operation = doing, .path = (data_dir / kSocketName).string(), .cause = std::system_category().message(errno)});
}

// A socket address has room for 107 bytes. For a longer path, it refers to the open folder through /proc.
sockaddr_un address_in(const Path& data_dir, const Descriptor& folder) {
  sockaddr_un address{.sun_family = AF_UNIX, .sun_path = {}};
  std::string path = data_dir / kSocketName;
  if (path.size() >= sizeof address.sun_path) path = fmt::format("/proc/self/fd/{}/{}", folder.get(), kSocketName);
  path.copy(address.sun_path, sizeof address.sun_path - 1);
  return address;
}

void set_timeouts(int socket, std::chrono::seconds receive, std::chrono::seconds send) {
  const timeval to_receive{.tv_sec = receive.count(), .tv_usec = 0}, to_send{.tv_sec = send.count(), .tv_usec = 0};
  ::setsockopt(socket, SOL_SOCKET, SO_RCVTIMEO, &to_receive, sizeof to_receive);
  ::setsockopt(socket, SOL_SOCKET, SO_SNDTIMEO, &to_send, sizeof to_send);
}

// Each message is one packet.
Result<std::string> receive_packet(int socket) {
  std::string message(kLongestMessage, '\0');
  const ssize_t size = ::recv(socket, message.data(), message.size(), 0);
  if (size <= 0) return fail(errors::ControlSocketTimedOut{});
  message.resize(static_cast<std::size_t>(size));
  return message;
}

struct ControlContext {
  consensus::Log& log;
  const StateMachine& machine;
  const Clock& clock;
  const HealthCheck& check_health;
  uid_t by;
};

Result<> carry_out_reset(const ControlContext& asked, std::string_view user, std::string_view password,
                         const std::stop_token& stop) {
  TRYV(identity::check_password(password));
  log::Command command = system_command(asked.clock.wall());
  command.set_address(fmt::format("local user {}", asked.by));
  log::SetPassword& what = *command.mutable_set_password();
  what.set_name(std::string(user));
  what.set_reset(true);
  TRY(const std::string hash, identity::hash_password(std::string(password)));
  const sealing::KeyringPtr keyring = asked.machine.keyring();
  if (!keyring) return fail(service::no_encryption_yet());
  command.set_key_id(keyring->newest_id());
  what.set_password_hash(keyring->seal(place_of_password(user), hash));
  TRYV(propose_and_wait(asked.log, command.SerializeAsString(), kToCommit, stop));
  kLog.warn("a password was reset locally, without a login", {{"user", user}, {"by_uid", asked.by}});
  return {};
}

Result<> answer_to(const ControlContext& asked, std::string_view request, const std::stop_token& stop) {
  if (request == kFlush) return asked.log.flush(kToCommit);
  if (request.starts_with(kHealth) && request.size() == kHealth.size() + 1)
    return asked.check_health(static_cast<HealthQuestion>(request.back()));
  const auto parts = split(request, '\0');
  if (parts.size() != 3 || parts[0] != kResetPassword) return fail(errors::ControlRequestUnknown{});
  return carry_out_reset(asked, parts[1], parts[2], stop);
}

}  // namespace

Result<std::unique_ptr<ControlSocket>> ControlSocket::open(const Path& data_dir, consensus::Log& log,
                                                           const StateMachine& machine, const Clock& clock,
                                                           HealthCheck check_health) {
  const Descriptor folder(::open(data_dir.c_str(), O_PATH | O_DIRECTORY | O_CLOEXEC));
  if (folder.get() < 0) return socket_failure(errors::ControlSocketOpen{}, data_dir);
  // A killed node may have left its socket.
  ::unlinkat(folder.get(), std::string(kSocketName).c_str(), 0);
  Descriptor socket(::socket(AF_UNIX, SOCK_SEQPACKET | SOCK_CLOEXEC, 0));
  const sockaddr_un address = address_in(data_dir, folder);
  if (socket.get() < 0 || ::fchmod(socket.get(), 0600) != 0 ||
      ::bind(socket.get(), reinterpret_cast<const sockaddr*>(&address), sizeof address) != 0 ||
      ::listen(socket.get(), 4) != 0) {
    return socket_failure(errors::ControlSocketListen{}, data_dir);
  }
  return std::unique_ptr<ControlSocket>(
      new ControlSocket(socket.release(), data_dir / kSocketName, log, machine, clock, std::move(check_health)));
}

ControlSocket::ControlSocket(int socket, Path file, consensus::Log& log, const StateMachine& machine,
                             const Clock& clock, HealthCheck check_health)
    : socket_(socket),
      file_(std::move(file)),
      log_(log),
      machine_(machine),
      clock_(clock),
      check_health_(std::move(check_health)),
      thread_([this](const std::stop_token& stop) { run(stop); }) {}

ControlSocket::~ControlSocket() {
  thread_.request_stop();
  ::shutdown(socket_, SHUT_RDWR);  // ends accept()
  thread_.join();
  ::close(socket_);
  std::error_code ignored;
  std::filesystem::remove(file_, ignored);
}

void ControlSocket::run(const std::stop_token& stop) {
  while (!stop.stop_requested()) {
    const Descriptor caller(::accept4(socket_, nullptr, nullptr, SOCK_CLOEXEC));
    if (caller.get() < 0) {
      if (errno == EINTR || errno == ECONNABORTED) continue;
      return;
    }
    ucred who{};
    socklen_t size = sizeof who;
    if (::getsockopt(caller.get(), SOL_SOCKET, SO_PEERCRED, &who, &size) != 0) continue;
    if (who.uid != 0 && who.uid != ::geteuid()) continue;
    set_timeouts(caller.get(), kToSend, kToSend);
    const auto request = receive_packet(caller.get());
    if (!request) continue;
    const auto done =
        answer_to({.log = log_, .machine = machine_, .clock = clock_, .check_health = check_health_, .by = who.uid},
                  *request, stop);
    const std::string answer = done ? "ok" : boost::json::serialize(error_json(done.error()));
    ::send(caller.get(), answer.data(), answer.size(), MSG_NOSIGNAL);
  }
}

namespace {

// Sends the request to the running node, and waits for its answer.
Result<> ask_node(const Path& data_dir, const std::string& request) {
  const Descriptor folder(::open(data_dir.c_str(), O_PATH | O_DIRECTORY | O_CLOEXEC));
  if (folder.get() < 0) {
    return fail(
        errors::DataFolderOpenFailed{.folder = data_dir.string(), .cause = std::system_category().message(errno)});
  }
  const Descriptor socket(::socket(AF_UNIX, SOCK_SEQPACKET | SOCK_CLOEXEC, 0));
  const sockaddr_un address = address_in(data_dir, folder);
  if (::connect(socket.get(), reinterpret_cast<const sockaddr*>(&address), sizeof address) != 0) {
    if (errno == ECONNREFUSED || errno == ENOENT) {
      return fail(errors::NoNodeOnDataFolder{.folder = data_dir.string()});
    }
    return socket_failure(errors::ControlSocketConnect{}, data_dir);
  }
  set_timeouts(socket.get(), kToCommit + kToSend, kToSend);
  if (::send(socket.get(), request.data(), request.size(), MSG_NOSIGNAL) < 0)
    return socket_failure(errors::ControlSocketWrite{}, data_dir);
  TRY(const std::string answer, receive_packet(socket.get()));
  if (answer == "ok") return {};
  boost::system::error_code broken;
  auto error = error_from_json(boost::json::parse(answer, broken));
  if (!error) return fail(Code::internal, "cannot parse the response of the node");
  return fail(*std::move(error));
}

}  // namespace

Result<> reset_password(const Path& data_dir, const PasswordReset& reset) {
  return ask_node(data_dir, fmt::format("{1}{0}{2}{0}{3}", '\0', kResetPassword, reset.user, reset.password));
}

Result<> check_running_node(const Path& data_dir, HealthQuestion question) {
  return ask_node(data_dir, fmt::format("{}{}", kHealth, static_cast<char>(question)));
}

Result<> flush_running_node(const Path& data_dir) {
  const auto flushed = ask_node(data_dir, std::string(kFlush));
  if (flushed) return {};
  const Code code = flushed.error().code;
  // A stopped node has written everything.
  if (code == Code::unavailable || code == Code::not_found) return {};
  return flushed;
}

}  // namespace cc::node

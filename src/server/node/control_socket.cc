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
#include "base/system/thread_name.h"
#include "base/system/unique_fd.h"
#include "base/text/text.h"
#include "model/encrypted_content.h"
#include "server/identity/password.h"
#include "server/node/errors.h"
#include "server/node/logger.h"
#include "server/node/raft_future.h"
#include "server/node/state_machine.h"
#include "server/service/secrets/errors.h"
#include "server/service/secrets/key_rotation.h"
#include "store/proto/command.pb.h"

namespace cc::node {
namespace {

constexpr std::string_view kSocketName = "control.sock";
constexpr std::string_view kResetPassword = "reset-password";
constexpr std::string_view kFlush = "flush";
constexpr std::string_view kHealth = "health ";  // followed by a HealthProbe
constexpr std::size_t kMaxPacketBytes = 64u << 10;
constexpr std::chrono::seconds kControlCommitTimeout{30}, kControlSendTimeout{5};

std::unexpected<Error> socket_error(const LocalizedMessage& operation, const Path& data_dir) {
  return fail(errors::ControlSocketFailed{.operation = operation,
                                          .path = (data_dir / kSocketName).string(),
                                          .cause = std::system_category().message(errno)});
}

// A socket path is limited to 107 bytes. A longer one refers to the open directory through /proc instead.
sockaddr_un control_socket_address(const Path& data_dir, const UniqueFd& directory) {
  sockaddr_un address{.sun_family = AF_UNIX, .sun_path = {}};
  std::string path = data_dir / kSocketName;
  if (path.size() >= sizeof address.sun_path) path = fmt::format("/proc/self/fd/{}/{}", directory.get(), kSocketName);
  path.copy(address.sun_path, sizeof address.sun_path - 1);
  return address;
}

void set_timeouts(int socket, std::chrono::seconds receive, std::chrono::seconds send) {
  const timeval receive_timeout{.tv_sec = receive.count(), .tv_usec = 0},
      send_timeout{.tv_sec = send.count(), .tv_usec = 0};
  ::setsockopt(socket, SOL_SOCKET, SO_RCVTIMEO, &receive_timeout, sizeof receive_timeout);
  ::setsockopt(socket, SOL_SOCKET, SO_SNDTIMEO, &send_timeout, sizeof send_timeout);
}

// Each message is one packet.
Result<std::string> receive_packet(int socket) {
  std::string message(kMaxPacketBytes, '\0');
  const ssize_t size = ::recv(socket, message.data(), message.size(), 0);
  if (size <= 0) return fail(errors::ControlSocketTimedOut{});
  message.resize(static_cast<std::size_t>(size));
  return message;
}

}  // namespace

Result<std::unique_ptr<ControlSocket>> ControlSocket::open(const Path& data_dir, consensus::Log& log,
                                                           const StateMachine& state_machine, const Clock& clock,
                                                           HealthCheckHandler check_health) {
  const UniqueFd directory(::open(data_dir.c_str(), O_PATH | O_DIRECTORY | O_CLOEXEC));
  if (directory.get() < 0) return socket_error(errors::ControlSocketOpen{}, data_dir);
  // A killed node may have left its socket.
  ::unlinkat(directory.get(), std::string(kSocketName).c_str(), 0);
  UniqueFd socket(::socket(AF_UNIX, SOCK_SEQPACKET | SOCK_CLOEXEC, 0));
  const sockaddr_un address = control_socket_address(data_dir, directory);
  if (socket.get() < 0 || ::fchmod(socket.get(), 0600) != 0 ||
      ::bind(socket.get(), reinterpret_cast<const sockaddr*>(&address), sizeof address) != 0 ||
      ::listen(socket.get(), 4) != 0) {
    return socket_error(errors::ControlSocketListen{}, data_dir);
  }
  return std::unique_ptr<ControlSocket>(
      new ControlSocket(socket.release(), data_dir / kSocketName, log, state_machine, clock, std::move(check_health)));
}

ControlSocket::ControlSocket(int socket_fd, Path socket_path, consensus::Log& log, const StateMachine& state_machine,
                             const Clock& clock, HealthCheckHandler check_health)
    : socket_fd_(socket_fd),
      socket_path_(std::move(socket_path)),
      log_(log),
      state_machine_(state_machine),
      clock_(clock),
      check_health_(std::move(check_health)),
      thread_([this](const std::stop_token& stop) { run(stop); }) {}

ControlSocket::~ControlSocket() {
  thread_.request_stop();
  ::shutdown(socket_fd_, SHUT_RDWR);  // ends accept()
  thread_.join();
  ::close(socket_fd_);
  std::error_code ignored;
  std::filesystem::remove(socket_path_, ignored);
}

Result<> ControlSocket::handle_request(std::string_view request, uid_t peer_uid, const std::stop_token& stop) {
  if (request == kFlush) return log_.flush(kControlCommitTimeout);
  if (request.starts_with(kHealth) && request.size() == kHealth.size() + 1)
    return check_health_(static_cast<HealthProbe>(request.back()));
  const auto parts = split(request, '\0');
  if (parts.size() != 3 || parts[0] != kResetPassword) return fail(errors::ControlRequestUnknown{});

  const std::string_view user = parts[1], password = parts[2];
  TRYV(identity::validate_password_strength(password));
  log::Command command = make_system_command(clock_.wall_time());
  command.set_client_ip(fmt::format("local user {}", peer_uid));
  log::SetPassword& set_password = *command.mutable_set_password();
  set_password.set_name(std::string(user));
  set_password.set_reset(true);
  TRY(const std::string hash, identity::hash_password(std::string(password)));
  const encryption::KeyringPtr keyring = state_machine_.keyring();
  if (!keyring) return fail(errors::EncryptionNotReady{});
  command.set_encryption_key_id(keyring->latest_key_id());
  set_password.set_password_hash(keyring->encrypt(password_encryption_context(user), hash));
  TRYV(propose_and_wait(log_, command.SerializeAsString(), kControlCommitTimeout, stop));
  kLog.warn("a password was reset locally, without a login", {{"user", user}, {"by_uid", peer_uid}});
  return {};
}

void ControlSocket::run(const std::stop_token& stop) {
  set_thread_name("cc-control");
  while (!stop.stop_requested()) {
    const UniqueFd connection(::accept4(socket_fd_, nullptr, nullptr, SOCK_CLOEXEC));
    if (connection.get() < 0) {
      if (errno == EINTR || errno == ECONNABORTED) continue;
      return;
    }
    ucred peer{};
    socklen_t size = sizeof peer;
    if (::getsockopt(connection.get(), SOL_SOCKET, SO_PEERCRED, &peer, &size) != 0) continue;
    if (peer.uid != 0 && peer.uid != ::geteuid()) continue;
    set_timeouts(connection.get(), kControlSendTimeout, kControlSendTimeout);
    const auto request = receive_packet(connection.get());
    if (!request) continue;
    const auto result = handle_request(*request, peer.uid, stop);
    const std::string response = result ? "ok" : boost::json::serialize(error_to_json(result.error()));
    ::send(connection.get(), response.data(), response.size(), MSG_NOSIGNAL);
  }
}

namespace {

// Sends the request to the running node, and waits for its response.
Result<> send_control_request(const Path& data_dir, const std::string& request) {
  const UniqueFd directory(::open(data_dir.c_str(), O_PATH | O_DIRECTORY | O_CLOEXEC));
  if (directory.get() < 0) {
    return fail(errors::DataDirectoryOpenFailed{.directory = data_dir.string(),
                                                .cause = std::system_category().message(errno)});
  }
  const UniqueFd socket(::socket(AF_UNIX, SOCK_SEQPACKET | SOCK_CLOEXEC, 0));
  const sockaddr_un address = control_socket_address(data_dir, directory);
  if (::connect(socket.get(), reinterpret_cast<const sockaddr*>(&address), sizeof address) != 0) {
    if (errno == ECONNREFUSED || errno == ENOENT) {
      return fail(errors::NoNodeOnDataDirectory{.directory = data_dir.string()});
    }
    return socket_error(errors::ControlSocketConnect{}, data_dir);
  }
  set_timeouts(socket.get(), kControlCommitTimeout + kControlSendTimeout, kControlSendTimeout);
  if (::send(socket.get(), request.data(), request.size(), MSG_NOSIGNAL) < 0)
    return socket_error(errors::ControlSocketWrite{}, data_dir);
  TRY(const std::string response, receive_packet(socket.get()));
  if (response == "ok") return {};
  boost::system::error_code parse_error;
  auto error = error_from_json(boost::json::parse(response, parse_error));
  if (!error) return fail(Code::internal, "cannot parse the response of the node");
  return fail(*std::move(error));
}

}  // namespace

Result<> reset_password(const Path& data_dir, const ResetPasswordRequest& request) {
  return send_control_request(data_dir,
                              fmt::format("{1}{0}{2}{0}{3}", '\0', kResetPassword, request.user, request.password));
}

Result<> check_node_health(const Path& data_dir, HealthProbe probe) {
  return send_control_request(data_dir, fmt::format("{}{}", kHealth, static_cast<char>(probe)));
}

Result<> flush_state_file_if_running(const Path& data_dir) {
  const auto flushed = send_control_request(data_dir, std::string(kFlush));
  if (flushed) return {};
  const Code code = flushed.error().code;
  // A stopped node has written everything.
  if (code == Code::unavailable || code == Code::not_found) return {};
  return flushed;
}

}  // namespace cc::node

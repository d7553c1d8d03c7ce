#include "operations/deploy/hosts/connection.h"

#include <sys/stat.h>
#include <unistd.h>

#include <cerrno>
#include <filesystem>

#include <fmt/format.h>

#include "base/text/shell_quote.h"
#include "base/text/text.h"
#include "operations/deploy/hosts/errors.h"
#include "operations/deploy/steps/shell_script.h"

namespace cc::deploy {
namespace {

constexpr int kSshErrorStatus = 255;  // for errors of ssh itself, not of the command

// The bytes of a file, or a .tar with the content of a directory.
Result<std::string> read_or_pack(const Path& from, const Deadline& deadline) {
  std::error_code error;
  if (!std::filesystem::is_directory(from, error)) return read_file(from);
  TRY(ProcessResult packed, run_process({"tar", "-C", from.string(), "-cf", "-", "."}, "", deadline));
  if (packed.succeeded()) return std::move(packed.stdout_text);
  return fail(errors::UploadNotPacked{.path = from.string(), .cause = trim(packed.stderr_text)});
}

// Advice for an error message of ssh.
LocalizedMessage ssh_error_hint(std::string_view output) {
  if (output.contains("REMOTE HOST IDENTIFICATION HAS CHANGED")) return errors::SshHostKeyChanged{};
  if (output.contains("Host key verification failed")) return errors::SshHostKeyUnknown{};
  if (output.contains("Permission denied")) return errors::SshKeyRefused{};
  return errors::SshCheckAddress{};
}

class ShellConnection final : public HostConnection {
 public:
  // `ssh`: the arguments of ssh, without the command; empty for this machine.
  ShellConnection(std::string name, std::vector<std::string> ssh) : name_(std::move(name)), ssh_(std::move(ssh)) {}

  Result<> upload(const Path& from, const std::string& to, const Deadline& deadline) override {
    TRY(const std::string content, read_or_pack(from, deadline));
    std::vector<std::string> arguments = ssh_.empty() ? std::vector<std::string>{"sh", "-c"} : ssh_;
    arguments.push_back(fmt::format("umask 077 && cat >{0}.part && mv {0}.part {0}", shell_quote(to)));
    TRY(const ProcessResult result, run_process(arguments, content, deadline));
    if (result.succeeded()) return {};
    return fail(errors::UploadFailed{.from = from.string(), .to = to, .cause = trim(result.stderr_text)});
  }

  // A shell writes the output to the file, because it may be larger than memory.
  Result<> download(const std::string& from, const Path& to, const Deadline& deadline) override {
    std::vector<std::string> arguments{
        "sh", "-c", "umask 077; to=$1; shift; \"$@\" >\"$to.part\" && mv \"$to.part\" \"$to\"", "sh", to.string()};
    arguments.insert(arguments.end(), ssh_.begin(), ssh_.end());
    arguments.insert(arguments.end(), {"sh", "-s"});
    TRY(const ProcessResult result,
        run_process(arguments, wrap_as_root(make_host_script("steps", "print_file", {{"file", from}})), deadline));
    if (result.succeeded()) return {};
    return fail(errors::DownloadFailed{.path = from, .cause = trim(result.stderr_text)});
  }

  Result<ProcessResult> run(std::string_view script, const Deadline& deadline) override {
    if (ssh_.empty()) return run_process({"sh", "-s"}, script, deadline);
    std::vector<std::string> arguments = ssh_;
    arguments.emplace_back("sh -s");
    auto outcome = run_process(arguments, script, deadline);
    if (!outcome) return fail(std::move(outcome).error().with_context(name_));
    const ProcessResult& result = *outcome;
    if (result.exit_code != kSshErrorStatus) return outcome;
    const std::string_view output = trim(result.stderr_text);
    return fail(
        errors::HostUnreachable{.host = name_, .hint = ssh_error_hint(output), .cause = split(output, '\n').back()});
  }

 private:
  std::string name_;
  std::vector<std::string> ssh_;
};

// A directory for connection sockets. Only this user may write there: other users could otherwise connect to the hosts.
// Empty: no such directory, so connections are not shared.
Path ssh_control_dir() {
  std::error_code error;
  const Path directory = std::filesystem::temp_directory_path(error) / fmt::format("config-center-ssh-{}", ::getuid());
  struct stat found{};
  if (::mkdir(directory.c_str(), 0700) != 0 && errno != EEXIST) return {};
  const bool is_private = ::lstat(directory.c_str(), &found) == 0 && S_ISDIR(found.st_mode) &&
                          found.st_uid == ::getuid() && (found.st_mode & 0077) == 0;
  return is_private ? directory : Path();
}

std::string ssh_destination(const Host& host) {
  return host.ssh.user.empty() ? host.address : fmt::format("{}@{}", host.ssh.user, host.address);
}

}  // namespace

std::vector<std::string> ssh_arguments(const Topology& topology, const Host& host) {
  std::vector<std::string> arguments{"ssh",
                                     "-o",
                                     "BatchMode=yes",
                                     "-o",
                                     "StrictHostKeyChecking=yes",
                                     "-o",
                                     "ConnectTimeout=10",
                                     "-o",
                                     "ServerAliveInterval=5",
                                     "-o",
                                     "ServerAliveCountMax=3"};
  // All commands for a host share one connection, which closes a minute after the last command.
  if (const Path shared = ssh_control_dir(); !shared.empty()) {
    arguments.insert(arguments.end(), {"-o", "ControlMaster=auto", "-o", "ControlPersist=60", "-o",
                                       fmt::format("ControlPath={}/%C", shared.string())});
  }
  if (host.ssh.port != 0) arguments.insert(arguments.end(), {"-p", std::to_string(host.ssh.port)});
  if (!host.ssh.key_file.empty()) arguments.insert(arguments.end(), {"-i", host.ssh.key_file});
  if (!host.ssh.jump_host.empty()) {
    const Host* jump = topology.find_host(host.ssh.jump_host);
    arguments.insert(arguments.end(), {"-J", jump != nullptr ? ssh_destination(*jump) : host.ssh.jump_host});
  }
  arguments.insert(arguments.end(), {"--", ssh_destination(host)});
  return arguments;
}

std::unique_ptr<HostConnection> connect_to_host(const Topology& topology, const Host& host) {
  return std::make_unique<ShellConnection>(host.name,
                                           host.local ? std::vector<std::string>() : ssh_arguments(topology, host));
}

}  // namespace cc::deploy

#include "operations/deploy/hosts/connection.h"

#include <sys/stat.h>
#include <unistd.h>

#include <cerrno>
#include <filesystem>

#include <fmt/format.h>

#include "base/text/text.h"
#include "operations/deploy/hosts/errors.h"
#include "operations/deploy/steps/shell_script.h"

namespace cc::deploy {
namespace {

constexpr int kStatusOfSsh = 255;  // for errors of ssh itself, not of the command

// The bytes of a file, or a .tar with the content of a folder.
Result<std::string> content_of(const Path& from, const Deadline& until) {
  std::error_code error;
  if (!std::filesystem::is_directory(from, error)) return read_file(from);
  TRY(ProcessResult packed, run_process({"tar", "-C", from.string(), "-cf", "-", "."}, "", until));
  if (packed.good()) return std::move(packed.output);
  return fail(errors::UploadNotPacked{.path = from.string(), .cause = trim(packed.errors)});
}

Result<> put_with(std::vector<std::string> program, const Path& from, const std::string& to, const Deadline& until) {
  TRY(const std::string content, content_of(from, until));
  program.push_back(fmt::format("umask 077 && cat >{0}.part && mv {0}.part {0}", shell_word(to)));
  TRY(const ProcessResult finished, run_process(program, content, until));
  if (finished.good()) return {};
  return fail(errors::UploadFailed{.from = from.string(), .to = to, .cause = trim(finished.errors)});
}

// A shell writes the output to the file, because it may be larger than memory.
Result<> get_with(const std::vector<std::string>& program, const std::string& from, const Path& to,
                  const Deadline& until) {
  std::vector<std::string> arguments{
      "sh", "-c", "umask 077; to=$1; shift; \"$@\" >\"$to.part\" && mv \"$to.part\" \"$to\"", "sh", to.string()};
  arguments.insert(arguments.end(), program.begin(), program.end());
  arguments.insert(arguments.end(), {"sh", "-s"});
  TRY(const ProcessResult finished,
      run_process(arguments, as_root(host_script("steps", "print_file", {{"file", from}})), until));
  if (finished.good()) return {};
  return fail(errors::DownloadFailed{.path = from, .cause = trim(finished.errors)});
}

class Local final : public Connection {
 public:
  Result<ProcessResult> run(std::string_view script, const Deadline& until) override {
    return run_process({"sh", "-s"}, script, until);
  }
  Result<> put(const Path& from, const std::string& to, const Deadline& until) override {
    return put_with({"sh", "-c"}, from, to, until);
  }
  Result<> get(const std::string& from, const Path& to, const Deadline& until) override {
    return get_with({}, from, to, until);
  }
};

// Advice for an error message of ssh.
Phrase advice_on(std::string_view said) {
  if (said.contains("REMOTE HOST IDENTIFICATION HAS CHANGED")) return errors::SshHostKeyChanged{};
  if (said.contains("Host key verification failed")) return errors::SshHostKeyUnknown{};
  if (said.contains("Permission denied")) return errors::SshKeyRefused{};
  return errors::SshCheckAddress{};
}

class BySsh final : public Connection {
 public:
  // `arguments`: the arguments of ssh, without the command.
  BySsh(std::string name, std::vector<std::string> arguments)
      : name_(std::move(name)), arguments_(std::move(arguments)) {}

  Result<> put(const Path& from, const std::string& to, const Deadline& until) override {
    return put_with(arguments_, from, to, until);
  }

  Result<> get(const std::string& from, const Path& to, const Deadline& until) override {
    return get_with(arguments_, from, to, until);
  }

  Result<ProcessResult> run(std::string_view script, const Deadline& until) override {
    std::vector<std::string> arguments = arguments_;
    arguments.emplace_back("sh -s");
    auto answered = run_process(arguments, script, until);
    if (!answered) return fail(std::move(answered).error().with_context(name_));
    const ProcessResult& finished = *answered;
    if (finished.status != kStatusOfSsh) return answered;
    const std::string_view said = trim(finished.errors);
    return fail(errors::HostUnreachable{
        .host = name_,
        .hint = advice_on(said),
        .cause = said.substr(said.rfind('\n') == std::string_view::npos ? 0 : said.rfind('\n') + 1)});
  }

 private:
  std::string name_;
  std::vector<std::string> arguments_;
};

// A folder for connection sockets. Only this user may write there: other users could otherwise connect to the hosts.
// Empty: no such folder, so connections are not shared.
Path folder_of_connections() {
  std::error_code error;
  const Path folder = std::filesystem::temp_directory_path(error) / fmt::format("config-center-ssh-{}", ::getuid());
  struct stat found{};
  if (::mkdir(folder.c_str(), 0700) != 0 && errno != EEXIST) return {};
  const bool ours = ::lstat(folder.c_str(), &found) == 0 && S_ISDIR(found.st_mode) && found.st_uid == ::getuid() &&
                    (found.st_mode & 0077) == 0;
  return ours ? folder : Path();
}

std::string target_of(const Host& host) {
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
  if (const Path shared = folder_of_connections(); !shared.empty()) {
    arguments.insert(arguments.end(), {"-o", "ControlMaster=auto", "-o", "ControlPersist=60", "-o",
                                       fmt::format("ControlPath={}/%C", shared.string())});
  }
  if (host.ssh.port != 0) arguments.insert(arguments.end(), {"-p", std::to_string(host.ssh.port)});
  if (!host.ssh.key.empty()) arguments.insert(arguments.end(), {"-i", host.ssh.key});
  if (!host.ssh.jump.empty()) {
    const Host* jump = topology.find_host(host.ssh.jump);
    arguments.insert(arguments.end(), {"-J", jump != nullptr ? target_of(*jump) : host.ssh.jump});
  }
  arguments.insert(arguments.end(), {"--", target_of(host)});
  return arguments;
}

std::unique_ptr<Connection> connect(const Topology& topology, const Host& host) {
  if (host.local) return std::make_unique<Local>();
  return std::make_unique<BySsh>(host.name, ssh_arguments(topology, host));
}

}  // namespace cc::deploy

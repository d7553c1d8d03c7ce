#include "cli/configs/seen_releases.h"

#include <system_error>

#include <algorithm>
#include <filesystem>
#include <fstream>
#include <set>

#include <boost/json.hpp>
#include <fmt/format.h>
#include <fmt/ranges.h>

#include "base/crypto/crypto.h"
#include "base/text/text.h"
#include "cli/configs/git_source.h"
#include "cli/credential_store.h"
#include "cli/session.h"

namespace cc::cli {
namespace {

namespace fs = std::filesystem;

// The subject of a JWT, which stays the same after a new login, or else the part of an access key before its secret.
std::string token_owner(std::string_view token) {
  const auto parts = split(token, '.');
  if (parts.size() != 3) return std::string(token.substr(0, token.find('_', token.find('_') + 1)));
  boost::system::error_code error;
  const boost::json::value claims = boost::json::parse(from_base64url(parts[1]).value_or(""), error);
  const boost::json::value* const subject = claims.is_object() ? claims.get_object().if_contains("sub") : nullptr;
  return subject != nullptr && subject->is_string() ? std::string(subject->get_string()) : "";
}

constexpr int kMaxDirectoryDepth = 3;  // an environment, an application and a cluster

// Returns the first `depth` parts of an address, with the slash after them.
std::string_view directory_of(std::string_view address, int depth) {
  std::size_t size = 0;
  while (depth-- > 0)
    size = address.find('/', size) + 1;
  return address.substr(0, size);
}

}  // namespace

SeenReleases SeenReleases::for_session(Session& session) {
  if (is_running_in_ci()) return {{}, {}, {}};
  return {user_directory("XDG_STATE_HOME", ".local/state") / "releases",
          session.server_urls().value_or(std::vector<std::string>()), token_owner(session.token().value_or(""))};
}

std::optional<SeenRelease> SeenReleases::find(std::string_view address) const {
  if (auto own = read(address)) return own;
  std::optional<SeenRelease> latest;
  for (int depth = 1; depth <= kMaxDirectoryDepth; ++depth) {
    const std::optional<SeenRelease> shared = read(directory_of(address, depth));
    if (shared && (!latest || shared->revision > latest->revision)) latest = shared;
  }
  return latest;
}

std::optional<SeenRelease> SeenReleases::read(std::string_view name) const {
  std::optional<SeenRelease> latest;
  auto latest_time = fs::file_time_type::min();
  for (const std::string& server : servers_) {
    const Path path = file(server, name);
    std::error_code error;
    const fs::file_time_type time = fs::last_write_time(path, error);
    SeenRelease release;
    std::ifstream in(path);
    if (error || time < latest_time || !(in >> release.number >> release.revision)) continue;
    for (ReleaseNumber number = 0; in >> number;)
      release.key_edits.push_back(number);
    latest = release;
    latest_time = time;
  }
  return latest;
}

void SeenReleases::remember(std::string_view address, const SeenRelease& release) {
  if (release != SeenRelease()) write(address, release);
}

void SeenReleases::remember_no_release(std::string_view address) {
  write(address, {});
}

void SeenReleases::remember_directories(const std::vector<std::string>& addresses, Revision revision) {
  std::set<std::string_view> directories;
  for (int depth = kMaxDirectoryDepth; depth >= 1 && (directories.empty() || directories.size() > kMaxFiles / 2);
       --depth) {
    directories.clear();
    for (const std::string& address : addresses)
      directories.insert(directory_of(address, depth));
  }
  for (const std::string_view directory : directories)
    remember(directory, {.revision = revision});
  for (const std::string& address : addresses)
    forget(address);
}

void SeenReleases::write(std::string_view name, const SeenRelease& release) {
  if (servers_.empty() || !make_directories(directory_, 0700)) return;
  for (const std::string& server : servers_) {
    const Path path = file(server, name), temporary = directory_ / random_id();
    std::error_code error;
    if (!fs::exists(path, error)) make_room();
    // Unlike write_file(), this does not make each `get` wait for the disk.
    std::ofstream out(temporary);
    out << fmt::format("{} {} {}\n", release.number, release.revision, fmt::join(release.key_edits, " "));
    out.close();
    if (out) fs::rename(temporary, path, error);
    if (!out || error) {
      // On a full disk, an outdated memory would refuse each publish.
      fs::remove(temporary, error);
      fs::remove(path, error);
    }
  }
}

void SeenReleases::remember_base(std::string_view address, ReleaseNumber base_release) {
  if (base_release != 0)
    remember(address, {.number = base_release, .key_edits = find(address).value_or(SeenRelease()).key_edits});
}

void SeenReleases::remember_if_unknown(std::string_view address, const SeenRelease& release) {
  if (!find(address)) remember(address, release);
}

void SeenReleases::remember_key_edit(std::string_view address, ReleaseNumber release_number) {
  constexpr std::size_t kMaxKeyEdits = 100;
  std::optional<SeenRelease> seen = find(address);
  if (!seen || release_number == 0 || seen->key_edits.size() >= kMaxKeyEdits) return;
  seen->key_edits.push_back(release_number);
  remember(address, *seen);
}

void SeenReleases::forget(std::string_view address) {
  std::error_code error;
  for (const std::string& server : servers_)
    fs::remove(file(server, address), error);
}

Path SeenReleases::file(std::string_view server, std::string_view address) const {
  // A digest would make each `get` start OpenSSL, which takes longer than its request.
  return directory_ / fmt::format("{:016x}", hash64(fmt::format("{}\n{}\n{}", server, user_, address)));
}

void SeenReleases::make_room() {
  if (file_count_ && ++*file_count_ <= kMaxFiles) return;
  std::vector<std::pair<fs::file_time_type, Path>> files;
  std::error_code error;
  for (fs::directory_iterator entry(directory_, error); !error && entry != fs::directory_iterator();
       entry.increment(error))
    files.emplace_back(fs::file_time_type(), entry->path());
  file_count_ = files.size() + 1;
  if (*file_count_ <= kMaxFiles) return;
  for (auto& [time, path] : files)
    time = fs::last_write_time(path, error);
  std::ranges::sort(files);
  // A quarter goes at once, so that the files are seldom sorted.
  constexpr std::size_t kKeptFiles = kMaxFiles / 4 * 3;
  files.resize(files.size() - kKeptFiles);
  for (const auto& [time, path] : files)
    fs::remove(path, error);
  file_count_ = kKeptFiles + 1;
}

}  // namespace cc::cli

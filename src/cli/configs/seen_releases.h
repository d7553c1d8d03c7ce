// Remembers which release of each config the user last read or wrote, in $XDG_STATE_HOME/config-center/releases.
//
// Each server, user and config has a file of its own with a few numbers, so concurrent commands need no lock. The
// memory is only a safeguard: if it cannot be read or written, nothing fails.
#pragma once

#include <cstddef>
#include <optional>
#include <string>
#include <string_view>
#include <utility>
#include <vector>

#include "base/system/file.h"
#include "model/types.h"

namespace cc::cli {

class Session;

// All members are zero or empty if the user saw that the config had never existed.
struct SeenRelease {
  ReleaseNumber number = 0;  // 0 if only the revision is known
  Revision revision = 0;     // tells it from the release that has its number after a restore; 0 if it is not known
  std::vector<ReleaseNumber> key_edits{};  // later releases that the user has made with `set`, and not from a file
  bool operator==(const SeenRelease&) const = default;
};

class SeenReleases {
 public:
  // Beyond this, the files that were written longest ago are deleted.
  static constexpr std::size_t kMaxFiles = 2000;

  // `servers` are the URLs of one installation.
  SeenReleases(Path directory, std::vector<std::string> servers, std::string user)
      : directory_(std::move(directory)), servers_(std::move(servers)), user_(std::move(user)) {}
  // Sends no request. Remembers nothing in a pipeline: its files come from Git, and the node compares them with those
  // of its earlier runs.
  static SeenReleases for_session(Session& session);

  bool is_enabled() const { return !servers_.empty(); }
  // Falls back on what remember_directories() has recorded for a directory above `address`.
  std::optional<SeenRelease> find(std::string_view address) const;
  // Does nothing if `release` has neither a number nor a revision.
  void remember(std::string_view address, const SeenRelease& release);
  // For a file that creates a config which has never existed.
  void remember_no_release(std::string_view address);
  // For so many configs that their own records would push all else out of the memory. Their directories get records
  // instead, which say that all up to `revision` was seen.
  void remember_directories(const std::vector<std::string>& addresses, Revision revision);
  // For a file that was sent with this base. Keeps SeenRelease::key_edits.
  void remember_base(std::string_view address, ReleaseNumber base_release);
  // For a write that was not made from a file, such as `set`: the user's file is still based on the earlier release.
  void remember_if_unknown(std::string_view address, const SeenRelease& release);
  // Adds to SeenRelease::key_edits.
  void remember_key_edit(std::string_view address, ReleaseNumber release_number);
  void forget(std::string_view address);

 private:
  std::optional<SeenRelease> read(std::string_view name) const;
  void write(std::string_view name, const SeenRelease& release);
  Path file(std::string_view server, std::string_view address) const;
  void make_room();

  Path directory_;
  std::vector<std::string> servers_;
  std::string user_;
  std::optional<std::size_t> file_count_;  // counted when the first file is added
};

}  // namespace cc::cli

// The directory of a playground, permanent or temporary, and its files.
#pragma once

#include "operations/playground/component_group.h"

namespace cc::playground {

// Removes a temporary directory when it is destroyed. Movable.
class Workspace {
 public:
  static Result<Workspace> make_temporary();
  // Opens a permanent directory, and creates it if it is missing.
  static Result<Workspace> open(const Path& path);
  ~Workspace();
  Workspace(Workspace&& other) noexcept;
  Workspace& operator=(Workspace&&) = delete;
  const Path& path() const { return path_; }
  Path log_dir() const { return path_ / "logs"; }

 private:
  Workspace(Path path, bool temporary) : path_(std::move(path)), temporary_(temporary) {}
  Path path_;
  bool temporary_;
};

// The user for PostgreSQL if the playground runs as root: postgres, otherwise `nobody`. nullopt for other users.
// Returns an error if that user cannot enter `directory`.
Result<std::optional<SystemUser>> find_database_user(const Path& directory);

// Creates the directories and files of the components.
Result<> write_component_files(const ComponentGroup& group, const Path& log_dir);

// Removes shared memory of killed PostgreSQL servers in this directory.
void remove_stale_shared_memory(const Path& directory);

}  // namespace cc::playground

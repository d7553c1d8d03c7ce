// The folder of a playground, permanent or temporary, and its files.
#pragma once

#include "operations/playground/component_group.h"

namespace cc::playground {

// Removes a temporary folder when it is destroyed. Movable.
class Folder {
 public:
  static Result<Folder> make_temporary();
  // Opens a permanent folder, and creates it if it is missing.
  static Result<Folder> keep(const Path& path);
  ~Folder();
  Folder(Folder&& other) noexcept;
  Folder& operator=(Folder&&) = delete;
  const Path& path() const { return path_; }
  Path logs() const { return path_ / "logs"; }

 private:
  Folder(Path path, bool temporary) : path_(std::move(path)), temporary_(temporary) {}
  Path path_;
  bool temporary_;
};

// The user for PostgreSQL if the playground runs as root: postgres, otherwise `nobody`. nullopt for other users.
// Returns an error if that user cannot enter `folder`.
Result<std::optional<User>> database_user(const Path& folder);

// Creates the folders and files of the components.
Result<> write(const ComponentGroup& part, const Path& logs);

// Removes shared memory of killed PostgreSQL servers in this folder.
void forget_shared_memory(const Path& folder);

}  // namespace cc::playground

// What a restore keeps from the state that it replaces: who may do what, what is secret, and what has happened
// (decision 0092). These tables are taken whole, so no kind of access or rule needs code of its own.
#pragma once

#include <string>
#include <string_view>
#include <vector>

#include <SQLiteCpp/Database.h>

#include "base/result.h"
#include "model/types.h"
#include "store/state/restore/restore.h"

namespace cc::state {

class ApplyContext;
class Database;

// Returns the present of a state as a compressed SQLite database. Of the audit log, it has only the records that a
// backup at `backup_revision` lacks.
std::string export_present(Database& state, Revision backup_revision);

// The methods throw like those of Database.
class Present {
 public:
  // `exported` is a result of export_present(), also of another release.
  explicit Present(std::string_view exported);

  // Returns false if the present comes from the restore of an older backup, and lacks what happened between the two.
  bool includes_backup();
  // Replaces the access and the rules of the backup in `context`, and completes its audit log. Environments and
  // applications that the backup's contents need, and that have been deleted since, stay, closed to anonymous readers.
  Result<> carry_over(ApplyContext& context);

  // These two know only the configs that have changed since the backup, including deleted ones.
  bool is_secret(const std::string& address);
  std::vector<ContentWithSecrets> list_contents_with_secrets(const std::string& address);

 private:
  void detach_deleted_users(ApplyContext& context);
  Result<> repeat_verdicts(ApplyContext& context);
  void make_drafts_secret(ApplyContext& context);

  SQLite::Database tables_;
};

}  // namespace cc::state

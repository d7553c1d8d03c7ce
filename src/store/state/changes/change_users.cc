#include "store/state/changes/change_users.h"

#include <algorithm>
#include <utility>

#include "model/roles.h"
#include "store/state/changes/change_rows.h"

namespace cc::state {
namespace {

// Precedes the name of a deleted user. Names of users cannot contain '/'.
constexpr std::string_view kDeletedUserPrefix = "deleted/";

bool names_actor(const Change& change, const std::string& actor) {
  const auto is_in = [&](const std::vector<std::string>& names) { return std::ranges::count(names, actor) != 0; };
  return change.author == actor || change.owner == actor || change.publisher == actor || is_in(change.authors) ||
         is_in(change.reviewers) ||
         std::ranges::any_of(change.edits, [&](const Edit& edit) { return is_in(edit.approvals); });
}

}  // namespace

void add_author(Database& db, Change& change, const std::string& actor) {
  std::vector<std::string> names{actor};
  if (const std::string key(parse_access_key_actor(actor).id); !key.empty())
    names.push_back(db.query_string("SELECT created_by FROM access_key WHERE id = ?", key));
  for (std::string& name : names) {
    if (!name.empty() && std::ranges::count(change.authors, name) == 0) change.authors.push_back(std::move(name));
  }
}

std::vector<Change> find_changes_naming(Database& db, const std::string& actor) {
  // The query finds a superset, so that few changes have to be read.
  std::vector<Change> found = load_rows<kChangeTable,
                                        "INDEXED BY change_active WHERE active AND (?1 IN (change.author, owner, "
                                        "publisher) OR instr(authors || reviewers, ?1) OR EXISTS (SELECT 1 FROM "
                                        "change_edit e WHERE e.change = number AND instr(approvals, ?1)))">(db, actor);
  found = with_edits(db, std::move(found));
  std::erase_if(found, [&](const Change& change) { return !names_actor(change, actor); });
  return found;
}

void detach_deleted_user(ApplyContext& context, const std::string& user) {
  Database& db = context.db;
  const std::string deleted = std::string(kDeletedUserPrefix) + user;
  db.execute("UPDATE draft SET author = ? WHERE author = ?", deleted, user);
  db.execute("UPDATE access_key SET created_by = ? WHERE created_by = ?", deleted, user);
  db.execute("UPDATE subscription SET created_by = ? WHERE created_by = ?", deleted, user);
  db.execute("UPDATE subscription SET owner = ? WHERE owner = ?", deleted, user);
  // The names in a comment decide who may read it.
  db.execute(
      "UPDATE change_event SET user = iif(user = ?2, ?1, user), "
      "content_author = iif(content_author = ?2, ?1, content_author) WHERE key <> '' AND ?2 IN (user, content_author) "
      "AND change IN (SELECT number FROM change INDEXED BY change_active WHERE active)",
      deleted, user);
  for (Change& change : find_changes_naming(db, user)) {
    for (std::string* const name : {&change.author, &change.owner, &change.publisher}) {
      if (*name == user) *name = deleted;
    }
    std::ranges::replace(change.authors, user, deleted);
    std::erase(change.reviewers, user);
    write_change(db, change);
    for (Edit& edit : change.edits) {
      if (edit.author == user) edit.author = deleted;
      std::erase(edit.approvals, user);
      update_edit(db, change.number, edit);
    }
  }
}

void record_deleted_sso_author(Database& db, const std::string& user, const std::string& account) {
  for (Change& change : find_changes_naming(db, user)) {
    if (std::ranges::count(change.authors, user) == 0) continue;
    change.deleted_sso_authors.push_back(account);
    write_change(db, change);
  }
}

void relink_sso_author(Database& db, const std::string& user, const std::string& account) {
  for (Change& change :
       load_rows<kChangeTable, "INDEXED BY change_active WHERE active AND deleted_sso_authors <> ''">(db)) {
    if (std::ranges::count(change.deleted_sso_authors, account) == 0) continue;
    change.authors.push_back(user);
    write_change(db, change);
  }
}

}  // namespace cc::state

#include "store/state/sqlite/administrator_passwords.h"

#include "store/state/sqlite/database.h"
#include "store/state/sqlite/reader_pool.h"

namespace cc::state {

Result<AdministratorPasswords> read_administrator_passwords(const Path& state_file) {
  return catch_sqlite_errors(state_file, [&]() -> Result<AdministratorPasswords> {
    const auto database = open_read_connection(state_file);
    database->execute_script("BEGIN");  // all queries see one state; ended by closing the connection
    AdministratorPasswords found;
    found.wrapped_keyring = database->query_string("SELECT wrapped FROM keyring");
    for (RowCursor rows =
             database->query("SELECT u.name, u.password_hash FROM role_grant g JOIN user u ON u.name = g.user "
                             "WHERE g.role = 'admin' AND g.environment = '' AND g.application = '' AND g.team = '' "
                             "AND NOT u.disabled AND length(u.password_hash) > 0 ORDER BY u.name");
         rows.next();) {
      found.entries.push_back({.user = rows.get_string(0), .encrypted_hash = rows.get_string(1)});
    }
    return found;
  });
}

}  // namespace cc::state

#include "store/state/tables/identity_rows.h"

#include <unordered_map>
#include <utility>

#include "base/text/text.h"
#include "store/state/sqlite/table_statements.h"
#include "store/state/tables/environment_rows.h"
#include "store/state/tables/grant_rows.h"
#include "store/state/tables/record_table.h"
#include "store/state/tables/team_rows.h"

namespace cc::state {
namespace {

struct RoleCodec {
  static void read(const RowCursor& rows, int index, Role& value) {
    value = parse_role(rows.get_string_view(index)).value_or(Role::viewer);
  }
};

// Without `grants`.
constexpr auto kUserTable = make_table<User, 1>(
    "user", column("name", &User::name), column("display_name", &User::display_name),
    column("password_hash", &User::password_hash), column("disabled", &User::disabled),
    column("created", &User::created_at), column("token_epoch", &User::token_epoch),
    column("revision", &User::revision), column("account", &User::external_account),
    column<LineListCodec>("group_names", &User::groups), column("password_reset", &User::password_reset_at),
    column("disabled_by_directory", &User::disabled_by_directory), column("confirmed", &User::confirmed_at));

// Without `paused`.
constexpr auto kAccessKeyTable = make_table<AccessKey, 1>(
    "access_key", column("id", &AccessKey::id), column("secret_hash", &AccessKey::secret_hash),
    column("sealed", &AccessKey::token), column("description", &AccessKey::description),
    column<LineListCodec>("applications", &AccessKey::applications), column("environment", &AccessKey::environment),
    column<LineListCodec>("addresses", &AccessKey::allowed_ips), column("expires", &AccessKey::expires_at),
    column("revoked", &AccessKey::revoked), column("created_by", &AccessKey::created_by),
    column("created", &AccessKey::created_at), column("revision", &AccessKey::revision),
    column<RoleCodec>("role", &AccessKey::role), column("secrets", &AccessKey::can_read_secrets),
    column("delegated", &AccessKey::delegated), column("name", &AccessKey::name),
    column("shared_secrets", &AccessKey::can_read_shared_secrets), column("team", &AccessKey::team));

// Sets AccessKey::paused.
std::vector<AccessKey> mark_paused_keys(Database& database, std::vector<AccessKey> keys) {
  std::unordered_map<std::string, std::vector<Grant>> grants;
  for (AccessKey& key : keys) {
    if (key.revoked || !key.requires_creator_permissions()) continue;
    const auto [creator_grants, is_new] = grants.try_emplace(key.created_by);
    if (is_new) creator_grants->second = load_effective_grants(database, key.created_by);
    const auto is_missing = [&](Permission permission, const AccessScope& scope) {
      return !is_granted(database, creator_grants->second, permission, scope);
    };
    // A creator without a row has no permissions to lose: the keys of a deleted user were revoked.
    key.paused = is_access_key_creation_denied(key, is_missing) &&
                 database.has_row("SELECT 1 FROM user WHERE name = ?", key.created_by);
  }
  return keys;
}

#define CC_GRANT_COLUMNS "SELECT role, environment, application, team, user FROM role_grant "

Result<> add_grant(const RowCursor& rows, User& user) {
  TRY(const Role role, parse_role(rows.get_string_view(0)));
  user.grants.push_back({role, {rows.get_string(1), rows.get_string(2), rows.get_string(3)}});
  return {};
}

}  // namespace

std::optional<User> find_user(Database& database, const std::string& name) {
  return find_row<kUserTable, "WHERE name = ?">(database, name);
}

std::vector<AccessKey> load_keys_created_by(Database& database, const std::string& user, Timestamp now) {
  return load_rows<kAccessKeyTable,
                   "WHERE created_by = ? AND revoked = 0 AND (expires IS NULL OR expires > ?) ORDER BY id">(
      database, user, to_unix_ms(now));
}

Result<std::vector<User>> load_users(Database& database) {
  std::vector<User> users = load_rows<kUserTable, "ORDER BY name">(database);
  std::unordered_map<std::string, std::size_t> index_by_name;
  for (std::size_t i = 0; i < users.size(); ++i)
    index_by_name.emplace(users[i].name, i);
  RowCursor grants = database.query(CC_GRANT_COLUMNS "ORDER BY user, role, environment, application, team");
  while (grants.next()) {
    if (const auto user = index_by_name.find(grants.get_string(4)); user != index_by_name.end())
      TRYV(add_grant(grants, users[user->second]));
  }
  return users;
}

Result<std::vector<User>> load_users(Database& database, std::span<const std::string> names) {
  std::vector<User> users;
  for (const std::string& name : names) {
    auto user = find_user(database, name);
    if (!user) continue;
    RowCursor grants =
        database.query(CC_GRANT_COLUMNS "WHERE user = ? ORDER BY role, environment, application, team", name);
    while (grants.next())
      TRYV(add_grant(grants, *user));
    users.push_back(*std::move(user));
  }
  return users;
}
#undef CC_GRANT_COLUMNS

std::vector<AccessKey> load_access_keys(Database& database, std::span<const std::string> ids) {
  std::vector<AccessKey> keys;
  for (const std::string& id : ids) {
    if (auto key = find_row<kAccessKeyTable, "WHERE id = ?">(database, id)) keys.push_back(*std::move(key));
  }
  return mark_paused_keys(database, std::move(keys));
}

std::vector<RevokedToken> load_revoked_tokens(Database& database) {
  std::vector<RevokedToken> tokens;
  for (RowCursor rows = database.query("SELECT id, expires FROM revoked_token ORDER BY id"); rows.next();)
    tokens.push_back({rows.get_string(0), rows.get_timestamp(1)});
  return tokens;
}

std::vector<std::string> load_token_public_keys(Database& database) {
  return database.query_column("SELECT public_key FROM token_key ORDER BY public_key");
}

Result<IdentityData> load_identity_data(Database& database) {
  return load_identity_data(database, load_applications(database), load_teams(database));
}

Result<IdentityData> load_identity_data(Database& database, std::vector<Application> applications,
                                        std::vector<Team> teams) {
  IdentityData identity;
  TRY(identity.users, load_users(database));
  identity.access_keys = mark_paused_keys(database, load_rows<kAccessKeyTable, "ORDER BY id">(database));
  identity.revoked_tokens = load_revoked_tokens(database);
  identity.token_public_keys = load_token_public_keys(database);
  identity.applications = std::move(applications);
  identity.teams = std::move(teams);
  identity.environments = load_environments(database);
  return identity;
}

}  // namespace cc::state

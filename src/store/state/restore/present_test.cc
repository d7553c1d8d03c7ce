// The property of a restore: it refuses and allows what the present does.
#include <algorithm>
#include <array>
#include <map>
#include <random>
#include <set>
#include <string>
#include <vector>

#include <fmt/format.h>

#include "documents/schema/schema.h"
#include "model/encrypted_content.h"
#include "store/state/apply/apply.h"
#include "store/state/changes/policy_cache.h"
#include "store/state/commands/environment_change.h"
#include "store/state/commands/grant_change.h"
#include "store/state/restore/restore.h"
#include "store/state/schemas/schema_rows.h"
#include "store/state/sqlite/reader_pool.h"
#include "store/state/state_fixture.h"
#include "store/state/tables/environment_rows.h"
#include "store/state/tables/grant_rows.h"

namespace cc::state {
namespace {

class PresentAfterRestore : public StateTest {
 protected:
  using Names = std::vector<std::string>;
  struct Probe {
    std::string kind, application, details;
    auto operator<=>(const Probe&) const = default;
  };
  using Refusals = std::map<Probe, bool>;

  PresentAfterRestore() {
    for (const std::string& user : users_)
      run_ok(commands.put_user(user));
    log::Command command = commands.make_command();
    command.mutable_put_keyring()->set_wrapped_keyring("keys");
    run_ok(command);
  }

  static std::string encrypt(std::string_view, std::string_view content) {
    return fmt::format("{}{}", kEncryptedContentMagic, content);
  }
  static Timestamp day(int number) { return from_unix_ms(kTestClockStartMs) + std::chrono::days(number); }
  template <class T>
  const T& pick(const std::vector<T>& values) {
    return values[random_() % values.size()];
  }
  bool flip() { return random_() % 2 == 0; }
  std::string team_or_none() { return random_() % 3 == 0 ? "" : pick(teams_); }
  std::string random_address() {
    const std::string environment = pick(environments_), application = pick(applications_);
    return fmt::format("{}/{}/default/{}", environment, application, pick(configs_));
  }
  void set_random_scope(log::Scope& scope) {
    scope_to_proto(pick(std::vector<AccessScope>{
                       {}, {.environment = "prod"}, {.application = "shop"}, {.team = "sales"}, {.team = "retail"}}),
                   scope);
  }
  void set_random_rules(log::PutEnvironment& op) {
    EnvironmentUpdate update{.name = pick(environments_)};
    update.approvals = flip() ? 0 : random_() % 3;
    update.freezes.emplace();
    if (const int start = flip() ? 10 : 20; flip())
      update.freezes->push_back({.starts_at = day(start), .ends_at = day(start + 1)});
    update.steps.emplace();
    if (flip()) update.steps->value = pick(steps_);
    update.exempt_applications = flip() ? Names() : Names{pick(applications_)};
    update.refuse_warnings = flip() ? Names() : Names{pick(warnings_)};
    to_proto(update, op);
  }

  // The state refuses some of these commands, which is part of a history too.
  log::Command random_command() {
    log::Command command = commands.make_command();
    switch (random_() % 14) {
      case 0:
        set_random_rules(*command.mutable_put_environment());
        command.mutable_put_environment()->set_anonymous_read(flip());
        break;
      case 1:
        command.mutable_put_team_rules()->set_team(pick(teams_));
        set_random_rules(*command.mutable_put_team_rules()->mutable_rules());
        break;
      case 2:
        return commands.put_team(pick(teams_));
      case 3:
        command.mutable_delete_team()->set_name(pick(teams_));
        break;
      case 4:
        command.mutable_put_application()->set_name(pick(applications_));
        command.mutable_put_application()->set_team(team_or_none());
        break;
      case 5: {
        command.mutable_put_application()->set_name("common");
        log::PutApplication::ConfigTeam& owned = *command.mutable_put_application()->add_config_teams();
        owned.set_config(pick(configs_));
        owned.set_team(team_or_none());
        break;
      }
      case 6: {
        log::PutApplication& op = *command.mutable_put_application();
        op.set_name(pick(applications_));
        const std::string environment = pick(environments_);
        *(flip() ? op.add_allow_anonymous_read() : op.add_deny_anonymous_read()) = environment;
        *(flip() ? op.add_allow_shared_secrets() : op.add_deny_shared_secrets()) = environment;
        break;
      }
      case 7:
        command.mutable_delete_application()->set_name(pick(applications_));
        break;
      case 8: {
        const bool secret = flip();
        command = commands.publish(random_address(), secret ? encrypt("", "a: 1") : "a: 1");
        command.mutable_publish_configs()->mutable_configs(0)->set_secret(secret);
        break;
      }
      case 9:
        command = commands.delete_config(random_address());
        break;
      case 10:
        if (const std::string pattern = pick(Names{"prod/shop/*/*", "*/*/*/a.yaml"}); flip()) {
          command.mutable_put_schema()->set_pattern(pattern);
          command.mutable_put_schema()->set_content(fmt::format(
              R"({{"$defs": {{"rule": {{"required": ["{}"]}}}}, "$ref": "#/$defs/rule"}})", flip() ? "a" : "b"));
        } else {
          command.mutable_delete_schema()->set_pattern(pattern);
        }
        break;
      case 11: {
        log::ChangeGrant& op = *command.mutable_change_grant();
        op.set_user(pick(users_));
        op.set_role(flip() ? "publisher" : "secrets");
        op.set_revoke(random_() % 3 != 0);
        set_random_scope(*op.mutable_scope());
        break;
      }
      case 12: {
        log::ChangeTeamMember& op = *command.mutable_change_team_member();
        op.set_team(pick(teams_));
        op.set_name(pick(users_));
        op.set_admin(flip());
        op.set_remove(random_() % 3 == 0);
        break;
      }
      default:
        command = commands.put_user(pick(users_), "");
        command.mutable_put_user()->set_disabled(random_() % 4 == 0);
    }
    command.set_emergency_reason("a test");
    return command;
  }
  void run_random_history() {
    for (auto count = random_() % 40; count > 0; --count)
      apply(random_command());
    commit();
  }

  void probe_config(Database& database, const std::string& text, const ReleasePtr& release, Refusals& refused) {
    const ConfigAddress address = make_address(text);
    const auto record = [&](const std::string& kind, const auto& details, bool is_refused) {
      refused[{kind, address.application, fmt::format("{} {}", text, details)}] = is_refused;
    };
    for (const int number : {1, 10, 20}) {
      log::Command publish = commands.publish(text, "new: 1");
      publish.mutable_publish_configs()->mutable_configs(0)->set_secret(false);
      publish.mutable_publish_configs()->mutable_configs(0)->set_schema_revision(revision());
      publish.set_time_ms(to_unix_ms(day(number)));
      // The rule of steps is probed below: here its result would also depend on the contents, which a restore changes.
      const auto outcome = dry_run_command(database, publish.SerializeAsString());
      record("publish on day", number, !outcome && !outcome.error().details_json.contains(R"("steps")"));
    }
    PolicyCache cache;
    const Policy& rules = cache.get_for_config(database, address);
    record("publish with approvals", 1, rules.approvals > 1);
    for (const Steps& steps : steps_)
      record("steps", to_string(steps), rules.steps && !satisfies_required_steps(steps, *rules.steps));
    record("no steps", "", rules.steps && std::ranges::count(rules.exempt_applications, address.application) == 0);
    for (const std::string& code : warnings_)
      record("warning", code, std::ranges::count(rules.refuse_warnings, code) != 0);
    const SchemaSet schemas = load_schemas(database, {});
    for (const char* content : {"a: 1", "b: 1", "{a: 1, b: 1}"}) {
      record("content", content, std::ranges::any_of(schemas.find_matching(address), [&](const Schema* entry) {
               return !schema::Schema::parse(entry->content).value().validate(ConfigFormat::yaml, content).empty();
             }));
    }
    record("read without reveal", "", release && release->is_secret);
    if (release && !release->deleted) EXPECT_EQ(is_encrypted(release->content.unchecked_bytes()), release->is_secret);
    const Application application = find_application(database, address.application).value_or(Application{});
    record("anonymous read", "", std::ranges::count(application.anonymous_read_environments, address.environment) == 0);
    record("open environment", "", std::ranges::none_of(load_environments(database), [&](const Environment& entry) {
             return entry.name == address.environment && entry.anonymous_read;
           }));
    record("shared secrets", "", std::ranges::count(application.shared_secret_environments, address.environment) == 0);
    for (const std::string& user : users_) {
      const std::vector<Grant> grants = load_effective_grants(database, user);
      for (const Permission permission : {Permission::publish, Permission::reveal, Permission::manage_applications}) {
        record("permission", fmt::format("{} {}", user, static_cast<int>(permission)),
               !is_granted(database, grants, permission, address.environment, address.application, address.name));
      }
    }
  }
  Refusals probe() {
    const auto database = open_read_connection(file);
    std::map<std::string, ReleasePtr> latest;
    for (const ReleasePtr& release : releases())
      latest[release->address_text] = release;
    Refusals refused;
    for (const std::string& environment : environments_) {
      for (const std::string& application : applications_) {
        for (const std::string& config : configs_) {
          const std::string address = fmt::format("{}/{}/default/{}", environment, application, config);
          probe_config(*database, address, latest[address], refused);
        }
      }
    }
    return refused;
  }

  const Names environments_{"prod", "staging"}, applications_{"common", "mail", "shop"}, teams_{"retail", "sales"},
      users_{"li", "zhang"}, configs_{"a.yaml", "a-eu.yaml"}, warnings_{"yaml-boolean", "yaml-number"};
  const std::vector<Steps> steps_{{.shares = {1000, 10000}, .interval = std::chrono::minutes(5)},
                                  {.shares = {100, 5000, 10000}, .interval = std::chrono::minutes(1)}};
  std::mt19937 random_{93};
};

TEST_F(PresentAfterRestore, RefusesAndAllowsWhatThePresentDid) {
  std::set<std::string> kinds, kinds_only_refused_later;
  for (int round = 0; round < 40; ++round) {
    run_random_history();
    const Refusals in_backup = probe();
    const auto old_applications =
        open_read_connection(file)->query_column<std::set<std::string>>("SELECT name FROM application");
    const AppliedPosition position = state->applied_position();
    const Path backup = directory.path() / "backup.db";
    ASSERT_TRUE(state->begin_snapshot().value()->write_to(backup));
    run_random_history();
    const Refusals later = probe();
    const ChangesSinceBackup changes = compute_changes_since_backup(file, position, day(0)).value();

    const auto applications =
        open_read_connection(file)->query_column<std::set<std::string>>("SELECT name FROM application");
    const bool discards_new_access = round % 4 == 0;
    using Knowledge = RestoreOptions::PostBackupChanges;
    const auto restored =
        restore_state(backup, {.post_backup_changes = flip() ? Knowledge::known : Knowledge::partially_known,
                               .known_changes = changes,
                               .encrypt = encrypt,
                               .discards_new_access = discards_new_access});
    ASSERT_TRUE(restored) << restored.error().message;
    state.reset();
    std::filesystem::rename(backup, file);
    reopen();
    ASSERT_THAT(find_dangling_references(*open_read_connection(file)), testing::IsEmpty());

    for (const auto& [asked, is_refused] : probe()) {
      SCOPED_TRACE(fmt::format("round {}: {}: {}", round, asked.kind, asked.details));
      const bool is_open_access =
          asked.kind == "anonymous read" || asked.kind == "open environment" || asked.kind == "shared secrets";
      if (asked.kind == "read without reveal") {  // A content that was secret stays so.
        ASSERT_EQ(is_refused, later.at(asked) || in_backup.at(asked));
      } else if (is_open_access) {
        ASSERT_EQ(is_refused, later.at(asked) || (discards_new_access && in_backup.at(asked)));
      } else if (discards_new_access) {
        // A new application has no contents, and keeps its team.
        if (asked.kind == "permission" && in_backup.at(asked) && old_applications.contains(asked.application))
          ASSERT_TRUE(is_refused);
      } else if (applications.contains(asked.application)) {  // A deleted one returns with its team and its rules.
        ASSERT_EQ(is_refused, later.at(asked));
      }
      kinds.insert(asked.kind);
      if (later.at(asked) && !in_backup.at(asked)) kinds_only_refused_later.insert(asked.kind);
    }
  }
  EXPECT_EQ(kinds_only_refused_later, kinds) << "the histories must exercise each kind of probe";
}

}  // namespace
}  // namespace cc::state

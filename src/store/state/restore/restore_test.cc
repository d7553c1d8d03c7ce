#include "store/state/restore/restore.h"

#include <map>
#include <random>
#include <string>
#include <utility>
#include <vector>

#include "base/crypto/crypto.h"
#include "base/test_errors.h"
#include "model/changes/change.h"
#include "model/changes/overlay.h"
#include "model/encrypted_content.h"
#include "store/state/commands/environment_change.h"
#include "store/state/sqlite/errors.h"
#include "store/state/sqlite/inspect_file.h"
#include "store/state/state_fixture.h"

namespace cc::state {
namespace {

using testing::ElementsAre;
using testing::Field;
using testing::HasSubstr;
using LaterChanges = RestoreOptions::PostBackupChanges;

class RestoreTest : public StateTest {
 protected:
  // A copy of the current state.
  Path copy(const std::string& name) {
    const Path to = directory.path() / name;
    EXPECT_TRUE(state->begin_snapshot().value()->write_to(to));
    return to;
  }
  ChangesSinceBackup since(Revision from) {
    AppliedPosition earlier = state->applied_position();
    earlier.revision = from;
    return compute_changes_since_backup(file, earlier, wall_at(5000)).value();
  }
  static Timestamp wall_at(std::int64_t seconds) {
    return Timestamp(std::chrono::milliseconds(kTestClockStartMs + 1000 * seconds));
  }
  // Replaces the state of the test by `backup`.
  AppliedPosition restore(const Path& backup, const RestoreOptions& restore_options) {
    auto restored = restore_state(backup, restore_options);
    EXPECT_TRUE(restored) << (restored ? "" : restored.error().message);
    state.reset();
    std::filesystem::remove(file);
    std::filesystem::rename(backup, file);
    reopen();
    return restored ? restored->position : AppliedPosition{};
  }
  void restore_present(const Path& backup, Revision at_backup, bool discards_new_access = false) {
    restore(backup, {.post_backup_changes = LaterChanges::known,
                     .known_changes = since(at_backup),
                     .discards_new_access = discards_new_access});
  }
  void create_key(const std::string& id) {
    log::Command command = commands.make_command();
    command.mutable_create_access_key()->set_id(id);
    command.mutable_create_access_key()->add_applications("shop");
    command.mutable_create_access_key()->set_encrypted_text("with the old key");
    run_ok(command);
  }
  void delete_user(const std::string& name) {
    log::Command command = commands.make_command();
    command.mutable_delete_user()->set_name(name);
    run_ok(command);
  }
  void open_change(const std::string& config) { run_ok(commands.open_change(config, "a: 2\n")); }
  ChangeDetails change(ChangeNumber number) const { return queries.get_change(number, {}).value(); }
  // "name, password hash, number of roles" of the enabled users.
  std::vector<std::string> enabled_users() const {
    std::vector<std::string> all;
    const IdentityData identity = state->read_identity_data().value();
    for (const User& user : identity.users) {
      if (!user.disabled)
        all.push_back(user.name + ", " + user.password_hash + ", " + std::to_string(user.grants.size()));
    }
    return all;
  }
  std::string content(const std::string& address) const {
    const ReleasePtr found = find_release(address);
    return found == nullptr ? "(never was)" : found->deleted ? "(deleted)" : found->content.unchecked_bytes();
  }
};

TEST_F(RestoreTest, KeepsTheRevisionOfUnchangedConfigs) {
  run_ok(commands.publish("dev/shop/default/a.yaml", "a: 1"));
  const StateSummary before = summarize_state(file).value();
  const Path backup = copy("backup.db");
  const AppliedPosition position = restore(backup, {.post_backup_changes = LaterChanges::none});
  EXPECT_EQ(summarize_state(file).value(), before);
  EXPECT_EQ(position.revision, before.position.revision);
  EXPECT_GT(position.applied_index, before.position.applied_index) << "it begins another log";
}

TEST_F(RestoreTest, PublishesChangedConfigsWithNewerRevisions) {
  run_ok(commands.publish("dev/shop/default/changed.yaml", "a: 1"));
  run_ok(commands.publish("dev/shop/default/same.yaml", "b: 1"));
  const Revision same = revision();
  run_ok(commands.publish("dev/shop/default/deleted.yaml", "c: 1"));
  const Path backup = copy("backup.db");
  const Revision at_backup = revision();
  run_ok(commands.publish("dev/shop/default/changed.yaml", "a: 2"));
  run_ok(commands.publish("dev/shop/default/changed.yaml", "a: 3"));
  run_ok(commands.delete_config("dev/shop/default/deleted.yaml"));
  run_ok(commands.publish("dev/new/default/new.yaml", "d: 1"));
  const Revision seen = revision();

  restore(
      backup,
      {.post_backup_changes = LaterChanges::known, .known_changes = since(at_backup), .backup_name = "last night's"});

  EXPECT_GT(revision(), seen);
  EXPECT_EQ(content("dev/shop/default/changed.yaml"), "a: 1");
  EXPECT_EQ(content("dev/shop/default/same.yaml"), "b: 1");
  EXPECT_EQ(content("dev/shop/default/deleted.yaml"), "c: 1");
  EXPECT_EQ(content("dev/new/default/new.yaml"), "(deleted)") << "watchers that have it are notified of the deletion";
  EXPECT_EQ(find_release("dev/shop/default/same.yaml")->revision, same)
      << "watchers of unchanged configs are not notified";
  for (const char* address :
       {"dev/shop/default/changed.yaml", "dev/shop/default/deleted.yaml", "dev/new/default/new.yaml"})
    EXPECT_GT(find_release(address)->revision, seen) << address;
  EXPECT_EQ(find_release("dev/shop/default/changed.yaml")->number, 4u) << "3 was given out, for another content";
  EXPECT_THAT(find_release("dev/shop/default/changed.yaml")->comment, HasSubstr("last night's"));
}

TEST_F(RestoreTest, ReportsConfigsPublishedOrDeletedSinceTheBackup) {
  const Path backup = copy("backup.db");
  const Revision at_backup = revision();
  run_ok(commands.publish("dev/shop/default/a.yaml", "a: 1"));
  run_ok(commands.delete_config("dev/shop/default/a.yaml"));
  const ChangesSinceBackup newer = since(at_backup);
  restore(backup, {.post_backup_changes = LaterChanges::known, .known_changes = newer});
  EXPECT_EQ(content("dev/shop/default/a.yaml"), "(deleted)");
  run_ok(commands.publish("dev/shop/default/b.yaml", "b: 1"));
  EXPECT_EQ(summarize_state(file).value().release_count, 2u);
  EXPECT_GT(
      compute_changes_since_backup(file, {.revision = 0, .cluster_id = newer.cluster_id}, {}).value().last_release_id,
      newer.last_release_id)
      << "no number of a release is given out twice: the archive goes by them";
}

TEST_F(RestoreTest, PublishesAllConfigsWithMuchHigherRevisionsIfNothingIsKnown) {
  run_ok(commands.publish("dev/shop/default/a.yaml", "a: 1"));
  run_ok(commands.publish("dev/shop/default/b.yaml", "b: 1"));
  const Path backup = copy("backup.db");
  const Revision at_backup = revision();
  restore(backup, {.post_backup_changes = LaterChanges::unknown});
  EXPECT_GT(revision(), at_backup + 999'999'999);
  EXPECT_EQ(find_release("dev/shop/default/a.yaml")->revision, revision());
  EXPECT_EQ(find_release("dev/shop/default/b.yaml")->revision, revision());
  EXPECT_EQ(content("dev/shop/default/a.yaml"), "a: 1");
}

TEST_F(RestoreTest, UsesHigherRevisionsWhenRepeated) {
  run_ok(commands.publish("dev/shop/default/a.yaml", "a: 1"));
  const Path first = copy("first.db");
  const Path second = copy("second.db");
  restore(first, {.post_backup_changes = LaterChanges::unknown});
  run_ok(commands.publish("dev/shop/default/a.yaml", "a: 2"));
  const AppliedPosition seen = state->applied_position();
  const AppliedPosition again =
      restore(second, {.post_backup_changes = LaterChanges::unknown, .pre_restore_position = seen});
  EXPECT_GT(again.revision, seen.revision);
  EXPECT_GT(again.applied_index, seen.applied_index)
      << "a node that has the first one's log must not take the two for one";
}

// Otherwise, the revisions of these changes would be used again, for other contents.
TEST_F(RestoreTest, IsRefusedIfClientsMayHaveSeenChangesThatAreNotGiven) {
  run_ok(commands.publish("dev/shop/default/a.yaml", "a: 1"));
  const Path backup = copy("backup.db");
  const Revision at_backup = revision();
  run_ok(commands.publish("dev/shop/default/a.yaml", "a: 2"));
  const ChangesSinceBackup outdated = since(at_backup);
  run_ok(commands.publish("dev/shop/default/a.yaml", "a: 3"));
  const AppliedPosition replaced = state->applied_position();

  const auto refused = restore_state(
      backup,
      {.post_backup_changes = LaterChanges::known, .known_changes = outdated, .pre_restore_position = replaced});
  ASSERT_FALSE(refused);
  EXPECT_EQ(refused.error().code, Code::conflict);
  EXPECT_THAT(refused.error(), HasReason("node_changed_since_comparison"));
  const auto moved =
      restore_state(backup, {.post_backup_changes = LaterChanges::none, .pre_restore_position = replaced});
  ASSERT_FALSE(moved);
  EXPECT_THAT(moved.error(), HasReason("node_newer_than_backup"));
  EXPECT_TRUE(restore_state(backup, {.post_backup_changes = LaterChanges::known,
                                     .known_changes = since(at_backup),
                                     .pre_restore_position = replaced}));
}

// One node was restored with an outdated comparison. Another node refused it, and all were restored again.
TEST_F(RestoreTest, CanBeRepeatedWithANewerComparison) {
  run_ok(commands.publish("dev/shop/default/a.yaml", "a: 1"));
  const Path first = copy("first.db");
  const Path second = copy("second.db");
  const Path other = copy("other.db");
  const Revision at_backup = revision();
  run_ok(commands.publish("dev/shop/default/a.yaml", "a: 2"));
  const RestoreOptions outdated{.post_backup_changes = LaterChanges::known,
                                .known_changes = since(at_backup),
                                .pre_restore_position = state->applied_position()};
  run_ok(commands.publish("dev/shop/default/a.yaml", "a: 3"));
  RestoreOptions latest{.post_backup_changes = LaterChanges::known,
                        .known_changes = since(at_backup),
                        .pre_restore_position = state->applied_position()};

  const AppliedPosition other_position = restore_state(other, latest).value().position;
  latest.pre_restore_position = restore_state(first, outdated).value().position;
  const AppliedPosition again = restore_state(second, latest).value().position;
  EXPECT_EQ(again.revision, other_position.revision);
  EXPECT_EQ(again.applied_index, other_position.applied_index);
}

// Subscriptions to an application are notified by these records.
TEST_F(RestoreTest, RecordsTheApplicationsWhoseConfigsItChanges) {
  for (const char* address : {"dev/shop/default/a.yaml", "dev/mail/default/a.yaml", "prod/shop/default/a.yaml"})
    run_ok(commands.publish(address, "a: 1"));
  const Path backup = copy("backup.db");
  const Revision at_backup = revision();
  run_ok(commands.publish("dev/shop/default/a.yaml", "a: 2"));
  run_ok(commands.publish("dev/shop/default/b.yaml", "b: 2"));
  restore(
      backup,
      {.post_backup_changes = LaterChanges::known, .known_changes = since(at_backup), .backup_name = "last night's"});
  AuditFilter filter;
  filter.action = "config.restore";
  EXPECT_THAT(audit_records(filter), ElementsAre(Field(&AuditRecord::target, "dev/shop")));
}

// The archive has the records of refused requests that came after the comparison.
TEST_F(RestoreTest, DoesNotReuseIdsOfLaterAuditRecords) {
  run_ok(commands.publish("dev/shop/default/a.yaml", "a: 1"));
  const Path backup = copy("backup.db");
  const ChangesSinceBackup newer = since(revision());
  EXPECT_NE(run(commands.delete_config("dev/shop/default/none.yaml")).code(), 0);
  const std::uint64_t refused = newer.last_audit_id + 1;
  restore(backup, {.post_backup_changes = LaterChanges::known,
                   .known_changes = newer,
                   .pre_restore_position = state->applied_position()});
  EXPECT_GT(audit_records().front().id, refused + 1);
}

TEST_F(RestoreTest, EndsSessionsAndIsRecordedInTheAuditLog) {
  const Path backup = copy("backup.db");
  const Revision at_backup = revision();
  run_ok(commands.put_user("li"));
  const ChangesSinceBackup newer = since(at_backup);
  EXPECT_THAT(newer.non_config_changes,
              ElementsAre(Field(&ChangesSinceBackup::NonConfigChange::action, HasSubstr("user"))));
  restore(backup, {.post_backup_changes = LaterChanges::known, .known_changes = newer, .backup_name = "last night's"});
  for (const User& user : state->read_identity_data().value().users)
    EXPECT_EQ(user.token_epoch, revision()) << user.name;
  const AuditRecord latest = audit_records().front();
  EXPECT_EQ(latest.action, "cluster.restore");
  EXPECT_EQ(latest.target, "last night's");
  EXPECT_GT(latest.id, newer.last_audit_id);
}

TEST_F(RestoreTest, KeepsThePresentUsersRolesAndPasswords) {
  for (const char* name : {"deleted", "demoted", "disabled", "recreated", "renewed", "same"}) {
    run_ok(commands.put_user(name, "old"));
    run_ok(commands.change_grant(name, "viewer"));
  }
  const Path backup = copy("backup.db");
  const Revision at_backup = revision();
  delete_user("deleted");
  run_ok(commands.change_grant("demoted", "viewer", "", true));
  log::Command disable = commands.put_user("disabled", "");
  disable.mutable_put_user()->set_disabled(true);
  run_ok(disable);
  delete_user("recreated");
  run_ok(commands.put_user("recreated", "of another person"));
  run_ok(commands.change_grant("recreated", "viewer"));
  run_ok(commands.put_user("renewed", "new"));
  run_ok(commands.change_grant("same", "admin"));
  run_ok(commands.put_user("intruder"));

  const Path second = directory.path() / "second.db";
  std::filesystem::copy_file(backup, second);
  const std::vector<std::string> present = enabled_users();
  restore_present(backup, at_backup);
  EXPECT_EQ(enabled_users(), present);

  restore_present(second, at_backup, true);

  EXPECT_THAT(enabled_users(),
              ElementsAre("admin, $argon2id$of-admin, 1", "demoted, old, 0", "renewed, new, 1", "same, old, 1"));
}

TEST_F(RestoreTest, DiscardsNewMembersGroupsAndRolesOfTeamsAndBringsNoneBack) {
  const auto change_member = [&](const std::string& name, bool group, bool admin, bool remove) {
    log::Command command = commands.make_command();
    log::ChangeTeamMember& op = *command.mutable_change_team_member();
    op.set_team("sales");
    op.set_name(name);
    op.set_group(group);
    op.set_admin(admin);
    op.set_remove(remove);
    op.add_checked_grants()->set_role("viewer");
    run_ok(command);
  };
  const auto change_role = [&](const std::string& role, bool revoke) {
    log::Command command = commands.make_command();
    command.mutable_change_team_grant()->set_team("sales");
    command.mutable_change_team_grant()->set_role(role);
    command.mutable_change_team_grant()->set_revoke(revoke);
    run_ok(command);
  };
  const auto set_groups = [&](const std::vector<std::string>& names) {
    log::Command command = commands.put_user("promoted", "");
    command.mutable_put_user()->mutable_groups()->mutable_names()->Assign(names.begin(), names.end());
    run_ok(command);
  };
  run_ok(commands.put_team("sales"));
  for (const std::string name : {"demoted", "promoted", "removed"}) {
    run_ok(commands.put_user(name));
    change_member(name, false, name == "demoted", false);
  }
  change_member("leads", true, true, false);
  set_groups({"leads", "staff"});
  change_role("viewer", false);
  change_role("publisher", false);
  const Path backup = copy("backup.db");
  const Revision at_backup = revision();
  change_role("publisher", true);
  change_member("demoted", false, false, false);
  change_member("promoted", false, true, false);
  change_member("removed", false, false, true);
  change_member("leads", true, false, true);
  set_groups({"new", "staff"});

  restore_present(backup, at_backup, true);

  const IdentityData identity = state->read_identity_data().value();
  const Team& sales = identity.teams.at(0);
  EXPECT_THAT(sales.members, ElementsAre(TeamMember{.name = "demoted"}, TeamMember{.name = "promoted"}));
  EXPECT_TRUE(sales.groups.empty());
  EXPECT_THAT(sales.grants, ElementsAre(Field(&Grant::role, Role::viewer)));
  EXPECT_THAT(identity.users.at(2).groups, ElementsAre("staff"));  // after admin and demoted
}

TEST_F(RestoreTest, KeepsAPersonOutWhoCameAndWasDisabledAfterTheBackup) {
  const Path backup = copy("backup.db");
  const Revision at_backup = revision();
  for (const bool disabled : {false, true}) {
    log::Command command = commands.make_command();
    command.mutable_put_user()->set_name(disabled ? "intruder" : "newcomer");
    command.mutable_put_user()->set_account(disabled ? "account-1" : "account-2");
    command.mutable_put_user()->set_disabled(disabled);
    run_ok(command);
  }

  restore_present(backup, at_backup, true);

  const std::vector<User> users = state->read_identity_data().value().users;
  ASSERT_THAT(users, ElementsAre(Field(&User::name, "admin"), Field(&User::external_account, "account-1")));
  EXPECT_TRUE(users.back().disabled);
}

TEST_F(RestoreTest, DiscardsTheMoveOfAnApplicationOrASharedConfigToAnotherTeam) {
  const auto give = [&](const std::string& application, const std::string& team) {
    log::Command command = commands.make_command();
    command.mutable_put_application()->set_name(application);
    command.mutable_put_application()->set_team(team);
    log::PutApplication::ConfigTeam& owned = *command.mutable_put_application()->add_config_teams();
    owned.set_config("a.yaml");
    owned.set_team(team);
    run_ok(command);
  };
  run_ok(commands.put_team("sales"));
  run_ok(commands.put_team("travel"));
  give("kept", "sales");
  give("moved", "sales");
  const Path backup = copy("backup.db");
  const Revision at_backup = revision();
  give("moved", "travel");

  restore_present(backup, at_backup, true);

  const IdentityData identity = state->read_identity_data().value();
  for (const Application& entry : identity.applications) {
    EXPECT_EQ(entry.team, "sales") << entry.name;
    EXPECT_EQ(entry.config_teams.at("a.yaml"), "sales") << entry.name;
  }
}

TEST_F(RestoreTest, KeepsEveryAuditRecordOnce) {
  EXPECT_NE(run(commands.delete_config("dev/shop/default/before.yaml")).code(), 0);
  const Path backup = copy("backup.db");
  const Revision at_backup = revision();
  EXPECT_NE(run(commands.delete_config("dev/shop/default/after.yaml")).code(), 0);
  run_ok(commands.publish(kTestConfigAddress, "a: 1"));
  const auto targets = [&] {
    std::vector<std::string> found;
    for (const AuditRecord& record : audit_records()) {
      if (record.actor != "restore") found.push_back(record.action + " " + record.target);
    }
    return found;
  };
  const std::vector<std::string> present = targets();
  restore_present(backup, at_backup);
  EXPECT_EQ(targets(), present);
}

TEST_F(RestoreTest, EndsTheApprovalsAndAuthorshipOfADeletedUser) {
  run_ok(commands.put_user("li"));
  log::Command open = commands.open_change(kTestConfigAddress, "a: 2\n");
  open.set_actor("li");
  run_ok(open);
  const Path backup = copy("backup.db");
  const Revision at_backup = revision();
  delete_user("li");
  run_ok(commands.put_user("li", "of another person"));
  const std::string author = change(1).author;
  restore_present(backup, at_backup);
  EXPECT_EQ(change(1).author, author);
  EXPECT_NE(author, "li");
}

TEST_F(RestoreTest, EncryptsAConfigThatBecameSecretWithItsGrayReleasesAndOutdatesItsChanges) {
  const auto encrypt = [](std::string_view, std::string_view text) {
    return std::string(kEncryptedContentMagic).append(text);
  };
  run_ok(commands.publish(kTestConfigAddress, "a: 1\n"));
  open_change(kTestConfigAddress);
  run_ok(commands.start_gray_release(kTestConfigAddress, "a: 3\n", 100));
  const Path backup = copy("backup.db");
  const Revision at_backup = revision();
  run_ok(commands.delete_config(kTestConfigAddress));  // ends the gray release
  run_ok(commands.publish_uncompressed(kTestConfigAddress, "later"));

  restore(backup, {.post_backup_changes = LaterChanges::known, .known_changes = since(at_backup), .encrypt = encrypt});

  const ReleasePtr restored = find_release(kTestConfigAddress);
  EXPECT_TRUE(restored->is_secret);
  EXPECT_EQ(restored->content.unchecked_bytes(), encrypt("", "a: 1\n"));
  const ReleasePtr canary = restored->overlay->contents()[0];
  EXPECT_TRUE(canary->is_secret);
  EXPECT_EQ(canary->content.unchecked_bytes(), encrypt("", "a: 3\n"));
  EXPECT_LT(change(2).edits.at(0).base_revision, restored->revision);
}

TEST_F(RestoreTest, DoesNotOpenAnApplicationAgainThatWasClosed) {
  const auto set_open = [&](const std::string& application, bool open) {
    log::Command command = commands.make_command();
    log::PutApplication& op = *command.mutable_put_application();
    op.set_name(application);
    *(open ? op.add_allow_anonymous_read() : op.add_deny_anonymous_read()) = "dev";
    run_ok(command);
  };
  set_open("kept", true);
  set_open("closed", true);
  const Path backup = copy("backup.db");
  const Revision at_backup = revision();
  set_open("closed", false);

  restore(backup, {.post_backup_changes = LaterChanges::known, .known_changes = since(at_backup)});

  const IdentityData identity = state->read_identity_data().value();
  for (const Application& entry : identity.applications)
    EXPECT_EQ(entry.anonymous_read_environments.size(), entry.name == "kept" ? 1u : 0u) << entry.name;
}

TEST_F(RestoreTest, TakesThePresentOfAnEarlierRestoreOnlyIfItKnowsTheBackup) {
  run_ok(commands.put_user("li", "old"));
  const Path older = copy("older.db"), older_again = copy("older-again.db");
  const Revision at_older = revision();
  run_ok(commands.put_user("li", "new"));
  const Path newer = copy("newer.db"), newer_again = copy("newer-again.db");
  const Revision at_newer = revision();
  restore_present(older, at_older);
  restore_present(newer, at_newer);
  EXPECT_THAT(enabled_users(), ElementsAre("admin, $argon2id$of-admin, 1", "li, new, 0"));

  restore(older_again, {.post_backup_changes = LaterChanges::unknown});
  const auto refused =
      restore_state(newer_again, {.post_backup_changes = LaterChanges::known, .known_changes = since(at_newer)});
  ASSERT_FALSE(refused);
  EXPECT_TRUE(refused.error().is<errors::PresentLacksBackup>());
}

TEST_F(RestoreTest, DiscardsAnAdministratorWhoHasRemovedAllOthers) {
  const Path backup = copy("backup.db");
  const Revision at_backup = revision();
  run_ok(commands.put_user("intruder"));
  run_ok(commands.change_grant("intruder", "admin"));
  delete_user("admin");
  restore_present(backup, at_backup, true);
  EXPECT_THAT(enabled_users(), ElementsAre("admin, , 1"));
}

TEST_F(RestoreTest, DoesNotGiveADeletedApplicationBackToAKey) {
  log::Command key = commands.make_command();
  key.mutable_create_access_key()->set_id("ck_1");
  key.mutable_create_access_key()->add_applications("ledger");
  key.mutable_create_access_key()->add_applications("old");
  run_ok(key);
  log::Command create = commands.make_command();
  create.mutable_put_application()->set_name("old");
  run_ok(create);
  const Path backup = copy("backup.db");
  const Revision at_backup = revision();
  log::Command remove = commands.make_command();
  remove.mutable_delete_application()->set_name("old");
  run_ok(remove);

  restore(backup, {.post_backup_changes = LaterChanges::partially_known, .known_changes = since(at_backup)});

  EXPECT_THAT(state->read_identity_data().value().access_keys.at(0).applications, ElementsAre("ledger"));
}

TEST_F(RestoreTest, KeepsKeysRevokedAndTakesTheNewerKeyring) {
  create_key("ck_leaked");
  create_key("ck_used");
  const Path backup = copy("backup.db");
  const Revision at_backup = revision();
  log::Command revoke = commands.make_command();
  revoke.mutable_revoke_access_key()->set_id("ck_leaked");
  run_ok(revoke);
  log::Command rotate = commands.make_command();
  rotate.mutable_put_keyring()->set_wrapped_keyring("newer keys");
  run_ok(rotate);
  log::Command reencrypt = commands.make_command();
  log::Reencrypt::Item& again = *reencrypt.mutable_reencrypt()->add_items();
  again.set_kind(std::to_underlying(EncryptedItem::Kind::access_key));
  again.set_address("ck_used");
  again.set_number(1);
  again.set_old_sha256(sha256("with the old key"));
  again.set_content("with the new key");
  run_ok(reencrypt);

  restore(backup, {.post_backup_changes = LaterChanges::partially_known, .known_changes = since(at_backup)});

  const std::vector<AccessKey> keys = state->read_identity_data().value().access_keys;
  ASSERT_EQ(keys.size(), 2u);
  EXPECT_TRUE(keys[0].revoked);
  EXPECT_FALSE(keys[1].revoked);
  EXPECT_EQ(keys[1].token, "with the new key");
  EXPECT_EQ(state->read_wrapped_keyring().value(), "newer keys");
}

TEST_F(RestoreTest, NeitherReopensClosedChangesNorReusesTheirNumbers) {
  open_change(kTestConfigAddress);
  const Path backup = copy("backup.db");
  const Revision at_backup = revision();
  run_ok(commands.review_change(1, "close"));
  open_change(kTestConfigAddress);

  restore(backup, {.post_backup_changes = LaterChanges::known, .known_changes = since(at_backup)});

  open_change(kOtherTestConfigAddress);
  EXPECT_EQ(change(1).state, ChangeState::closed);
  EXPECT_FALSE(queries.get_change(2, {}));
  EXPECT_TRUE(queries.get_change(3, {}));
}

TEST_F(RestoreTest, SkipsVersionsAndChangesIfNothingIsKnown) {
  run_ok(commands.publish(kTestConfigAddress, "a: 1"));
  run_ok(commands.publish(kTestConfigAddress, "a: 2"));
  restore(copy("backup.db"), {.post_backup_changes = LaterChanges::unknown});
  EXPECT_EQ(find_release(kTestConfigAddress)->number, 1'000'003u);
  const log::Outcome created = run_ok(commands.publish(kOtherTestConfigAddress, "b: 1"));
  EXPECT_EQ(created.published(0).release_number(), 1'000'003u) << "the lost data may have had this config";
  EXPECT_TRUE(created.published(0).is_first_release());
  open_change(kTestConfigAddress);
  EXPECT_TRUE(queries.get_change(1'000'005, {}));

  EXPECT_EQ(summarize_state(file).value().release_count, 4u) << "skipped versions do not count for the retention";
  EXPECT_TRUE(
      queries.find_purge_candidates({.max_releases_per_config = 3}, Timestamp(), 100).value().release_ids.empty());
  EXPECT_THAT(queries.find_purge_candidates({.max_releases_per_config = 2}, Timestamp(), 100).value().release_ids,
              ElementsAre(1u));
}

TEST_F(RestoreTest, RejectsFilesOfAnotherState) {
  const Path backup = copy("backup.db");
  ChangesSinceBackup other = since(revision());
  other.backup_revision += 1;
  EXPECT_EQ(restore_state(backup, {.post_backup_changes = LaterChanges::known, .known_changes = other}).error().code,
            Code::conflict);
  EXPECT_EQ(compute_changes_since_backup(file, {.revision = 1, .cluster_id = "another"}, {}).error().code,
            Code::conflict);
  EXPECT_THAT(
      compute_changes_since_backup(file, {.revision = revision() + 1, .cluster_id = other.cluster_id}, {}).error(),
      HasReason("compared_state_older"));
}

// With random histories: a client that has seen all changes, and then receives the changes after the restore, has the
// same data as a read.
TEST_F(RestoreTest, BringsWatchersToTheRestoredContent) {
  const unsigned seed = std::random_device{}();
  SCOPED_TRACE(seed);
  std::mt19937 random(seed);
  const auto random_address = [&] { return "dev/shop/default/" + std::to_string(random() % 12); };
  std::map<std::string, std::string> watcher;  // the configs that the client has
  const auto look = [&](Revision after) {
    for (const ReleasePtr& entry : releases()) {
      if (entry->revision <= after) continue;
      if (entry->deleted)
        watcher.erase(entry->address_text);
      else
        watcher[entry->address_text] = entry->content.unchecked_bytes();
    }
  };
  const auto change = [&] {
    if (random() % 3 == 0) {
      run(commands.delete_config(random_address()));
    } else {
      run(commands.publish(random_address(), "v: " + std::to_string(random() % 5)));
    }
  };
  for (int round = 0; round < 20; ++round) {
    for (unsigned i = random() % 20; i > 0; --i)
      change();
    const Path backup = copy("backup.db");
    const Revision at_backup = revision();
    for (unsigned i = random() % 20; i > 0; --i)
      change();
    const Revision seen = revision();
    watcher.clear();
    look(0);
    restore(backup,
            {.post_backup_changes = LaterChanges::known, .known_changes = since(at_backup), .backup_name = "x"});
    ASSERT_GT(revision(), seen);
    look(seen);
    std::map<std::string, std::string> read;
    for (const ReleasePtr& entry : releases())
      if (!entry->deleted) read[entry->address_text] = entry->content.unchecked_bytes();
    ASSERT_EQ(watcher, read) << "round " << round;
  }
}

// The restored release has the same content, but another version.
TEST_F(RestoreTest, KeepsTheBaseVersionOfDraftsAndChanges) {
  run_ok(commands.publish(kTestConfigAddress, "a: 1\n"));
  run_ok(commands.save_draft(kTestConfigAddress, "a: 2\n", 1));
  run_ok(commands.start_gray_release(kTestConfigAddress, "a: 3\n", 100));
  open_change(kTestConfigAddress);

  restore(copy("backup.db"), {.post_backup_changes = LaterChanges::unknown});

  const ReleasePtr restored = find_release(kTestConfigAddress);
  EXPECT_GT(restored->number, 1u);
  EXPECT_EQ(queries.get_draft(restored->address).value().base_release, restored->number);
  EXPECT_EQ(change(2).edits.at(0).base_release, restored->number);
  const Edit proposed = change(3).edits.at(0);
  EXPECT_EQ(proposed.base_release, restored->number);
  EXPECT_EQ(proposed.base_revision, restored->revision);
}

TEST_F(RestoreTest, PausesStepsAndTakesBackAConfigThatALaterChangeWasCreating) {
  log::Command start = commands.start_gray_release(kTestConfigAddress, "a: 1\n", 100);
  start.mutable_publish_configs()->mutable_targeting()->set_steps(
      serialize(Steps{.shares = {1000, kSlotCount}, .interval = std::chrono::minutes(1)}));
  run_ok(start);
  const Path backup = copy("backup.db");
  const Revision at_backup = revision();
  run_ok(commands.start_gray_release(kOtherTestConfigAddress, "b: 1\n", 100));
  const Revision seen = revision();

  restore(backup, {.post_backup_changes = LaterChanges::known, .known_changes = since(at_backup)});

  EXPECT_EQ(change(1).state, ChangeState::paused);
  EXPECT_EQ(change(1).stop.value().kind, Stop::Kind::restore);
  EXPECT_EQ(content(kOtherTestConfigAddress), "(deleted)");
  EXPECT_GT(find_release(kOtherTestConfigAddress)->revision, seen);
}

TEST_F(RestoreTest, ReplacesTheKeyringOnlyIfNothingIsEncryptedWithIt) {
  log::Command encrypt = commands.make_command();
  encrypt.mutable_put_keyring()->set_wrapped_keyring("keys");
  run_ok(encrypt);
  run_ok(commands.publish("dev/shop/default/a.yaml", "a: 1"));
  const Path unused = copy("unused.db");
  EXPECT_TRUE(drop_unused_keyring(unused).value());
  EXPECT_EQ(read_wrapped_keyring_from_file(unused).value(), "");
  {
    const auto dropped = State::open(unused).value();
    log::Command in_clear = commands.publish("dev/shop/default/password.txt", "correct-horse");
    in_clear.mutable_publish_configs()->mutable_configs(0)->set_secret(true);
    ASSERT_TRUE(dropped->apply(dropped->applied_position().applied_index + 1, in_clear.SerializeAsString()));
    EXPECT_TRUE(dropped->take_changes().events.empty()) << "no secret is stored in clear until there is a new keyring";
  }

  log::Command subscribe = commands.make_command();
  log::PutSubscription& op = *subscribe.mutable_put_subscription();
  op.set_name("chat");
  op.set_receiver_type("webhook");
  op.set_language("en");
  op.set_url(std::string(kEncryptedContentMagic) + "address");
  run_ok(subscribe);
  EXPECT_FALSE(drop_unused_keyring(copy("subscription.db")).value());
  log::Command unsubscribe = commands.make_command();
  unsubscribe.mutable_delete_subscription()->set_name("chat");
  run_ok(unsubscribe);

  run_ok(commands.publish("dev/shop/default/a.yaml", "password: SEALED(abc)"));
  EXPECT_FALSE(drop_unused_keyring(copy("value.db")).value());
}

// Restores two nodes from the same backup.
TEST_F(RestoreTest, HasTheSameResultOnAllNodes) {
  run_ok(commands.publish("dev/shop/default/a.yaml", "a: 1"));
  const Path item = copy("one.db");
  const Path two = copy("two.db");
  const Revision at_backup = revision();
  run_ok(commands.publish("dev/shop/default/a.yaml", "a: 2"));
  const RestoreOptions restore_options{
      .post_backup_changes = LaterChanges::known, .known_changes = since(at_backup), .backup_name = "x"};
  ASSERT_TRUE(restore_state(item, restore_options));
  ASSERT_TRUE(restore_state(two, restore_options));
  EXPECT_EQ(State::open(item).value()->compute_checksum().value(),
            State::open(two).value()->compute_checksum().value());
}

TEST_F(RestoreTest, EachRestoreOfABackupBeginsAnotherTimelineWithItsFirstCommand) {
  const std::string original = state->timeline_id().value();
  const Path first = copy("first.db"), second = copy("second.db");
  std::vector<std::string> ids{"", original};
  for (const Path& backup : {first, second}) {
    restore(backup, {.post_backup_changes = LaterChanges::none, .backup_name = "last night's"});
    EXPECT_EQ(state->timeline_id().value(), "");
    run_ok(commands.publish("dev/shop/default/" + backup.stem().string(), "1", "text"));
    const std::string id = state->timeline_id().value();
    EXPECT_THAT(ids, testing::Not(testing::Contains(id)));
    ids.push_back(id);
    run_ok(commands.publish("dev/shop/default/later", "1", "text"));
    const Timeline stored = read_timeline_from_file(copy(id)).value();
    EXPECT_EQ(stored.id, id);
    EXPECT_THAT(stored.ancestors, ElementsAre(Field(&Timeline::Ancestor::id, original)));
  }
}

}  // namespace
}  // namespace cc::state

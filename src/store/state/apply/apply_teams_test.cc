#include "store/state/state_fixture.h"

namespace cc::state {
namespace {

using testing::ElementsAre;
using testing::IsEmpty;

// The team sales has the application shop. The user li exists.
class ApplyTeams : public StateTest {
 protected:
  ApplyTeams() {
    run_ok(commands.put_team("sales"));
    run_ok(commands.put_user("li"));
    log::Command command = commands.make_command();
    command.mutable_put_application()->set_name("shop");
    command.mutable_put_application()->set_team("sales");
    run_ok(command);
  }
  log::Command add_administrator(const std::string& name, bool is_group) {
    log::Command command = commands.make_command();
    log::ChangeTeamMember& op = *command.mutable_change_team_member();
    op.set_team("sales");
    op.set_name(name);
    op.set_group(is_group);
    op.set_admin(true);
    return command;
  }
  log::Command grant_viewer(const std::string& environment) {
    log::Command command = commands.make_command();
    log::ChangeTeamGrant& op = *command.mutable_change_team_grant();
    op.set_team("sales");
    op.set_role("viewer");
    op.mutable_scope()->set_environment(environment);
    return command;
  }
  log::Command set_groups(const std::vector<std::string>& names) {
    log::Command command = commands.put_user("li", "");
    log::PutUser::Groups& groups = *command.mutable_put_user()->mutable_groups();
    for (const std::string& name : names)
      groups.add_names(name);
    return command;
  }
  void create_pipeline_key() {
    log::Command command = commands.make_command();
    command.set_actor("li");
    command.mutable_create_access_key()->set_id("ck_ci");
    command.mutable_create_access_key()->add_applications("shop");
    command.mutable_create_access_key()->set_role("publisher");
    run_ok(command);
  }
  bool key_is_paused() { return state->read_identity_data().value().access_keys.at(0).paused; }
  Team sales() { return state->read_identity_data().value().teams.at(0); }
};

TEST_F(ApplyTeams, PauseAPipelineKeyWhoseCreatorLeavesTheGroup) {
  run_ok(add_administrator("leads", true));
  run_ok(set_groups({"staff", "leads"}));
  create_pipeline_key();
  EXPECT_FALSE(key_is_paused());
  const Revision before = revision();
  run_ok(set_groups({"leads", "staff", "leads"}));
  EXPECT_EQ(revision(), before) << "the same groups are no change";
  run_ok(set_groups({"staff", "not\nleads"}));
  EXPECT_TRUE(key_is_paused());
}

TEST_F(ApplyTeams, ListWhatDependsOnARemovedMember) {
  run_ok(add_administrator("li", false));
  create_pipeline_key();
  log::Command removal = add_administrator("li", false);
  removal.mutable_change_team_member()->set_remove(true);
  const log::Outcome outcome = run_ok(removal);
  ASSERT_EQ(outcome.dependents_size(), 1);
  EXPECT_EQ(outcome.dependents(0).name(), "ck_ci");
  EXPECT_TRUE(key_is_paused());
}

TEST_F(ApplyTeams, ListWhatDependsOnARemovedGroup) {
  run_ok(add_administrator("leads", true));
  run_ok(set_groups({"leads"}));
  create_pipeline_key();
  log::Command removal = add_administrator("leads", true);
  removal.mutable_change_team_member()->set_remove(true);
  const log::Outcome outcome = run_ok(removal);
  ASSERT_EQ(outcome.dependents_size(), 1);
  EXPECT_EQ(outcome.dependents(0).name(), "ck_ci");
  EXPECT_TRUE(key_is_paused());
}

TEST_F(ApplyTeams, ListWhatDependsOnARevokedRole) {
  log::Command member = add_administrator("li", false);
  member.mutable_change_team_member()->set_admin(false);
  run_ok(member);
  const auto change_role = [&](bool revoke) {
    log::Command command = grant_viewer("");
    command.mutable_change_team_grant()->set_role("admin");
    command.mutable_change_team_grant()->set_revoke(revoke);
    return run_ok(command);
  };
  change_role(false);
  create_pipeline_key();
  const log::Outcome outcome = change_role(true);
  ASSERT_EQ(outcome.dependents_size(), 1);
  EXPECT_EQ(outcome.dependents(0).name(), "ck_ci");
  EXPECT_TRUE(key_is_paused());
}

TEST_F(ApplyTeams, ListTheOwnRolesThatARemovedAdministratorKeeps) {
  run_ok(add_administrator("li", false));
  run_ok(commands.change_grant("li", "viewer", "staging"));
  log::Command own = commands.change_grant("li", "admin");
  own.mutable_change_grant()->mutable_scope()->set_application("shop");
  run_ok(own);
  log::Command removal = add_administrator("li", false);
  removal.mutable_change_team_member()->set_remove(true);
  const log::Outcome outcome = run_ok(removal);
  ASSERT_EQ(outcome.dependents_size(), 1) << "the other role is not for the team";
  EXPECT_EQ(outcome.dependents(0).name(), "li: admin");
  EXPECT_EQ(outcome.dependents(0).effect(), "kept");
}

// The team's administrator ann has granted a role to li, who is a member through the group staff.
class ApplyTeamGivenRoles : public ApplyTeams {
 protected:
  ApplyTeamGivenRoles() {
    run_ok(commands.put_user("ann"));
    run_ok(add_administrator("ann", false));
    run_ok(add_administrator("staff", true));
    run_ok(set_groups({"staff"}));
    log::Command grant = commands.change_grant("li", "publisher");
    grant.set_actor("ann");
    grant.mutable_change_grant()->mutable_scope()->set_application("shop");
    run_ok(grant);
  }
  std::size_t count_roles_of_li() {
    const std::vector<User> users = state->read_identity_data().value().users;
    return std::ranges::find(users, "li", &User::name)->grants.size();
  }
  void remove_member(const std::string& name, bool is_group) {
    log::Command removal = add_administrator(name, is_group);
    removal.mutable_change_team_member()->set_remove(true);
    run_ok(removal);
  }
};

TEST_F(ApplyTeamGivenRoles, EndWhenTheUserLeavesTheGroup) {
  run_ok(set_groups({"staff", "leads"}));
  EXPECT_EQ(count_roles_of_li(), 1U);
  run_ok(set_groups({"leads"}));
  EXPECT_EQ(count_roles_of_li(), 0U);
}

TEST_F(ApplyTeamGivenRoles, EndWithTheLastWayOfBeingAMember) {
  run_ok(add_administrator("li", false));
  remove_member("li", false);
  remove_member("ann", false);
  EXPECT_EQ(count_roles_of_li(), 1U);
  remove_member("staff", true);
  EXPECT_EQ(count_roles_of_li(), 0U);
}

TEST_F(ApplyTeams, RefuseAMemberAfterARoleThatWasNotChecked) {
  run_ok(grant_viewer(""));
  EXPECT_THAT(run(add_administrator("li", false)), IsRejected(Code::conflict));
  log::Command checked = add_administrator("li", false);
  checked.mutable_change_team_member()->add_checked_grants()->set_role("viewer");
  run_ok(checked);
  EXPECT_THAT(sales().members, ElementsAre(TeamMember{.name = "li", .is_admin = true}));
}

TEST_F(ApplyTeams, LoseRolesAndRulesWithTheirEnvironment) {
  run_ok(grant_viewer("staging"));
  log::Command rules = commands.make_command();
  rules.mutable_put_team_rules()->set_team("sales");
  rules.mutable_put_team_rules()->mutable_rules()->set_name("staging");
  rules.mutable_put_team_rules()->mutable_rules()->set_approvals(2);
  run_ok(rules);
  EXPECT_EQ(sales().rules.at(0).approvals, 2u);
  log::Command deletion = commands.make_command();
  deletion.mutable_delete_environment()->set_name("staging");
  run_ok(deletion);
  EXPECT_THAT(sales().grants, IsEmpty());
  EXPECT_THAT(sales().rules, IsEmpty());
}

}  // namespace
}  // namespace cc::state

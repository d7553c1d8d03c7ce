#include "model/team.h"

#include <gmock/gmock.h>

namespace cc {
namespace {

using testing::ElementsAre;
using testing::IsEmpty;

TEST(Memberships, GiveTheRolesOfTeamsByNameAndByGroup) {
  const Grant own{.role = Role::operator_, .scope = {}};
  const Grant develops{.role = Role::developer, .scope = {.team = "sales"}};
  const std::vector<Team> teams{{.name = "sales",
                                 .members = {TeamMember{.name = "li"}},
                                 .groups = {TeamMember{.name = "leads", .is_admin = true}},
                                 .grants = {develops}}};
  const TeamMembershipIndex memberships(teams);
  User user{.name = "li", .grants = {own}};
  EXPECT_THAT(memberships.effective_grants(user), ElementsAre(own, develops));
  user.groups = {"leads"};
  EXPECT_THAT(memberships.effective_grants(user), ElementsAre(own, develops, team_admin_grant("sales")));
  EXPECT_EQ(memberships.grants_with_sources(user).back().group, "leads");
}

TEST(Memberships, DoNotTakeAUserForAGroupWithItsName) {
  const std::vector<Team> teams{{.name = "sales", .groups = {TeamMember{.name = "leads", .is_admin = true}}}};
  EXPECT_THAT(TeamMembershipIndex(teams).effective_grants(User{.name = "leads"}), IsEmpty());
}

}  // namespace
}  // namespace cc

#include "server/node/leader/check_ldap_users.h"

#include <algorithm>
#include <map>
#include <optional>
#include <string>
#include <utility>
#include <vector>

#include "base/async/deadline.h"
#include "base/async/interruptible_sleep.h"
#include "server/ldap/errors.h"
#include "server/node/leader/wait_for_log.h"
#include "server/node/logger.h"
#include "server/service/access/ldap_login.h"
#include "store/proto/command.pb.h"

namespace cc::node {
namespace {

class LdapUserCheck {
 public:
  LdapUserCheck(const LdapChecking& checking, std::stop_token stop) : checking_(checking), stop_(std::move(stop)) {}

  // Leavers come first, and cost one search for hundreds of users. Groups cost searches for each user: what is not done
  // at `next_round` is continued then, so a slow directory delays no leaver.
  Result<> run_round(Mono next_round) {
    has_skipped_ = false;
    TRY(std::vector<User> users, checking_.queries.users());
    std::erase_if(users, [](const User& user) {
      return !ldap::is_ldap_account(user.account) || (user.disabled && !user.disabled_by_directory);
    });
    if (users.empty()) return {};
    std::vector<std::string> accounts;
    accounts.reserve(users.size());
    for (const User& user : users)
      accounts.push_back(user.account);
    const Deadline until_stopped(checking_.clock, Mono::max(), stop_);
    return checking_.client.search(until_stopped, [&](const ldap::People& people) -> Result<> {
      TRY(const Accounts found, people.find_accounts(accounts));
      for (User& user : users)
        disable_if_left(user, found);
      return update_groups(people, users, found, next_round);
    });
  }

  // Whether an error has left a user of the last round unchanged.
  bool has_skipped() const { return has_skipped_; }

 private:
  using Accounts = std::map<std::string, ldap::Person>;

  // A change that is refused is made again in the next round.
  bool propose(log::PutUser what) {
    if (stop_.stop_requested()) return false;
    const std::string user = what.name();
    log::Command command = system_command(checking_.clock.wall());
    *command.mutable_put_user() = std::move(what);
    const auto done = propose_and_wait(checking_.log, command.SerializeAsString(), std::chrono::seconds(10), stop_);
    if (!done && done.error().code != Code::conflict && !stop_.stop_requested()) {
      has_skipped_ = true;
      kLog.warn("cannot change a user of the directory; retrying", {{"user", user}, {"reason", done.error()}});
    }
    return done.has_value();
  }

  void disable_if_left(User& user, const Accounts& found) {
    const auto person = found.find(user.account);
    if (user.disabled || (person != found.end() && !person->second.inactive)) return;
    log::PutUser what;
    what.set_name(user.name);
    what.set_expected_account(user.account);
    what.set_disabled(true);
    what.set_by_directory(true);
    what.mutable_groups();  // none
    if (!propose(std::move(what))) return;
    user.disabled = true;
    const std::string reason = person == found.end() ? "the account is deleted, or does not match ldap.user_filter"
                                                     : person->second.inactive->message;
    kLog.info("disabled a user who has left the directory; see config-center key list --replace",
              {{"user", user.name}, {"reason", reason}});
  }

  // requires: `users` are sorted by name
  Result<> update_groups(const ldap::People& people, const std::vector<User>& users, const Accounts& found,
                         Mono next_round) {
    const auto first =
        static_cast<std::size_t>(std::ranges::upper_bound(users, last_updated_, {}, &User::name) - users.begin());
    bool has_warned = false;
    for (std::size_t i = 0; i < users.size() && !stop_.stop_requested(); ++i) {
      const User& user = users[(first + i) % users.size()];
      const auto person = found.find(user.account);
      if (person == found.end() || person->second.inactive) continue;
      last_updated_ = user.name;
      const auto groups = people.groups_of(person->second);
      if (groups) {
        if (auto change = service::update_from_ldap(user, {.person = person->second, .groups = *groups}))
          propose(*std::move(change));
      } else if (groups.error().is<errors::LdapNoAnswer>() || groups.error().is<errors::LdapTooSlow>()) {
        return fail(groups.error());
      } else if (!std::exchange(has_warned, true)) {
        has_skipped_ = true;
        kLog.warn("cannot read the groups of a user; they stay as they are",
                  {{"user", user.name}, {"reason", groups.error()}});
      }
      if (checking_.clock.now() >= next_round) break;
    }
    return {};
  }

  const LdapChecking& checking_;
  const std::stop_token stop_;
  std::string last_updated_;  // the name of a user
  bool has_skipped_ = false;
};

}  // namespace

void check_ldap_users(const LdapChecking& checking, const std::stop_token& stop) {
  LdapUserCheck check(checking, stop);
  while (!stop.stop_requested()) {
    const Mono next_round = checking.clock.now() + checking.interval;
    const Result<> done = check.run_round(next_round);
    checking.failing = !done || check.has_skipped();
    if (done) {
      kLog.debug("checked the users of the directory");
    } else if (!stop.stop_requested()) {
      kLog.warn("cannot check the users of the directory; people who have left keep their access until it works",
                {{"reason", done.error()}});
    }
    // A directory that needs all the time still gets a pause.
    const auto left = std::chrono::duration_cast<std::chrono::milliseconds>(next_round - checking.clock.now());
    interruptible_sleep(std::max(left, checking.interval / 10), stop);
  }
  checking.failing = false;  // the next leader reports it
}

}  // namespace cc::node

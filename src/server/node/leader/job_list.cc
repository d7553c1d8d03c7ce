#include "server/node/leader/job_list.h"

#include <algorithm>
#include <chrono>

#include "base/system/thread_priority.h"
#include "server/node/leader/check_ldap_users.h"
#include "server/node/leader/cluster_version.h"
#include "server/node/leader/gray_health_check.h"
#include "server/node/leader/gray_steps.h"
#include "server/node/leader/history_retention.h"
#include "server/node/leader/maintain_keyring.h"
#include "server/node/leader/name_timeline.h"
#include "server/node/leader/notification_job.h"
#include "server/node/leader/publish_watcher.h"
#include "server/node/leader/scheduled_changes.h"
#include "server/node/leader/store_token_keys.h"
#include "server/node/leader/wait_for_log.h"
#include "server/node/leader/watch_access_keys.h"
#include "server/service/access/key_uses.h"
#include "server/service/gray/gray_guard.h"
#include "store/sealing/keyring.h"

namespace cc::node {
namespace {

Result<Verdict> ask_guard_of(const JobContext& context, const GrayRelease& release, const std::stop_token& stop) {
  const sealing::KeyringPtr keyring = context.keyring();
  TRY(const service::GuardAccess guard, service::open_guard(keyring ? *keyring : sealing::Keyring(), release.steps));
  return GuardClient(notification_options(context.settings)).ask(release, guard, stop);
}

}  // namespace

void add_leader_jobs(LeaderJobs& jobs, const JobContext& context) {
  jobs.add("maintain the keyring",
           [context](const std::stop_token& stop, consensus::Term) { maintain_keyring(context, stop); });
  jobs.add("store the keys of tokens",
           [context](const std::stop_token& stop, consensus::Term) { store_token_keys(context, stop); });
  jobs.add("name a new timeline",
           [context](const std::stop_token& stop, consensus::Term) { name_new_timeline(context, stop); });
  jobs.add("raise the version of the cluster", [context](const std::stop_token& stop, consensus::Term) {
    raise_version(context.log, context.clock, context.cluster_id, stop);
  });
  if (archive::Archive* archive = context.archive) {
    jobs.add("write the archive", [archive](const std::stop_token& stop, consensus::Term) {
      set_background_priority();
      archive->write(stop);
    });
  }
  if (ScheduledBackups* backups = context.backups) {
    jobs.add("backups", [backups, idle = context.settings.backup.priority == "idle"](const std::stop_token& stop,
                                                                                     consensus::Term) {
      if (idle) set_idle_priority();
      backups->run(stop);
    });
  }
  jobs.add("forget history", [context](const std::stop_token& stop, consensus::Term) {
    forget_history({.log = context.log,
                    .queries = context.queries,
                    .archive = context.archive,
                    .clock = context.clock,
                    .keep = {.versions = context.settings.history.releases,
                             .audit = context.settings.history.audit,
                             .age = context.settings.history.age,
                             .tokens = std::max<std::chrono::milliseconds>(context.settings.security.jwt_expiration,
                                                                           std::chrono::hours(24))}},
                   stop);
  });
  jobs.add("scheduled changes", [context](const std::stop_token& stop, consensus::Term) {
    publish_scheduled({.queries = context.queries, .clock = context.clock, .thread = context.thread}, stop);
  });
  jobs.add("steps of gray releases", [context](const std::stop_token& stop, consensus::Term) {
    const auto ask_guard = [&](const GrayRelease& release) { return ask_guard_of(context, release, stop); };
    const auto check_step = [&](const GrayRelease& release) {
      LogFuture<Revision> checked;
      context.thread.check_gray_step(release.key, release.name, checked.callback());
      return checked.get(stop);
    };
    step_gray_releases({.log = context.log,
                        .queries = context.queries,
                        .clock = context.clock,
                        .ask_guard = ask_guard,
                        .check_step = check_step,
                        .survey = [&](const std::string& key) { return service::survey_fleet(context.survey, key); },
                        .changed_configs = [&] { return service::survey_changed_configs(context.survey); },
                        .shared_application = context.settings.security.shared_application},
                       stop);
  });
  jobs.add("watch changes for all", [context](const std::stop_token& stop, consensus::Term) {
    watch_publishes({.log = context.log,
                     .queries = context.queries,
                     .clock = context.clock,
                     .shared_application = context.settings.security.shared_application,
                     .changed_configs = [&] { return service::survey_changed_configs(context.survey); },
                     .fleet = [&](const std::string& key) { return service::survey_fleet(context.survey, key); }},
                    stop);
  });
  jobs.add("watch access keys", [context](const std::stop_token& stop, consensus::Term) {
    const auto survey_uses = [&](const std::vector<std::string>& ids) {
      service::Survey survey(context.survey, Deadline{});
      survey.give_up_unreachable();
      return service::survey_key_uses(survey, ids);
    };
    watch_access_keys(
        {.log = context.log, .queries = context.queries, .clock = context.clock, .survey_uses = survey_uses}, stop);
  });
  if (context.ldap != nullptr) {
    jobs.add("check the users of the directory", [context](const std::stop_token& stop, consensus::Term) {
      check_ldap_users({.client = *context.ldap,
                        .log = context.log,
                        .queries = context.queries,
                        .clock = context.clock,
                        .interval = context.settings.ldap.check_interval,
                        .failing = context.counters.ldap_check_failing},
                       stop);
    });
  }
  if (context.settings.notifications.enabled) {
    jobs.add("notifications", [sender = &context.notifications](const std::stop_token& stop, consensus::Term) {
      set_background_priority();
      sender->run(stop);
    });
  }
  if (context.edge != nullptr) {
    jobs.add("edge copy",
             [edge = context.edge](const std::stop_token& stop, consensus::Term term) { edge->write(stop, term); });
  }
}

}  // namespace cc::node

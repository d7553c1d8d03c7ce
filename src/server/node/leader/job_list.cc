#include "server/node/leader/job_list.h"

#include <algorithm>
#include <chrono>

#include "base/async/interruptible_sleep.h"
#include "base/system/thread_priority.h"
#include "server/node/leader/access_key_monitor.h"
#include "server/node/leader/account_expiry.h"
#include "server/node/leader/cluster_version.h"
#include "server/node/leader/history_retention.h"
#include "server/node/leader/keyring_job.h"
#include "server/node/leader/ldap_user_sync.h"
#include "server/node/leader/notification_job.h"
#include "server/node/leader/pending_changes.h"
#include "server/node/leader/timeline_id.h"
#include "server/node/leader/token_key_sync.h"
#include "server/node/raft_future.h"
#include "server/rollout/act/release_health_monitor.h"
#include "server/rollout/act/stepper.h"
#include "server/rollout/observe/guard_client.h"
#include "server/service/access/key_usage.h"
#include "store/encryption/keyring.h"
#include "store/state/command_version.h"

namespace cc::node {
namespace {

LeaderJobRunner::Job make_job(void (*run)(const LeaderJobContext&, const std::stop_token&),
                              const LeaderJobContext& context) {
  return [run, context](const std::stop_token& stop, consensus::Term) { run(context, stop); };
}

// Both arguments must outlive the result.
rollout::Dependencies make_rollout_dependencies(const LeaderJobContext& context, const std::stop_token& stop) {
  constexpr std::chrono::seconds kProposalTimeout{10};
  const auto query_guard = [&](const Change& change) {
    const encryption::KeyringPtr keyring = context.get_keyring();
    return rollout::GuardClient(make_notification_options(context.settings))
        .query(change, keyring ? *keyring : encryption::Keyring(), stop);
  };
  const auto check_step = [&](ChangeNumber number) {
    RaftFuture<log::Command> checked;
    context.urgent_thread.check_change_step(number, checked.make_completion_callback());
    return checked.get(stop);
  };
  const auto find_risks = [&](ChangeNumber number) {
    RaftFuture<service::RollbackRisks> risks;
    context.urgent_thread.find_rollback_risks(number, risks.make_completion_callback());
    return risks.get(stop);
  };
  const auto roll_back = [&](const log::StopChange& failure) {
    RaftFuture<void> done;
    context.urgent_thread.roll_back_failed_change(failure, done.make_completion_callback());
    return done.get(stop);
  };
  return {.queries = context.queries,
          .clock = context.clock,
          .make_command = [&] { return make_system_command(context.clock.wall_time()); },
          .propose =
              [&, kProposalTimeout](std::string command) {
                return propose_and_wait(context.log, std::move(command), kProposalTimeout, stop);
              },
          .query_guard = query_guard,
          .check_step = check_step,
          .find_risks = find_risks,
          .roll_back = roll_back,
          .query_instances =
              [&](const service::ConfigsToQuery& configs) {
                return service::query_config_instances(context.fan_out_sources, configs);
              },
          .query_changed_configs = [&] { return service::query_recently_changed_configs(context.fan_out_sources); },
          .shared_application = context.settings.security.shared_application,
          .get_keyring = context.get_keyring,
          .is_upgraded = [&] { return context.log.status().command_versions.active >= state::kCommandVersion21; }};
}

void add_change_jobs(LeaderJobRunner& jobs, const LeaderJobContext& context) {
  jobs.add("pending changes", make_job(run_pending_changes, context));
  jobs.add("steps of changes", [context](const std::stop_token& stop, consensus::Term) {
    rollout::run_stepper(make_rollout_dependencies(context, stop), stop);
  });
  jobs.add("watch published changes", [context](const std::stop_token& stop, consensus::Term) {
    rollout::run_release_health_monitor(make_rollout_dependencies(context, stop), stop);
  });
  jobs.add("count instances", [context](const std::stop_token& stop, consensus::Term) {
    // The scan visits every record of every node, so the more there are, the rarer it is.
    constexpr int kPauseFactor = 100;
    constexpr std::chrono::milliseconds kMinPause{5'000}, kMaxPause{120'000};
    while (!stop.stop_requested()) {
      const SteadyTime started_at = context.clock.now();
      if (const auto counts = service::query_program_states(context.fan_out_sources)) {
        const MutexLock lock(context.node_stats.mutex);
        context.node_stats.program_states = *counts;
      }
      const auto elapsed = std::chrono::duration_cast<std::chrono::milliseconds>(context.clock.now() - started_at);
      interruptible_sleep(std::clamp(elapsed * kPauseFactor, kMinPause, kMaxPause), stop);
    }
  });
}

}  // namespace

void add_leader_jobs(LeaderJobRunner& jobs, const LeaderJobContext& context) {
  jobs.add("maintain the keyring", make_job(run_keyring_maintenance, context));
  jobs.add("store the keys of tokens", make_job(sync_token_public_keys, context));
  jobs.add("name a new timeline", make_job(assign_timeline_id, context));
  jobs.add("raise the version of the cluster", make_job(upgrade_cluster_version, context));
  if (archive::Archive* archive = context.archive) {
    jobs.add("write the archive", [archive](const std::stop_token& stop, consensus::Term) {
      set_thread_background_priority();
      archive->run_writer(stop);
    });
  }
  if (BackupScheduler* backups = context.backup_scheduler) {
    jobs.add("backups", [backups, idle = context.settings.backup.priority == "idle"](const std::stop_token& stop,
                                                                                     consensus::Term) {
      if (idle) set_thread_idle_priority();
      backups->run(stop);
    });
  }
  jobs.add("forget history", make_job(run_history_retention, context));
  add_change_jobs(jobs, context);
  jobs.add("watch access keys", [context](const std::stop_token& stop, consensus::Term) {
    const auto query_last_used = [&](const std::vector<std::string>& ids) {
      service::FanOut fan_out(context.fan_out_sources, Deadline{});
      fan_out.skip_unreachable_nodes();
      return service::query_access_key_last_use_times(fan_out, ids);
    };
    run_access_key_monitor({.log = context.log,
                            .queries = context.queries,
                            .clock = context.clock,
                            .query_last_use_times = query_last_used},
                           stop);
  });
  jobs.add("expire unconfirmed accounts", [context](const std::stop_token& stop, consensus::Term) {
    run_account_expiry({.log = context.log, .queries = context.queries, .clock = context.clock}, stop);
  });
  if (context.ldap != nullptr) jobs.add("check the users of the directory", make_job(run_ldap_user_sync, context));
  if (context.settings.notifications.enabled) {
    jobs.add("notifications",
             [sender = &context.notification_dispatcher](const std::stop_token& stop, consensus::Term) {
               set_thread_background_priority();
               sender->run(stop);
             });
  }
  if (context.edge_copy != nullptr) {
    jobs.add("edge copy", [edge_copy = context.edge_copy](const std::stop_token& stop, consensus::Term term) {
      edge_copy->run_writer(stop, term);
    });
  }
}

}  // namespace cc::node

// All commands. Each function adds a command with its options and examples to its parent, and runs it with the session.
// One file per command.
#pragma once

namespace CLI {
class App;
}

namespace cc::cli {

class Session;

// configs/
void add_publish_command(CLI::App& root, Session& session);
void add_get_command(CLI::App& root, Session& session);
void add_set_command(CLI::App& root, Session& session);
void add_edit_command(CLI::App& root, Session& session);
void add_delete_command(CLI::App& root, Session& session);
void add_list_command(CLI::App& root, Session& session);
void add_search_command(CLI::App& root, Session& session);
void add_history_command(CLI::App& root, Session& session);
void add_diff_command(CLI::App& root, Session& session);
void add_explain_command(CLI::App& root, Session& session);
void add_rollback_command(CLI::App& root, Session& session);
void add_lint_command(CLI::App& root, Session& session);
void add_schema_command(CLI::App& root, Session& session);
void add_secret_command(CLI::App& root, Session& session);

// releases/
void add_draft_command(CLI::App& root, Session& session);
void add_change_command(CLI::App& root, Session& session);
void add_promote_command(CLI::App& root, Session& session);
void add_apply_command(CLI::App& root, Session& session);
void add_migrate_command(CLI::App& root, Session& session);
void add_export_command(CLI::App& root, Session& session);

// clients/
void add_run_command(CLI::App& root, Session& session);
void add_agent_command(CLI::App& root, Session& session);
void add_watch_command(CLI::App& root, Session& session);
void add_instances_command(CLI::App& root, Session& session);

// administration/
void add_login_command(CLI::App& root, Session& session);
void add_user_command(CLI::App& root, Session& session);
void add_client_user_command(CLI::App& root, Session& session);  // without reset-password
void add_ldap_command(CLI::App& root, Session& session);
void add_roles_command(CLI::App& parent, Session& session);
void add_whoami_command(CLI::App& parent, Session& session);
void add_logout_command(CLI::App& parent, Session& session);
void add_team_command(CLI::App& root, Session& session);
void add_access_command(CLI::App& root, Session& session);
void add_access_key_command(CLI::App& root, Session& session);
void add_env_command(CLI::App& root, Session& session);
void add_env_keys_command(CLI::App& parent, Session& session);
void add_app_command(CLI::App& root, Session& session);
void add_app_cluster_command(CLI::App& parent, Session& session);
void add_app_access_command(CLI::App& parent, Session& session);
void add_mapping_command(CLI::App& parent, Session& session);
void add_notify_command(CLI::App& root, Session& session);
void add_audit_command(CLI::App& root, Session& session);
void add_completion_command(CLI::App& root, Session& session);

// servers/
void add_demo_command(CLI::App& root, Session& session);
void add_serve_command(CLI::App& root, Session& session);
void add_node_command(CLI::App& root, Session& session);
void add_health_command(CLI::App& parent, Session& session);
void add_settings_command(CLI::App& parent, Session& session);
void add_metrics_command(CLI::App& parent, Session& session);
void add_node_maintenance_command(CLI::App& parent, Session& session);
void add_backup_command(CLI::App& root, Session& session);
void add_restore_command(CLI::App& parent, Session& session);

// servers/cluster/
void add_cluster_command(CLI::App& root, Session& session);
void add_cluster_status_command(CLI::App& parent, Session& session);
void add_cluster_membership_commands(CLI::App& parent, Session& session);
void add_set_members_command(CLI::App& parent, Session& session);
void add_cluster_recover_command(CLI::App& parent, Session& session);
void add_probe_command(CLI::App& parent, Session& session);
void add_archive_command(CLI::App& parent, Session& session);
void add_edge_command(CLI::App& parent, Session& session);
void add_encryption_command(CLI::App& parent, Session& session);

// servers/doctor/
void add_doctor_command(CLI::App& root, Session& session);

// servers/deploy/
void add_deploy_command(CLI::App& root, Session& session);
void add_topology_command(CLI::App& parent, Session& session);
void add_check_environment_command(CLI::App& parent, Session& session);
void add_deploy_plan_command(CLI::App& parent, Session& session);
void add_deploy_apply_command(CLI::App& parent, Session& session);
void add_deploy_service_commands(CLI::App& parent, Session& session);  // status, start, stop, restart, reload, logs
void add_deploy_host_commands(CLI::App& parent, Session& session);     // exec, diagnose, destroy
void add_deploy_history_commands(CLI::App& parent, Session& session);  // list, show, rollback, backup, restore, unlock
void add_scale_command(CLI::App& parent, Session& session);
void add_failover_command(CLI::App& parent, Session& session);
void add_deploy_maintenance_command(CLI::App& parent, Session& session);
void add_monitoring_command(CLI::App& parent, Session& session);
void add_monitoring_query_command(CLI::App& parent, Session& session);
void add_monitoring_test_alert_command(CLI::App& parent, Session& session);
void add_playground_command(CLI::App& parent, Session& session);
void add_deploy_container_command(CLI::App& parent, Session& session);
void add_kubernetes_command(CLI::App& parent, Session& session);

}  // namespace cc::cli

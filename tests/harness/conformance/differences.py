"""The tests and files that run without the agent, because it differs. docs/users/agent.md describes what it does, and
tests/integration/test_agent.py tests that. The libraries have no such table: each passes all tests."""

OWN_REQUESTS = "it writes configs of any format, so it reads and watches them one by one, with other requests"


AGENT_DIFFERS = {
    "test_processes.py": "it reports for another program, whose listener is a command",
    "test_keys.py": "it writes a file, and knows no fields",
    "test_copies.py": "it reads with other requests, and cannot see how its program ends",
    "test_encrypted_copies.py": "it reads with other requests, and its copy holds whole configs",
    "test_secrets.py": "it reads with other requests, and its check is a command",
    "test_requests_carry_the_cursor_and_the_report": OWN_REQUESTS,
    "test_wait_without_a_change_is_repeated_on_the_same_connection": OWN_REQUESTS,
    "test_unknown_members_of_a_snapshot_are_ignored": OWN_REQUESTS,
    "test_waits_that_end_at_once_cause_no_busy_loop_and_no_change": OWN_REQUESTS,
    "test_stale_snapshot_is_used_when_the_start_timeout_ends": OWN_REQUESTS,
    "test_no_content_is_a_failure_at_the_start": OWN_REQUESTS,
    "test_null_counts_as_a_missing_key": "it writes a file, and decodes nothing",
    "test_refused_start_uses_the_copy": "it keeps its file, and writes none from the copy while a server responds",
    "test_config_of_the_cluster_replaces_that_of_default": "it knows only prefixes, and merges all their configs",
    "test_placeholders_stay_by_default": "it replaces them by default",
    "test_url_of_a_server_can_have_a_path": "it refuses such a URL, as all commands do",
    "test_error_page_of_a_proxy_is_no_rejection": "with --once, it takes any 404 for a wrong URL, and says so",
    "test_retry_after_of_one_server_does_not_delay_the_others": "it has one pause for all servers",
    "test_rejection_is_logged_and_repeated_after_a_long_pause": "it treats all errors of a running watch alike",
    "test_different_errors_of_an_outage_are_logged_but_only_a_few": "it has its own rule for repeated errors",
    "test_empty_token_file_fails_the_start_and_is_logged_later": "its start fails, but does not say the file is empty",
    "test_program_leaves_a_node_that_hangs": "each of its waits takes a minute, so it notices only after that",
}

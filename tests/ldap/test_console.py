"""The console in a browser, with the real slapd."""

from harness.browser import run_browser_tests
from harness.ldap.directories import user_password


def test_people_of_the_directory_are_checked_and_log_in(slapd):
    group = slapd.add_group("sales", slapd.add_person("anna"))
    run_browser_tests("ldap", slapd.settings, group=group, password=user_password("anna"))

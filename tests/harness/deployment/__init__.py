"""Temporary hosts with systemd and SSH, and the installations deployed to them."""

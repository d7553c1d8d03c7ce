# Written by config-center deploy. Your changes here are noticed, and overwritten only when you say so.
# Generated from monitoring.alerts.rules in topology.yaml.
groups:
  - name: topology
    rules:
      []

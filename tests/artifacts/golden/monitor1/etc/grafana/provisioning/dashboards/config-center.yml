# Written by config-center deploy. Your changes here are noticed, and overwritten only when you say so.
# To add dashboards, use other folders of Grafana: create them on its page, or with another file here.
apiVersion: 1
providers:
  - name: config-center
    orgId: 1
    folder: Config center
    folderUid: config-center
    type: file
    disableDeletion: true
    allowUiUpdates: false
    updateIntervalSeconds: 30
    options:
      path: /var/lib/grafana/dashboards/config-center

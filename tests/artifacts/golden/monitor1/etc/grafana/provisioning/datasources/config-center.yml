# Written by config-center deploy. Your changes here are noticed, and overwritten only when you say so.
# To add data sources, create other files in this folder.
apiVersion: 1
datasources:
  - name: Prometheus
    uid: prometheus
    type: prometheus
    access: proxy
    url: https://10.0.0.51:9090
    isDefault: true
    editable: false
    jsonData:
      httpMethod: POST
      prometheusType: Prometheus
      timeInterval: 15s
      tlsAuthWithCACert: true
    basicAuth: true
    basicAuthUser: admin
    secureJsonData:
      basicAuthPassword: monitoringPasswordOfTests
      tlsCACert: |
        (the certificate of the authority)
  - name: Alertmanager
    uid: alertmanager
    type: alertmanager
    access: proxy
    url: https://10.0.0.51:9093
    editable: false
    jsonData:
      implementation: prometheus
      tlsAuthWithCACert: true
    basicAuth: true
    basicAuthUser: admin
    secureJsonData:
      basicAuthPassword: monitoringPasswordOfTests
      tlsCACert: |
        (the certificate of the authority)

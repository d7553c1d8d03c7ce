# An application that reads a file. The agent is a native sidecar: the application starts when the file is there.
# docs/users/pods.md explains it. It needs the config prod/shop/default/application.yaml, and a rule for the service account:
#   config-center key add shop --environment prod --issuer kubernetes \
#     --claim kubernetes.io/namespace=NAMESPACE --claim kubernetes.io/serviceaccount/name=shop
apiVersion: v1
kind: ServiceAccount
metadata: {name: shop}
automountServiceAccountToken: false
---
apiVersion: v1
kind: ConfigMap
metadata: {name: shop-sidecar}
data:
  agent.yaml: |
    servers: [http://config-center.config-center.svc:8848]
    token_file: /token/token
    ready_file: /config/.ready
    files:
      # The application is another user. It reads the file as a member of fsGroup.
      - {path: /config/application.yaml, config: prod/shop/default/application.yaml, mode: 0640}
---
apiVersion: v1
kind: Pod
metadata: {name: shop}
spec:
  serviceAccountName: shop
  securityContext: {runAsNonRoot: true, fsGroup: 2000, seccompProfile: {type: RuntimeDefault}}
  initContainers:
    - name: agent
      restartPolicy: Always
      image: config-center-agent:VERSION
      args: [--config, /settings/agent.yaml]
      startupProbe:
        exec: {command: [config-center-agent, --is-ready, /config/.ready]}
        periodSeconds: 1
        timeoutSeconds: 5
        failureThreshold: 300
      securityContext: {readOnlyRootFilesystem: true, allowPrivilegeEscalation: false, capabilities: {drop: [ALL]}}
      volumeMounts:
        - {name: config, mountPath: /config}
        - {name: settings, mountPath: /settings}
        - {name: token, mountPath: /token}
        - {name: copy, mountPath: /tmp}
  containers:
    - name: shop
      image: busybox:1.37
      command: [sh, -c, "cat /config/application.yaml || exit; trap exit TERM; sleep 1000000 & wait"]
      securityContext: {runAsUser: 101, allowPrivilegeEscalation: false, capabilities: {drop: [ALL]}}
      volumeMounts:
        - {name: config, mountPath: /config, readOnly: true}
  volumes:
    - {name: config, emptyDir: {medium: Memory}}
    - {name: copy, emptyDir: {medium: Memory}}
    - {name: settings, configMap: {name: shop-sidecar}}
    # The audience must be in workloads.audiences of the nodes.
    - {name: token, projected: {sources: [{serviceAccountToken: {path: token, audience: config-center-prod}}]}}

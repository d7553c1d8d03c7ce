# A web server that reads its file again after SIGHUP. The agent, a native sidecar, finds it by its name.
# docs/users/pods.md explains it. It needs the config prod/shop/default/httpd.conf, and a rule for the service account:
#   config-center key add shop --environment prod --issuer kubernetes \
#     --claim kubernetes.io/namespace=NAMESPACE --claim kubernetes.io/serviceaccount/name=web
apiVersion: v1
kind: ServiceAccount
metadata: {name: web}
automountServiceAccountToken: false
---
apiVersion: v1
kind: Pod
metadata: {name: web}
spec:
  serviceAccountName: web
  # A signal needs both: the agent sees the process, and is the same user.
  shareProcessNamespace: true
  securityContext: {runAsUser: 101, runAsNonRoot: true, seccompProfile: {type: RuntimeDefault}}
  initContainers:
    - name: agent
      restartPolicy: Always
      image: config-center-agent:VERSION
      args:
        - --server=http://config-center.config-center.svc:8848
        - --token-file=/token/token
        - --file=prod/shop/default/httpd.conf=/config/httpd.conf
        - --signal=HUP
        - --process=httpd
        - --ready-file=/config/.ready
      startupProbe:
        exec: {command: [config-center-agent, --is-ready, /config/.ready]}
        periodSeconds: 1
        timeoutSeconds: 5
        failureThreshold: 300
      securityContext: {readOnlyRootFilesystem: true, allowPrivilegeEscalation: false, capabilities: {drop: [ALL]}}
      volumeMounts:
        - {name: config, mountPath: /config}
        - {name: token, mountPath: /token}
        - {name: copy, mountPath: /tmp}
  containers:
    - name: web
      image: busybox:1.37
      command: [httpd, -f, -p, "8080", -c, /config/httpd.conf]
      securityContext: {allowPrivilegeEscalation: false, capabilities: {drop: [ALL]}}
      volumeMounts:
        - {name: config, mountPath: /config, readOnly: true}
  volumes:
    - {name: config, emptyDir: {medium: Memory}}
    - {name: copy, emptyDir: {medium: Memory}}
    # The audience must be in workloads.audiences of the nodes.
    - {name: token, projected: {sources: [{serviceAccountToken: {path: token, audience: config-center-prod}}]}}

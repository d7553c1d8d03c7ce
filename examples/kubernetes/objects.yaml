# An application without a sidecar: it uses envFrom and a volume. One agent keeps the ConfigMaps and the Secret up to
# date, and restarts the application when its variables change. If the new pods fail, it goes back.
# docs/users/pods.md explains it. It needs the configs that agent.yaml names, and a rule for the service account:
#   config-center key add shop --environment prod --issuer kubernetes \
#     --claim kubernetes.io/namespace=NAMESPACE --claim kubernetes.io/serviceaccount/name=config-agent
apiVersion: v1
kind: ConfigMap
metadata: {name: config-agent}
data:
  agent.yaml: |
    servers: [http://config-center.config-center.svc:8848]
    token_file: /token/token
    ready_file: /tmp/ready
    objects:
      - config_map: shop-variables
        variables: [prod/shop/default/shop.properties]
        restart: [deployment/shop]
      - secret: shop-passwords
        variables: [prod/shop/default/passwords.properties]
        restart: [deployment/shop]
      - config_map: shop-pages
        files: [prod/shop/default/pages/]
---
apiVersion: v1
kind: ServiceAccount
metadata: {name: config-agent}
---
apiVersion: rbac.authorization.k8s.io/v1
kind: Role
metadata: {name: config-agent}
rules:
  # The names of snapshots end in a checksum, so a rule cannot list them.
  - {apiGroups: [""], resources: [configmaps, secrets], verbs: [create, get, delete]}
  - {apiGroups: [""], resources: [configmaps], resourceNames: [shop-variables, shop-pages], verbs: [patch]}
  - {apiGroups: [""], resources: [secrets], resourceNames: [shop-passwords], verbs: [patch]}
  - {apiGroups: [apps], resources: [deployments], resourceNames: [shop], verbs: [get, patch]}
  # To notice new pods that fail, and to say so. A StatefulSet also needs `delete` for pods.
  - {apiGroups: [""], resources: [pods], verbs: [list]}
  - {apiGroups: [""], resources: [events], verbs: [create]}
---
apiVersion: rbac.authorization.k8s.io/v1
kind: RoleBinding
metadata: {name: config-agent}
roleRef: {apiGroup: rbac.authorization.k8s.io, kind: Role, name: config-agent}
subjects: [{kind: ServiceAccount, name: config-agent}]
---
apiVersion: apps/v1
kind: Deployment
metadata: {name: config-agent}
spec:
  # Old and new settings must not write at the same time.
  strategy: {type: Recreate}
  selector: {matchLabels: {app: config-agent}}
  template:
    metadata: {labels: {app: config-agent}}
    spec:
      serviceAccountName: config-agent
      securityContext: {runAsNonRoot: true, seccompProfile: {type: RuntimeDefault}}
      containers:
        - name: agent
          image: config-center-agent:VERSION
          args: [--config, /settings/agent.yaml]
          # `kubectl rollout status` then shows whether the settings and the rights are sufficient.
          readinessProbe:
            exec: {command: [config-center-agent, --is-ready, /tmp/ready]}
            timeoutSeconds: 5
          securityContext: {readOnlyRootFilesystem: true, allowPrivilegeEscalation: false, capabilities: {drop: [ALL]}}
          volumeMounts:
            - {name: settings, mountPath: /settings}
            - {name: token, mountPath: /token}
            - {name: copy, mountPath: /tmp}
      volumes:
        - {name: copy, emptyDir: {medium: Memory}}
        - {name: settings, configMap: {name: config-agent}}
        # The audience must be in workloads.audiences of the nodes.
        - {name: token, projected: {sources: [{serviceAccountToken: {path: token, audience: config-center-prod}}]}}
---
apiVersion: apps/v1
kind: Deployment
metadata: {name: shop}
spec:
  # With this, or with a readiness probe, a pod that ends at its start replaces no old one.
  minReadySeconds: 5
  strategy: {rollingUpdate: {maxSurge: 1, maxUnavailable: 0}}
  selector: {matchLabels: {app: shop}}
  template:
    metadata: {labels: {app: shop}}
    spec:
      automountServiceAccountToken: false
      securityContext: {runAsUser: 101, runAsNonRoot: true, seccompProfile: {type: RuntimeDefault}}
      containers:
        - name: shop
          image: busybox:1.37
          command: [sh, -c, "[ $POOL_SIZE -gt 0 ] || exit 1; trap exit TERM; sleep 1000000 & wait"]
          envFrom:
            - configMapRef: {name: shop-variables}
            - secretRef: {name: shop-passwords}
          securityContext: {allowPrivilegeEscalation: false, capabilities: {drop: [ALL]}}
          volumeMounts:
            - {name: pages, mountPath: /pages}
      volumes:
        - {name: pages, configMap: {name: shop-pages}}

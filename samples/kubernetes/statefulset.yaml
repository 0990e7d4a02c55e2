apiVersion: apps/v1
kind: StatefulSet
metadata:
  name: wallet
spec:
  serviceName: wallet-nodes
  replicas: 3
  # No pod is ready until a majority runs, so pods cannot start one by one.
  podManagementPolicy: Parallel
  selector:
    matchLabels: {app: wallet}
  template:
    metadata:
      labels: {app: wallet}
    spec:
      # Covers preStop and a drain that runs into its timeouts.
      terminationGracePeriodSeconds: 210
      automountServiceAccountToken: false
      enableServiceLinks: false
      securityContext:
        runAsNonRoot: true
        runAsUser: 10001
        runAsGroup: 10001
        fsGroup: 10001
        fsGroupChangePolicy: OnRootMismatch
        seccompProfile: {type: RuntimeDefault}
      topologySpreadConstraints:
        - topologyKey: kubernetes.io/hostname
          maxSkew: 1
          # While a drain leaves only two machines, its pod waits for a third.
          minDomains: 3
          whenUnsatisfiable: DoNotSchedule
          nodeTaintsPolicy: Honor
          labelSelector:
            matchLabels: {app: wallet}
      containers:
        - name: node
          image: wallet
          ports:
            - {name: link, containerPort: 7101}
            - {name: https, containerPort: 8101}
          env:
            - name: TROUPE_NAME
              valueFrom: {fieldRef: {fieldPath: metadata.name}}
            - name: NAMESPACE
              valueFrom: {fieldRef: {fieldPath: metadata.namespace}}
            - name: TROUPE_MACHINE
              valueFrom: {fieldRef: {fieldPath: spec.nodeName}}
            - {name: NODES, value: "wallet-nodes.$(NAMESPACE).svc:7101"}
            - {name: TROUPE_ADVERTISE, value: "$(TROUPE_NAME).$(NODES)"}
            # The first three pods bootstrap the cluster, and all others join it.
            # These two values stay the same for any number of replicas.
            - name: TROUPE_JOIN
              value: "wallet-0.$(NODES),wallet-1.$(NODES),wallet-2.$(NODES),dns+$(NODES)"
            - {name: TROUPE_EXPECT, value: "3"}
            - {name: TROUPE_LISTEN, value: "0.0.0.0:7101"}
            - {name: TROUPE_HTTP_LISTEN, value: "0.0.0.0:8101"}
            - {name: TROUPE_DATA, value: /data/node}
            - {name: TROUPE_TLS_CERT, value: /etc/troupe/wallet.pem}
            - {name: TROUPE_TLS_KEY, value: /etc/troupe/wallet.key}
            - {name: TROUPE_TLS_CA, value: /etc/troupe/ca.pem}
            - {name: TROUPE_HTTP_CLIENT_CA, value: /etc/troupe/client-ca.pem}
            - {name: TROUPE_HTTP_ACCESS, value: /etc/troupe/http-access.toml}
          startupProbe:
            httpGet: {path: /healthz, port: https, scheme: HTTPS}
            periodSeconds: 2
            timeoutSeconds: 2
            failureThreshold: 300
            terminationGracePeriodSeconds: 10
          readinessProbe:
            httpGet: {path: /readyz, port: https, scheme: HTTPS}
            periodSeconds: 2
            timeoutSeconds: 2
          # /healthz needs no quorum, so an outage does not restart the survivors.
          livenessProbe:
            httpGet: {path: /healthz, port: https, scheme: HTTPS}
            periodSeconds: 5
            timeoutSeconds: 5
            failureThreshold: 6
            terminationGracePeriodSeconds: 10 # a hung node cannot drain
          lifecycle:
            # Serve until the Service has dropped this pod. SIGTERM then drains it.
            preStop:
              sleep: {seconds: 5}
          resources:
            # No CPU limit: a throttled node can miss the renewal of its lease.
            requests: {cpu: 500m, memory: 1Gi}
            limits: {memory: 1Gi}
          securityContext:
            allowPrivilegeEscalation: false
            readOnlyRootFilesystem: true
            capabilities: {drop: [ALL]}
          terminationMessagePolicy: FallbackToLogsOnError
          volumeMounts:
            - {name: data, mountPath: /data}
            - {name: credentials, mountPath: /etc/troupe, readOnly: true}
      volumes:
        - name: credentials
          secret: {secretName: wallet, defaultMode: 0440} # from make-secret
  volumeClaimTemplates:
    - metadata:
        name: data
      spec:
        accessModes: [ReadWriteOnce]
        resources:
          requests: {storage: 10Gi}

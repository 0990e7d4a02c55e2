apiVersion: apps/v1
kind: Deployment
metadata:
  name: backup
spec:
  replicas: 1
  strategy: {type: Recreate} # one follower for each destination
  selector:
    matchLabels: {app: backup}
  template:
    metadata:
      labels: {app: backup}
    spec:
      automountServiceAccountToken: false
      enableServiceLinks: false
      securityContext:
        runAsNonRoot: true
        runAsUser: 10001
        runAsGroup: 10001
        fsGroup: 10001
        fsGroupChangePolicy: OnRootMismatch
        seccompProfile: {type: RuntimeDefault}
      containers:
        - name: troupectl
          image: wallet
          command: [troupectl, backup, follow, $(DESTINATION), --keep, 7d]
          envFrom:
            - secretRef: {name: backup-storage} # DESTINATION, and the AWS_ variables
          env:
            - name: NAMESPACE
              valueFrom: {fieldRef: {fieldPath: metadata.namespace}}
            - {name: TROUPE_ADDR, value: "https://wallet.$(NAMESPACE).svc:8101"}
            - {name: TROUPE_CA, value: /etc/troupe/ca.pem}
            - {name: TROUPE_TOKEN_FILE, value: /etc/troupe/backup.token}
          resources:
            requests: {cpu: 100m, memory: 256Mi}
          securityContext:
            allowPrivilegeEscalation: false
            readOnlyRootFilesystem: true
            capabilities: {drop: [ALL]}
          terminationMessagePolicy: FallbackToLogsOnError
          volumeMounts:
            - {name: credentials, mountPath: /etc/troupe, readOnly: true}
      volumes:
        - name: credentials
          projected:
            defaultMode: 0440
            sources:
              - secret: {name: backup-token}
              - secret: {name: wallet, items: [{key: ca.pem, path: ca.pem}]}

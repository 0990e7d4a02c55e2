apiVersion: batch/v1
kind: Job
metadata:
  name: restore
spec:
  suspend: true # until the empty nodes are ready
  backoffLimit: 0
  template:
    spec:
      restartPolicy: Never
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
          # Add options such as --at, --cluster or --hold here.
          command: [troupectl, backup, restore, $(DESTINATION)]
          envFrom:
            - secretRef: {name: backup-storage} # DESTINATION, and the AWS_ variables
          env:
            - name: NAMESPACE
              valueFrom: {fieldRef: {fieldPath: metadata.namespace}}
            - {name: TROUPE_ADDR, value: "https://wallet.$(NAMESPACE).svc:8101"}
            - {name: TROUPE_CERT, value: /etc/troupe/admin.pem}
          securityContext:
            allowPrivilegeEscalation: false
            readOnlyRootFilesystem: true
            capabilities: {drop: [ALL]}
          terminationMessagePolicy: FallbackToLogsOnError
          volumeMounts:
            - {name: credentials, mountPath: /etc/troupe, readOnly: true}
            - {name: scratch, mountPath: /tmp}
      volumes:
        - name: credentials
          secret: {secretName: restore, defaultMode: 0440}
        - {name: scratch, emptyDir: {}}

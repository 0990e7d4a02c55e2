apiVersion: batch/v1
kind: Job
metadata:
  name: recover
spec:
  suspend: true # until the nodes have stopped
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
          # For another survivor, mount its claim too, and add: --with, /other/node
          command: [troupectl, raft, recover, /data/node]
          securityContext:
            allowPrivilegeEscalation: false
            readOnlyRootFilesystem: true
            capabilities: {drop: [ALL]}
          terminationMessagePolicy: FallbackToLogsOnError
          volumeMounts:
            - {name: data, mountPath: /data}
            - {name: scratch, mountPath: /tmp}
      volumes:
        - name: data
          persistentVolumeClaim: {claimName: data-wallet-SURVIVOR}
        - {name: scratch, emptyDir: {}}

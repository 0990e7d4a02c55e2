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
          # For each further survivor, copy the three commented lines of this file.
          command:
            - troupectl
            - raft
            - recover
            - /data/node
            # - --with=/other/node
          securityContext:
            allowPrivilegeEscalation: false
            readOnlyRootFilesystem: true
            capabilities: {drop: [ALL]}
          terminationMessagePolicy: FallbackToLogsOnError
          volumeMounts:
            - {name: data, mountPath: /data}
            # - {name: other, mountPath: /other}
            - {name: scratch, mountPath: /tmp}
      volumes:
        - name: data
          persistentVolumeClaim: {claimName: data-wallet-SURVIVOR}
        # - {name: other, persistentVolumeClaim: {claimName: data-wallet-OTHER}}
        - {name: scratch, emptyDir: {}}

# Evictions, as by `kubectl drain`, take one pod at a time.
apiVersion: policy/v1
kind: PodDisruptionBudget
metadata:
  name: wallet
spec:
  maxUnavailable: 1
  selector:
    matchLabels: {app: wallet}

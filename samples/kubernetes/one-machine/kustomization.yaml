# For trials: lets all pods run on fewer than three machines.
apiVersion: kustomize.config.k8s.io/v1alpha1
kind: Component
patches:
  - target: {kind: StatefulSet}
    patch: |
      - {op: remove, path: /spec/template/spec/topologySpreadConstraints/0/minDomains}

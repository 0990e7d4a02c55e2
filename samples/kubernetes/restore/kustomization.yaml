# Empty nodes wait for a restore, and the follower stops.
apiVersion: kustomize.config.k8s.io/v1alpha1
kind: Component
resources: [job.yaml]
patches:
  - patch: |
      apiVersion: apps/v1
      kind: StatefulSet
      metadata: {name: wallet}
      spec:
        template:
          spec:
            containers:
              - name: node
                env: [{name: TROUPE_AWAIT_RESTORE, value: "true"}]
  - target: {kind: Deployment, name: backup}
    patch: |
      - {op: replace, path: /spec/replicas, value: 0}

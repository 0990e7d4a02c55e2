# A continuous backup to object storage. Nodes warn when it is overdue.
apiVersion: kustomize.config.k8s.io/v1alpha1
kind: Component
resources: [follower.yaml]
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
                env: [{name: TROUPE_BACKUP_AGE_MAX, value: "1h"}]

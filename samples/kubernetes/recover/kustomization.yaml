# Stops the nodes, for the recovery of a lost quorum.
apiVersion: kustomize.config.k8s.io/v1alpha1
kind: Component
resources: [job.yaml]
replicas: [{name: wallet, count: 0}]

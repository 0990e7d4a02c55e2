# See runtime/docs/how-to/deploy-on-kubernetes.md.
apiVersion: kustomize.config.k8s.io/v1beta1
kind: Kustomization
resources:
  - services.yaml
  - statefulset.yaml
  - disruption-budget.yaml
components: # uncomment those that you need
  # - one-machine
  # - backup
  # - restore
  # - recover
images:
  - name: wallet
    newName: wallet # the name under which you pushed the image
    newTag: "1"

# For clients. It leads only to pods that are ready.
apiVersion: v1
kind: Service
metadata:
  name: wallet
spec:
  selector: {app: wallet}
  ports:
    - {name: https, port: 8101, targetPort: https}
---
# Gives each pod a DNS name.
apiVersion: v1
kind: Service
metadata:
  name: wallet-nodes
spec:
  clusterIP: None
  # Nodes must reach each other before they are ready, and while they drain.
  publishNotReadyAddresses: true
  selector: {app: wallet}
  ports:
    - {name: link, port: 7101, targetPort: link}

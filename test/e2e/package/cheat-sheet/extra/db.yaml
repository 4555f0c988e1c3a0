apiVersion: v1
kind: Secret
metadata: { name: token }
stringData: { token: not-a-real-token }
---
apiVersion: v1
kind: PersistentVolumeClaim
metadata: { name: data }
spec:
  accessModes: [ReadWriteOnce]
  resources: { requests: { storage: 1Gi } }

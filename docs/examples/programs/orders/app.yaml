apiVersion: v1
kind: Pod
metadata: { name: orders, labels: { app: orders } }
spec:
  containers:
    - name: orders
      image: shop/orders:1
      volumeMounts: [{ name: data, mountPath: /data }]
  volumes: [{ name: data, emptyDir: {} }]
---
apiVersion: v1
kind: Service
metadata: { name: orders }
spec:
  selector: { app: orders }
  ports: [{ port: 80, targetPort: 8080 }]
---
apiVersion: v1
kind: Pod
metadata: { name: payments, labels: { app: payments } }
spec:
  containers: [{ name: payments, image: 'shop/payments:1' }]
---
apiVersion: v1
kind: Service
metadata: { name: payments }
spec:
  selector: { app: payments }
  ports: [{ port: 80, targetPort: 8080 }]

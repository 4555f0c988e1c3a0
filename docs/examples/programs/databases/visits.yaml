apiVersion: apps/v1
kind: Deployment
metadata: { name: visits }
spec:
  replicas: 2
  selector: { matchLabels: { app: visits } }
  template:
    metadata: { labels: { app: visits } }
    spec:
      containers:
        - name: visits
          image: shop/visits:1
          ports: [{ containerPort: 8080 }]
          readinessProbe: { tcpSocket: { port: 8080 }, periodSeconds: 2 }
          env:
            - { name: REDIS_URL, value: 'redis://redis' }
            - { name: DATABASE_URL, value: 'postgres://shop:example@postgres/shop' }
---
apiVersion: v1
kind: Service
metadata: { name: visits }
spec:
  selector: { app: visits }
  ports: [{ port: 80, targetPort: 8080 }]

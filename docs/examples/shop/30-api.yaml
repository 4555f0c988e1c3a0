apiVersion: apps/v1
kind: Deployment
metadata:
  name: api
  namespace: shop
  labels: { app: api }
spec:
  replicas: 3
  strategy:
    rollingUpdate: { maxSurge: 1, maxUnavailable: 0 }
  minReadySeconds: 5
  selector:
    matchLabels: { app: api }
  template:
    metadata:
      labels: { app: api }
      annotations:
        # Images do not run in the simulator, so this says what the program calls for each request.
        orrery.dev/behaviour.api: "dependsOn: $(CART_ADDRESS)"
    spec:
      serviceAccountName: shop
      terminationGracePeriodSeconds: 20
      initContainers:
        - name: wait-for-cart
          image: busybox:1.36
          command: [sh, -c, "sleep 1; echo the cart answers"]
      containers:
        - name: api
          image: registry.example.com/shop/api:1.4.2
          envFrom:
            - configMapRef: { name: api-config }
          env:
            - name: PAYMENT_KEY
              valueFrom:
                secretKeyRef: { name: api-credentials, key: payment-key }
          ports:
            - { name: http, containerPort: 8080 }
          resources:
            requests: { cpu: 250m, memory: 256Mi }
            limits: { memory: 512Mi }
          startupProbe:
            httpGet: { path: /healthz, port: http }
            periodSeconds: 2
            failureThreshold: 30
          readinessProbe:
            httpGet: { path: /ready, port: http }
            periodSeconds: 5
          livenessProbe:
            httpGet: { path: /healthz, port: http }
            periodSeconds: 10
      affinity:
        podAntiAffinity:
          preferredDuringSchedulingIgnoredDuringExecution:
            - weight: 100
              podAffinityTerm:
                topologyKey: kubernetes.io/hostname
                labelSelector:
                  matchLabels: { app: api }
---
apiVersion: v1
kind: Service
metadata:
  name: api
  namespace: shop
spec:
  selector: { app: api }
  ports:
    - { name: http, port: 80, targetPort: http }

# Ingress → web → api → db, and Gateway → HTTPRoute → api. The policies allow only these calls.
apiVersion: v1
kind: ServiceAccount
metadata: { name: api }
---
apiVersion: v1
kind: ConfigMap
metadata: { name: web }
data: { API_URL: http://api:80/orders }
---
apiVersion: v1
kind: ConfigMap
metadata: { name: api }
data: { api.conf: workers=2 }
---
apiVersion: v1
kind: Secret
metadata: { name: db }
stringData: { url: postgres://db:5432/shop, password: p }
---
apiVersion: v1
kind: Secret
metadata: { name: web-tls }
type: kubernetes.io/tls
stringData:
  tls.crt: "-----BEGIN CERTIFICATE-----\nc3RhbmQtaW4=\n-----END CERTIFICATE-----"
  tls.key: "-----BEGIN PRIVATE KEY-----\nc3RhbmQtaW4=\n-----END PRIVATE KEY-----"
---
apiVersion: v1
kind: Secret
metadata: { name: api-tls }
type: kubernetes.io/tls
stringData:
  tls.crt: "-----BEGIN CERTIFICATE-----\nc3RhbmQtaW4=\n-----END CERTIFICATE-----"
  tls.key: "-----BEGIN PRIVATE KEY-----\nc3RhbmQtaW4=\n-----END PRIVATE KEY-----"
---
apiVersion: v1
kind: PersistentVolumeClaim
metadata: { name: data }
spec:
  storageClassName: standard
  accessModes: [ ReadWriteOnce ]
  resources: { requests: { storage: 1Gi } }
---
apiVersion: apps/v1
kind: Deployment
metadata: { name: web }
spec:
  replicas: 2
  selector: { matchLabels: { app: web } }
  template:
    metadata: { labels: { app: web } }
    spec:
      containers:
        - name: web
          resources: { requests: { cpu: 100m } }
          lifecycle: { preStop: { sleep: { seconds: 5 } } }
          image: shop/web:1
          ports: [ { name: http, containerPort: 3000 } ]
          envFrom: [ { configMapRef: { name: web } } ]
          readinessProbe: { httpGet: { path: /ready, port: http } }
---
apiVersion: apps/v1
kind: Deployment
metadata: { name: api }
spec:
  replicas: 2
  selector: { matchLabels: { app: api } }
  template:
    metadata: { labels: { app: api } }
    spec:
      serviceAccountName: api
      volumes: [ { name: conf, configMap: { name: api } } ]
      containers:
        - name: api
          resources: { requests: { cpu: 100m } }
          lifecycle: { preStop: { sleep: { seconds: 5 } } }
          image: shop/api:1
          ports: [ { containerPort: 8080 } ]
          env:
            - name: DATABASE_URL
              valueFrom: { secretKeyRef: { name: db, key: url } }
          volumeMounts: [ { name: conf, mountPath: /etc/api.conf, subPath: api.conf } ]
          readinessProbe: { httpGet: { path: /ready, port: 8080 } }
          livenessProbe: { tcpSocket: { port: 8080 } }
---
apiVersion: apps/v1
kind: StatefulSet
metadata: { name: db }
spec:
  serviceName: db
  selector: { matchLabels: { app: db } }
  template:
    metadata: { labels: { app: db } }
    spec:
      volumes: [ { name: data, persistentVolumeClaim: { claimName: data } } ]
      containers:
        - name: db
          resources: { requests: { cpu: 100m } }
          lifecycle: { preStop: { sleep: { seconds: 5 } } }
          image: postgres:16
          ports: [ { containerPort: 5432 } ]
          env:
            - name: POSTGRES_PASSWORD
              valueFrom: { secretKeyRef: { name: db, key: password } }
          volumeMounts: [ { name: data, mountPath: /var/lib/postgresql/data } ]
          readinessProbe: { tcpSocket: { port: 5432 } }
---
apiVersion: v1
kind: Service
metadata: { name: web }
spec:
  selector: { app: web }
  ports: [ { name: main, port: 80, targetPort: http } ]
---
apiVersion: v1
kind: Service
metadata: { name: api }
spec:
  selector: { app: api }
  ports: [ { name: main, port: 80, targetPort: 8080 } ]
---
apiVersion: v1
kind: Service
metadata: { name: db }
spec:
  selector: { app: db }
  ports: [ { name: main, port: 5432, targetPort: 5432 } ]
---
apiVersion: networking.k8s.io/v1
kind: Ingress
metadata: { name: web }
spec:
  ingressClassName: nginx
  tls: [ { hosts: [ shop.example.com ], secretName: web-tls } ]
  rules:
    - host: shop.example.com
      http:
        paths:
          - path: /
            pathType: Prefix
            backend: { service: { name: web, port: { number: 80 } } }
---
apiVersion: gateway.networking.k8s.io/v1
kind: GatewayClass
metadata: { name: edge }
spec: { controllerName: example.com/gateway }
---
apiVersion: gateway.networking.k8s.io/v1
kind: Gateway
metadata: { name: edge }
spec:
  gatewayClassName: edge
  listeners:
    - name: https
      protocol: HTTPS
      port: 443
      hostname: api.example.com
      tls: { certificateRefs: [ { name: api-tls } ] }
---
apiVersion: gateway.networking.k8s.io/v1
kind: HTTPRoute
metadata: { name: api }
spec:
  parentRefs: [ { name: edge, namespace: default, sectionName: https } ]
  hostnames: [ api.example.com ]
  rules:
    - matches: [ { path: { type: PathPrefix, value: /orders } } ]
      backendRefs: [ { name: api, port: 80 } ]
---
apiVersion: networking.k8s.io/v1
kind: NetworkPolicy
metadata: { name: deny }
spec: { podSelector: {}, policyTypes: [ Ingress, Egress ] }
---
apiVersion: networking.k8s.io/v1
kind: NetworkPolicy
metadata: { name: dns }
spec:
  podSelector: {}
  policyTypes: [ Egress ]
  egress:
    - to:
        - namespaceSelector: { matchLabels: { kubernetes.io/metadata.name: kube-system } }
      ports: [ { protocol: UDP, port: 53 } ]
---
apiVersion: networking.k8s.io/v1
kind: NetworkPolicy
metadata: { name: web }
spec:
  podSelector: { matchLabels: { app: web } }
  ingress:
    - from:
        - namespaceSelector: { matchLabels: { kubernetes.io/metadata.name: ingress-nginx } }
      ports: [ { port: 3000 } ]
  egress:
    - to: [ { podSelector: { matchLabels: { app: api } } } ]
      ports: [ { port: 8080 } ]
---
apiVersion: networking.k8s.io/v1
kind: NetworkPolicy
metadata: { name: api }
spec:
  podSelector: { matchLabels: { app: api } }
  ingress:
    - from:
        - { podSelector: { matchLabels: { app: web } } }
        - namespaceSelector: { matchLabels: { kubernetes.io/metadata.name: ingress-nginx } }
      ports: [ { port: 8080 } ]
  egress:
    - to: [ { podSelector: { matchLabels: { app: db } } } ]
      ports: [ { port: 5432 } ]
---
apiVersion: networking.k8s.io/v1
kind: NetworkPolicy
metadata: { name: db }
spec:
  podSelector: { matchLabels: { app: db } }
  ingress:
    - from: [ { podSelector: { matchLabels: { app: api } } } ]
      ports: [ { port: 5432 } ]
---
apiVersion: autoscaling/v2
kind: HorizontalPodAutoscaler
metadata: { name: web }
spec:
  scaleTargetRef: { apiVersion: apps/v1, kind: Deployment, name: web }
  minReplicas: 2
  maxReplicas: 4
---
apiVersion: policy/v1
kind: PodDisruptionBudget
metadata: { name: web }
spec: { maxUnavailable: 1, selector: { matchLabels: { app: web } } }

# One workload of each kind that has a summary, with the same name, size and image as the Deployment.
apiVersion: apps/v1
kind: StatefulSet
metadata: { name: web, labels: { app: web } }
spec:
  replicas: 3
  selector: { matchLabels: { app: stateful } }
  template:
    metadata: { labels: { app: stateful } }
    spec: { containers: [{ name: web, image: 'shop/web:v1' }] }
---
apiVersion: apps/v1
kind: DaemonSet
metadata: { name: web, labels: { app: web } }
spec:
  selector: { matchLabels: { app: daemon } }
  template:
    metadata: { labels: { app: daemon } }
    spec: { containers: [{ name: web, image: 'shop/web:v1' }] }
---
apiVersion: batch/v1
kind: Job
metadata: { name: web, labels: { app: web } }
spec:
  template:
    spec: { restartPolicy: Never, containers: [{ name: web, image: 'shop/web:v1' }] }
---
apiVersion: batch/v1
kind: CronJob
metadata: { name: web, labels: { app: web } }
spec:
  schedule: '* * * * *'
  jobTemplate:
    spec:
      template:
        spec: { restartPolicy: Never, containers: [{ name: web, image: 'shop/web:v1' }] }

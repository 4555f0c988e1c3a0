/** The application of the lessons. */
export const createDeployment = (replicas: number, probeDelaySeconds = 2) => `
apiVersion: apps/v1
kind: Deployment
metadata: { name: web }
spec:
  replicas: ${replicas}
  selector: { matchLabels: { app: web } }
  template:
    metadata: { labels: { app: web } }
    spec:
      containers:
        - name: web
          image: nginx:1.27
          readinessProbe: { httpGet: { port: 80 }, initialDelaySeconds: ${probeDelaySeconds}, periodSeconds: 2 }
          lifecycle: { preStop: { sleep: { seconds: 3 } } }
`

export const service = `
apiVersion: v1
kind: Service
metadata: { name: web }
spec: { selector: { app: web }, ports: [{ port: 80 }] }
`

export const web = `${createDeployment(3)}---${service}`

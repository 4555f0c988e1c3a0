apiVersion: v1
kind: ConfigMap
metadata: { name: {{ .Values.name }} }
data: { {{ .Values.mark }}: "{{ .Release.Revision }}" }
{{- range until (int .Values.copies) }}
---
apiVersion: v1
kind: ConfigMap
metadata: { name: repeated }
data: { mark: {{ $.Values.mark }} }
{{- end }}
---
apiVersion: apps/v1
kind: Deployment
metadata: { name: web }
spec:
  replicas: {{ .Values.replicas }}
  selector: { matchLabels: { app: {{ .Values.selector }} } }
  template:
    metadata: { labels: { app: {{ .Values.selector }} } }
    spec:
      terminationGracePeriodSeconds: 1
      containers: [{ name: web, image: "{{ .Values.image }}" }]
{{- if .Values.kept }}
---
apiVersion: v1
kind: ConfigMap
metadata: { name: kept, annotations: { helm.sh/resource-policy: keep } }
data: { mark: {{ .Values.mark }} }
{{- end }}
{{- if .Values.service }}
---
apiVersion: v1
kind: Service
metadata: { name: web }
spec: { selector: { app: {{ .Values.selector }} }, ports: [{ port: 80 }] }
{{- end }}
{{- if .Values.widget }}
---
apiVersion: example.com/v1
kind: Widget
metadata: { name: main }
spec: { size: 1, mark: {{ .Values.mark }} }
{{- end }}
{{- if .Values.job }}
---
apiVersion: batch/v1
kind: Job
metadata: { name: task }
spec:
  backoffLimit: 0
  template:
    spec:
      restartPolicy: Never
      containers: [{ name: task, image: busybox, command: [sh, -c, "sleep 20; {{ .Values.job }}"] }]
{{- end }}

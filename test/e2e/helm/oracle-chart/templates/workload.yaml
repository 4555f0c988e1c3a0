{{- define "pod" }}
terminationGracePeriodSeconds: 1
containers:
  - name: main
    image: {{ .Values.workloadImage }}
    command:
      - sh
      - -c
      - |
        # The real Helm reads the pods some time after an event of their owner, and must not find a crash loop then.
        if [ {{ .Values.crashes }} -gt 0 ] && [ ! -f /data/starts ]; then sleep 60; fi
        touch /data/starts
        if [ $(wc -l < /data/starts) -lt {{ .Values.crashes }} ]; then echo >> /data/starts; exit 1; fi
        touch /data/ready
        sleep 86400
    readinessProbe: { exec: { command: [test, -f, /data/ready] }, periodSeconds: 5 }
    resources: { requests: { cpu: {{ .Values.cpu }} } }
    volumeMounts: [{ name: data, mountPath: /data }]
volumes:
  - name: data
    {{ if .Values.claim }}persistentVolumeClaim: { claimName: data }{{ else }}emptyDir: {}{{ end }}
{{- end }}
{{- if .Values.claim }}
---
apiVersion: v1
kind: PersistentVolumeClaim
metadata: { name: data }
spec: { accessModes: [ReadWriteOnce], resources: { requests: { storage: 1Gi } } }
{{- end }}
{{- if eq .Values.workload "Pod" }}
---
apiVersion: v1
kind: Pod
metadata: { name: worker }
spec: {{- include "pod" . | nindent 2 }}
{{- else if .Values.workload }}
---
apiVersion: apps/v1
kind: {{ .Values.workload }}
metadata: { name: worker }
spec:
  selector: { matchLabels: { app: worker } }
  template:
    metadata: { labels: { app: worker } }
    spec: {{- include "pod" . | nindent 6 }}
{{- end }}

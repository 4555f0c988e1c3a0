{{- if .Values.quirks }}
---
# An empty document.
---
apiVersion: v1
kind: List
items:
  - apiVersion: v1
    kind: ConfigMap
    metadata: { name: listed, namespace: "", creationTimestamp: null, annotations: null }
    data: { date: 2024-01-01, time: 12:30, mark: first, mark: {{ .Values.mark }} }
---
apiVersion: rbac.authorization.k8s.io/v1
kind: ClusterRole
metadata: { name: quirks, namespace: default }
rules:
---
apiVersion: v1
kind: ConfigMap
metadata: { name: other-policy, annotations: { helm.sh/resource-policy: delete } }
data: { empty: null }
---
apiVersion: apps/v1
kind: Deployment
metadata: { name: nulls, labels: null }
spec:
  replicas: 0
  strategy:
  selector: { matchLabels: { app: nulls } }
  template:
    metadata: { labels: { app: nulls }, annotations: null }
    spec:
      volumes:
      containers:
        - name: main
          image: example/{{ .Values.mark }}
          resources:
          env: [{ name: EMPTY, value: null }, { name: MARK, value: {{ .Values.mark }} }]
---
apiVersion: v1
kind: List
metadata: { name: hook-listed, annotations: { helm.sh/hook: "pre-install,pre-upgrade" } }
items: [{ apiVersion: v1, kind: ConfigMap, metadata: { name: hook-listed } }]
---
apiVersion: v1
kind: ConfigMap
metadata: { name: hook-wave, annotations: { helm.sh/hook: pre-install, argocd.argoproj.io/sync-wave: "-5" } }
{{- end }}
{{- if .Values.namesake }}
---
apiVersion: apiextensions.k8s.io/v1
kind: CustomResourceDefinition
metadata: { name: widgets.example.org }
spec:
  group: example.org
  scope: Namespaced
  names: { kind: Widget, plural: widgets }
  versions:
    - { name: v1, served: true, storage: true, schema: { openAPIV3Schema: { type: object } } }
{{- if .Release.IsUpgrade }}
---
apiVersion: example.org/v1
kind: Widget
metadata: { name: main }
{{- end }}
{{- end }}

{{- if .Values.testPods }}
{{- range $name, $test := dict "test-a" (list 2 .Values.testPods) "test-b" (list 1 "printf end") }}
---
apiVersion: v1
kind: Pod
metadata:
  name: {{ $name }}
  annotations:
    helm.sh/hook: test
    helm.sh/hook-weight: "{{ first $test }}"
    helm.sh/hook-delete-policy: {{ $.Values.policy | replace "+" "," }}
spec:
  restartPolicy: Never
  containers: [{ name: test, image: busybox, command: [sh, -c, "echo {{ $name }} runs; {{ last $test }}"] }]
{{- end }}
{{- else }}
{{- $events := "pre-install,post-install,pre-upgrade,post-upgrade,pre-rollback,post-rollback,pre-delete,post-delete,test" }}
{{- range $name, $weight := dict "hook-a" "9" "hook-b" "-1" }}
---
apiVersion: v1
kind: ConfigMap
metadata:
  name: {{ $name }}
  annotations:
    helm.sh/hook: {{ $events }}
    helm.sh/hook-weight: "{{ $weight }}"
    helm.sh/hook-delete-policy: {{ $.Values.policy | replace "+" "," }}
data: { mark: {{ $.Values.mark }} }
{{- end }}
{{- $jobs := dict "hook-pass" (list "pre-upgrade,post-install,test" "true") "hook-fail" (list .Values.fail "exit 1") "hook-hang" (list .Values.hang "sleep 86400") }}
{{- range $name, $job := $jobs }}
{{- if first $job }}
---
apiVersion: batch/v1
kind: Job
metadata:
  name: {{ $name }}
  annotations:
    helm.sh/hook: {{ first $job }}
    helm.sh/hook-delete-policy: {{ $.Values.policy | replace "+" "," }}
spec:
  backoffLimit: 0
  template:
    spec:
      restartPolicy: Never
      terminationGracePeriodSeconds: 1
      containers: [{ name: hook, image: busybox, command: [sh, -c, "{{ last $job }}"] }]
{{- end }}
{{- end }}
{{- end }}

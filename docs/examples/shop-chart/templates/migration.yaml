apiVersion: batch/v1
kind: Job
metadata:
  name: {{ .Release.Name }}-migrate
  annotations:
    # Before the installation, there is no database yet.
    helm.sh/hook: post-install,pre-upgrade
    helm.sh/hook-delete-policy: before-hook-creation,hook-succeeded
spec:
  backoffLimit: 0
  template:
    spec:
      restartPolicy: Never
      containers:
        - name: migrate
          image: busybox
          command:
            - sh
            - -c
            - |
              until nc -z -w 2 {{ .Release.Name }}-db 5432; do sleep 2; done
              {{ .Values.migration }}

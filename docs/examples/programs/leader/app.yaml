apiVersion: apps/v1
kind: Deployment
metadata: {name: reporter}
spec:
  replicas: 2
  selector: {matchLabels: {app: reporter}}
  template:
    metadata: {labels: {app: reporter}}
    spec:
      serviceAccountName: reporter
      containers:
      - name: reporter
        image: shop/reporter:1
        env: [{name: NODE_EXTRA_CA_CERTS, value: /var/run/secrets/kubernetes.io/serviceaccount/ca.crt}]
---
apiVersion: coordination.k8s.io/v1
kind: Lease
metadata: {name: reporter}
spec: {}
---
apiVersion: v1
kind: ConfigMap
metadata: {name: report}
data: {term: '0'}
---
apiVersion: v1
kind: ServiceAccount
metadata: {name: reporter}
---
apiVersion: rbac.authorization.k8s.io/v1
kind: Role
metadata: {name: reporter}
rules:
- {apiGroups: [coordination.k8s.io], resources: [leases], resourceNames: [reporter], verbs: [get, update]}
- {apiGroups: [''], resources: [configmaps], resourceNames: [report], verbs: [get, update, patch]}
---
apiVersion: rbac.authorization.k8s.io/v1
kind: RoleBinding
metadata: {name: reporter}
roleRef: {apiGroup: rbac.authorization.k8s.io, kind: Role, name: reporter}
subjects: [{kind: ServiceAccount, name: reporter, namespace: default}]

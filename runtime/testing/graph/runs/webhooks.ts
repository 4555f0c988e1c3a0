/** A sample run for webhooks and APIServices. */
import type { Cluster } from '#runtime/cluster/cluster'

const SERVICE_REF = '{namespace: default, name: hook}'
const WEBHOOK_BACKEND_MANIFESTS = `
apiVersion: v1
kind: Pod
metadata: {name: hook, labels: {app: hook}}
spec: {containers: [{name: hook, image: nginx}]}
---
apiVersion: v1
kind: Service
metadata: {name: hook}
spec: {selector: {app: hook}, ports: [{port: 443, targetPort: 80}]}
---
apiVersion: apiregistration.k8s.io/v1
kind: APIService
metadata: {name: v1.stats.example.com}
spec: {group: stats.example.com, version: v1, groupPriorityMinimum: 1, versionPriority: 1, service: ${SERVICE_REF}}
---
apiVersion: apiextensions.k8s.io/v1
kind: CustomResourceDefinition
metadata: {name: gears.example.com}
spec:
  group: example.com
  scope: Namespaced
  names: {kind: Gear, plural: gears}
  versions:
  - {name: v1, served: true, storage: true, schema: {openAPIV3Schema: {type: object}}}
  - {name: v2, served: true, storage: false, schema: {openAPIV3Schema: {type: object}}}
  conversion: {strategy: Webhook, webhook: {conversionReviewVersions: [v1], clientConfig: {service: ${SERVICE_REF}}}}`

const buildWebhookConfiguration = (phase: string, clientConfig: string) => `
apiVersion: admissionregistration.k8s.io/v1
kind: ${phase}WebhookConfiguration
metadata: {name: hook}
webhooks:
- name: hook.example.com
  admissionReviewVersions: [v1]
  sideEffects: None
  clientConfig: {${clientConfig}}
  rules: [{apiGroups: ['*'], apiVersions: ['*'], operations: ['*'], resources: [gears, pods/exec]}]`

export function runWebhooksScenario(cluster: Cluster): void {
  cluster.apply(WEBHOOK_BACKEND_MANIFESTS)
  cluster.apply(buildWebhookConfiguration('Mutating', `service: ${SERVICE_REF}`))
  cluster.apply(buildWebhookConfiguration('Validating', 'url: "https://hook.test"'))
  cluster.run('30s')
  cluster.apply('{apiVersion: example.com/v2, kind: Gear, metadata: {name: first}}')
  cluster.kubectl.label('gear/first', { size: 'small' })
  cluster.exec('hook', ['true'])
  cluster.faults.inject({ kind: 'fail-http', pods: 'pod/hook', duration: '1s' })
  cluster.kubectl.attempt('label gear/first colour=red')
  cluster.run('1s')
  cluster.kubectl.delete('apiservice/v1.stats.example.com')
  cluster.run('1s')
}

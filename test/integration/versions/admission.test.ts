import { expect, test } from 'vitest'
import { parse } from 'yaml'
import { createCluster } from '#runtime/cluster/create'
import { Client } from '#test/support/api-server/fuzz-client'
import { deploy, podYaml } from './pod-helpers.ts'

const POLICY = `
apiVersion: admissionregistration.k8s.io/v1
kind: MutatingAdmissionPolicy
metadata: { name: proxy }
spec:
  reinvocationPolicy: Never
  matchConstraints:
    resourceRules: [{ apiGroups: [''], apiVersions: [v1], operations: [CREATE], resources: [pods] }]
  mutations:
    - patchType: ApplyConfiguration
      applyConfiguration:
        expression: >
          Object{spec: Object.spec{containers: [Object.spec.containers{name: 'proxy', image: 'envoy'}]}}
    - patchType: JSONPatch
      jsonPatch:
        expression: >
          [JSONPatch{op: 'replace', path: '/spec/tolerations',
            value: object.spec.tolerations + [Object.spec.tolerations{key: 'spot', operator: 'Exists'}]}]
---
apiVersion: admissionregistration.k8s.io/v1
kind: MutatingAdmissionPolicyBinding
metadata: { name: proxy }
spec: { policyName: proxy }
`
const WORKLOAD = `
apiVersion: networking.k8s.io/v1
kind: ServiceCIDR
metadata: { name: extra }
spec: { cidrs: [10.200.0.0/24] }
---
apiVersion: apps/v1
kind: Deployment
metadata: { name: web }
spec:
  selector: { matchLabels: { app: web } }
  template:
    metadata: { labels: { app: web } }
    spec:
      containers:
        - name: web
          image: busybox
          command: [sh, -c, 'echo $ZONE; sleep 3600']
          env:
            - name: ZONE
              valueFrom: { fieldRef: { fieldPath: "metadata.labels['topology.kubernetes.io/zone']" } }
`

test("a controller's pod is mutated by a policy, and reads its node's zone", () => {
  const cluster = createCluster({ kubernetesVersion: '1.36', nodes: 1 })
  for (const { metadata } of cluster.get('nodes'))
    cluster.kubectl.label(`node/${metadata.name}`, { 'topology.kubernetes.io/zone': 'north' })
  cluster.apply(`${POLICY}---${WORKLOAD}`)
  cluster.runUntil(() => cluster.get('pods')[0]?.status?.phase === 'Running')
  const [pod] = cluster.get('pods')
  expect(pod?.spec.containers.map(({ name }) => name)).toEqual(['web', 'proxy'])
  expect(pod?.spec.tolerations?.at(-1)).toEqual({ key: 'spot', operator: 'Exists' })
  expect(cluster.logs('deployment/web', { container: 'web' })).toBe('north\n')
  expect(cluster.assumptions.map(({ feature }) => feature)).toContain('service-cidr')
  expect(cluster.get('servicecidrs', 'extra')?.status?.conditions).toMatchObject([{ type: 'Ready', status: 'True' }])
})

test('a refused CEL function names the release that accepts it', () => {
  const cluster = createCluster({ kubernetesVersion: '1.32', apiOnly: true })
  const policy = `
apiVersion: admissionregistration.k8s.io/v1
kind: ValidatingAdmissionPolicy
metadata: { name: versions }
spec:
  matchConstraints:
    resourceRules: [{ apiGroups: [''], apiVersions: [v1], operations: [CREATE], resources: [pods] }]
  validations: [{ expression: "isSemver('1.0.0')" }]
`
  expect(() => cluster.apply(policy)).toThrow('Kubernetes 1.34 accepts spec.validations[0].expression')
})

const bindPolicy = (kind: string, matchPolicy: string, body: string) => `
apiVersion: admissionregistration.k8s.io/v1
kind: ${kind}AdmissionPolicy
metadata: { name: hpa }
spec:
  matchConstraints:
    matchPolicy: ${matchPolicy}
    resourceRules: [{ apiGroups: [autoscaling], apiVersions: [v1], operations: [CREATE], resources: ['*'] }]
  ${body}
---
apiVersion: admissionregistration.k8s.io/v1
kind: ${kind}AdmissionPolicyBinding
metadata: { name: hpa }
spec: { policyName: hpa${kind === 'Validating' ? ', validationActions: [Deny]' : ''} }
`
const autoscaler = (version: string) => `
apiVersion: autoscaling/${version}
kind: HorizontalPodAutoscaler
metadata: { name: ${version} }
spec: { maxReplicas: 3, scaleTargetRef: { apiVersion: apps/v1, kind: Deployment, name: web } }
`

test.each([
  ['Equivalent', 'v2', true],
  ['Exact', 'v2', false],
  ['Exact', 'v1', true],
])('with matchPolicy %s, a request in %s meets a policy for v1: %s', (matchPolicy, version, isMatched) => {
  const cluster = createCluster({ apiOnly: true })
  const message = `request.requestKind.version + ' as ' + request.kind.version + ' ' + object.apiVersion`
  cluster.apply(
    bindPolicy('Validating', matchPolicy, `validations: [{ expression: 'false', messageExpression: "${message}" }]`),
  )
  cluster.run('1s')
  const path = `/apis/autoscaling/${version}/namespaces/default/horizontalpodautoscalers`
  const { code, body } = new Client(cluster).send({ method: 'POST', path, body: parse(autoscaler(version)) })
  expect(code).toBe(isMatched ? 422 : 201)
  expect(body.includes(`${version} as v1 autoscaling/v1`)).toBe(isMatched)
})

test('a policy mutates an object in the version that it names', () => {
  const cluster = createCluster({ apiOnly: true })
  const expression = 'Object{spec: Object.spec{targetCPUUtilizationPercentage: 42}}'
  const mutation = `{ patchType: ApplyConfiguration, applyConfiguration: { expression: '${expression}' } }`
  cluster.apply(bindPolicy('Mutating', 'Equivalent', `reinvocationPolicy: Never\n  mutations: [${mutation}]`))
  cluster.run('1s')
  cluster.apply(autoscaler('v2'))
  expect(cluster.get('hpa', 'v2')?.spec?.metrics).toMatchObject([{ resource: { target: { averageUtilization: 42 } } }])
})

test('an object that has outlived its namespace can be updated only from 1.37', () => {
  const labelOrphan = (kubernetesVersion: '1.36' | '1.37') => {
    const cluster = createCluster({ kubernetesVersion, nodes: 0 })
    cluster.kubectl('create namespace gone')
    cluster.apply('{apiVersion: v1, kind: ConfigMap, metadata: {name: a, namespace: gone, finalizers: [a.test/b]}}')
    cluster.kubectl('delete namespace gone --wait=false')
    cluster.run('20s')
    const body = { ...cluster.get('namespaces', 'gone'), spec: { finalizers: [] } }
    cluster.kubectl.request({ verb: 'update', resource: 'namespaces', name: 'gone', subresource: 'finalize', body })
    cluster.run('1s')
    cluster.kubectl('label configmap a -n gone b=c')
  }
  expect(() => labelOrphan('1.36')).toThrow('namespaces "gone" not found')
  expect(() => labelOrphan('1.37')).not.toThrow()
})

test('from 1.35, a bound pod cannot be nominated', () => {
  const nominate = (release: '1.34' | '1.35') =>
    deploy(release, podYaml('containers: [{name: a, image: nginx}]')).kubectl(
      `patch pod a --subresource=status -p '{"status":{"nominatedNodeName":"node-2"}}'`,
    )
  expect(() => nominate('1.34')).not.toThrow()
  expect(() => nominate('1.35')).toThrow('may not be set on pods that are already bound to a node')
})

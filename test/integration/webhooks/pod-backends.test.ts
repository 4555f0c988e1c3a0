import { rootCertificates } from 'node:tls'
import { expect, test } from 'vitest'
import type { RegisteredApiService } from '#api/meta/api-service'
import type { Cluster } from '#runtime/cluster/cluster'
import { createCluster } from '#runtime/cluster/create'
import { runScenario, scenario } from '#runtime/testing/scenario/scenario'
import { BACKEND, createConfigMap, register, rule, SERVICE_CONFIG } from '#test/support/fixtures/webhooks'

const base = createCluster({ nodes: 1 })
base.apply(BACKEND)
base.waitForReady()

test.each([
  ['Fail', false],
  ['Ignore', true],
])('with failurePolicy %s, a pod webhook that lost its pods recovers: %s', (failurePolicy, recovers) => {
  const cluster = base.fork()
  register(cluster, 'Validating', { guard: { ...SERVICE_CONFIG, ...rule('pods'), failurePolicy } })
  for (const replicas of [0, 1]) {
    cluster.kubectl.scale('deployment/hook', replicas)
    cluster.run('1m')
  }
  expect(cluster.deployment('hook').available).toBe(recovers)
  const pattern = /failed calling webhook "guard.example.com".*hook.default.svc:443\/\?timeout=10s.*connection refused/
  expect(cluster.events().some(({ message = '' }) => pattern.test(message))).toBe(!recovers)
})

test('a pod allows requests, as an assumption, until its node or Service is lost', () => {
  const cluster = base.fork()
  register(cluster, 'Mutating', { guard: { ...SERVICE_CONFIG, timeoutSeconds: 3 } })
  createConfigMap(cluster, 'a')
  expect(cluster.assumptions).toContainEqual(
    expect.objectContaining({ feature: 'admission-webhook', field: 'webhooks[0]' }),
  )
  cluster.faults.powerOff('node-1')
  const startMs = cluster.now
  expect(() => createConfigMap(cluster, 'b')).toThrow('timeout=3s": context deadline exceeded')
  expect(cluster.now - startMs).toBeCloseTo(3_000, -2)
  cluster.kubectl.delete('service/hook')
  expect(() => createConfigMap(cluster, 'b')).toThrow('service "hook" not found')
})

test('an APIService follows its endpoints, and blocks namespace deletion while it is unavailable', () => {
  const cluster = base.fork()
  const getReason = () => {
    cluster.run('70s')
    return cluster.get<RegisteredApiService>('apiservices', 'v1.stats.example.com')?.status?.conditions?.[0]?.reason
  }
  cluster.apply(`
apiVersion: apiregistration.k8s.io/v1
kind: APIService
metadata: {name: v1.stats.example.com}
spec: {group: stats.example.com, version: v1, groupPriorityMinimum: 1, versionPriority: 1, service: {namespace: default, name: hook}}
---
{apiVersion: v1, kind: Namespace, metadata: {name: scratch}}`)
  expect(cluster.get<RegisteredApiService>('apiservices', 'v1.stats.example.com')?.spec?.service?.port).toBe(443)
  expect(getReason()).toBe('Passed')
  cluster.kubectl.scale('deployment/hook', 0)
  cluster.kubectl.delete('namespace/scratch', { wait: false })
  expect(getReason()).toBe('MissingEndpoints')
  expect(cluster.get('configmaps', { namespace: 'scratch' })).toEqual([])
  expect(cluster.get('namespaces', 'scratch')?.status?.conditions?.[0]).toMatchObject({
    type: 'NamespaceDeletionDiscoveryFailure',
    message: expect.stringContaining('stale GroupVersion discovery: stats.example.com/v1'),
  })
  cluster.kubectl.scale('deployment/hook', 1)
  expect(getReason()).toBe('Passed')
  expect(cluster.get('namespaces', 'scratch')).toBeUndefined()
  cluster.kubectl.patch('service/hook', { spec: { ports: [{ port: 80 }] } }, { type: 'merge' })
  expect(getReason()).toBe('ServicePortError')
  cluster.kubectl.delete('service/hook')
  expect(getReason()).toBe('ServiceNotFound')
})

test('a pod on the host network serves a webhook', () => {
  const cluster = base.fork()
  cluster.kubectl.patch('deployment/hook', { spec: { template: { spec: { hostNetwork: true } } } })
  cluster.run('1m')
  register(cluster, 'Validating', { guard: SERVICE_CONFIG })
  expect(cluster.get('pods', { namespace: 'default' })).toMatchObject([{ spec: { hostNetwork: true } }])
  expect(createConfigMap(cluster, 'a').code).toBe(201)
})

const TIMEOUT = 'timeout=3s": context deadline exceeded'
const REFUSED = /dial tcp 10\.96\.[\d.]+:443: connect: connection refused/
const GUARD = { guard: { ...SERVICE_CONFIG, timeoutSeconds: 3 } }
const listFeatures = ({ assumptions }: Cluster) => assumptions.map(({ feature }) => feature)

function withGuard(start: Cluster, template?: object): Cluster {
  const cluster = start.fork()
  if (template !== undefined) cluster.kubectl.patch('deployment/hook', { spec: { template } })
  cluster.run('1m')
  register(cluster, 'Validating', GUARD)
  return cluster
}
const withProfile = (profile: string) => ({
  metadata: { annotations: { 'orrery.dev/behaviour.hook': profile } },
})
function setTargetPort(cluster: Cluster, targetPort: number): void {
  cluster.kubectl.patch('service/hook', { spec: { ports: [{ port: 443, targetPort }] } }, { type: 'merge' })
  cluster.run('2s')
}
function applyPolicy(cluster: Cluster, ingress: string): void {
  cluster.apply(`
apiVersion: networking.k8s.io/v1
kind: NetworkPolicy
metadata: {name: hook}
spec: {podSelector: {}, ingress: [${ingress}]}`)
  cluster.run('2s')
}

test.each<[string, object | undefined, (cluster: Cluster) => unknown, string | RegExp]>([
  ['is paused', undefined, ({ faults }) => faults.pause('deployment/hook'), TIMEOUT],
  ['is cut off', undefined, ({ faults }) => faults.partition('deployment/hook', 'cp-1'), TIMEOUT],
  ['is too slow', withProfile('requestTime: 3100ms'), () => {}, TIMEOUT],
  [
    'answers 503',
    withProfile('serves: 8443/=503'),
    () => {},
    'failed to call webhook: the server is currently unable to handle the request',
  ],
  ['listens on another port', withProfile('serves: 9443'), () => {}, REFUSED],
  [
    'is paused on the host network',
    { spec: { hostNetwork: true } },
    ({ faults }) => faults.pause('deployment/hook'),
    TIMEOUT,
  ],
])('a call fails if the pod %s', (_, template, disturb, message) => {
  const cluster = withGuard(base, template)
  disturb(cluster)
  expect(() => createConfigMap(cluster, 'a')).toThrow(message)
  register(cluster, 'Validating', { guard: { ...GUARD.guard, failurePolicy: 'Ignore' } })
  expect(createConfigMap(cluster, 'a').code).toBe(201)
  cluster.run('1s')
  expect(cluster.actors({ machine: 'network-client' })).toEqual([])
})

test.each([
  ['answers just in time', 'requestTime: 2900ms'],
  ['answers 404', 'serves: 8443/=404'],
])('a call succeeds if the pod %s', (_, profile) => {
  expect(createConfigMap(withGuard(base, withProfile(profile)), 'a').code).toBe(201)
})

test('only the container with the port decides, even if it is a sidecar', () => {
  const sidecar = { name: 'tls', image: 'example.com/tls', restartPolicy: 'Always', ports: [{ containerPort: 9443 }] }
  const cluster = withGuard(base, { spec: { initContainers: [sidecar] } })
  setTargetPort(cluster, 9443)
  cluster.faults.inject({ kind: 'pause', pods: 'deployment/hook', container: 'hook' })
  expect(createConfigMap(cluster, 'a').code).toBe(201)
  cluster.faults.inject({ kind: 'pause', pods: 'deployment/hook', container: 'tls' })
  expect(() => createConfigMap(cluster, 'b')).toThrow(TIMEOUT)
})

test.each([
  ['an unknown image', {}],
  ['an unknown image on the host network', { hostNetwork: true }],
  ['nginx with its own configuration', { containers: [{ name: 'hook', image: 'nginx', args: ['-c', '/tls.conf'] }] }],
])('an undeclared port of %s is assumed to be open, without a warning', (_, spec) => {
  const cluster = withGuard(base, { spec })
  setTargetPort(cluster, 9443)
  const create = scenario('create', {}, ({ kubectl }) => {
    kubectl('create configmap a')
  })
  const { warnings } = runScenario(create, { cluster })
  expect(JSON.stringify(warnings)).not.toMatch(/undeclared-/)
  expect(createConfigMap(cluster, 'b').code).toBe(201)
  expect(cluster.assumptions).toContainEqual(expect.objectContaining({ detail: 'port 9443 is assumed to be open' }))
})

test.each([
  ['no rule', '', 'denied'],
  ["the Service's port", '{ports: [{port: 443}]}', 'denied'],
  ['the pods of its namespace', '{from: [{podSelector: {}}]}', 'denied'],
  ['a scraper', '{from: [{namespaceSelector: {}, podSelector: {matchLabels: {app: prometheus}}}]}', 'denied'],
  ['a block on another port', '{from: [{ipBlock: {cidr: 172.16.0.0/28}}], ports: [{port: 80}]}', 'denied'],
  ["the container's port", '{ports: [{port: 8443}]}', 'allowed'],
  ['another namespace', '{from: [{namespaceSelector: {matchLabels: {name: monitoring}}}]}', 'denied'],
  ['an unknown label', '{from: [{namespaceSelector: {matchLabels: {managedby: aks}}}]}', 'assumed'],
  ['a block', '{from: [{ipBlock: {cidr: 172.16.0.0/28}}]}', 'assumed'],
  ['a tunnel in the pod range', '{from: [{ipBlock: {cidr: 10.244.0.0/32}}]}', 'assumed'],
  [
    'the agent of a tunnel',
    '{from: [{namespaceSelector: {}, podSelector: {matchLabels: {k8s-app: konnectivity-agent}}}]}',
    'assumed',
  ],
  [
    'kube-system',
    '{from: [{namespaceSelector: {matchLabels: {kubernetes.io/metadata.name: kube-system}}}]}',
    'assumed',
  ],
])('under a NetworkPolicy for %s, a call is judged by its port and peers', (_, ingress, expected) => {
  const cluster = withGuard(base)
  applyPolicy(cluster, ingress)
  expect(cluster.kubectl.attempt('create configmap a').stderr.includes(TIMEOUT)).toBe(expected === 'denied')
  expect(listFeatures(cluster).includes('policy-peer')).toBe(expected === 'assumed')
})

test.each([
  ['Calico', { cni: 'calico' }, true],
  ['Flannel', { cni: 'flannel' }, false],
  ['kube-proxy on the control plane', { systemPods: true }, true],
] as const)('with %s, a call reaches its pod', (_, options, enforcesPolicies) => {
  const start = createCluster({ nodes: 1, ...options })
  start.apply(BACKEND)
  const cluster = withGuard(start)
  expect(createConfigMap(cluster, 'a').code).toBe(201)
  const restricted = cluster.fork()
  applyPolicy(restricted, '')
  expect(restricted.kubectl.attempt('create configmap b').stderr.includes(TIMEOUT)).toBe(enforcesPolicies)
  cluster.kubectl.scale('deployment/hook', 0)
  cluster.run('5s')
  expect(() => createConfigMap(cluster, 'b')).toThrow(REFUSED)
})

test('a call takes the TCP port of its Service, and gets no answer without one', () => {
  const cluster = withGuard(base, withProfile('serves: 8443'))
  const setPorts = (...ports: object[]) => {
    cluster.kubectl.patch('service/hook', { spec: { ports } }, { type: 'merge' })
    cluster.run('2s')
  }
  const udp = { name: 'quic', port: 443, targetPort: 9443, protocol: 'UDP' }
  setPorts(udp, { name: '8443', port: 443, targetPort: 8443 })
  expect(createConfigMap(cluster, 'a').code).toBe(201)
  setPorts({ ...udp, targetPort: 8443 })
  expect(() => createConfigMap(cluster, 'b')).toThrow(TIMEOUT)
})

test('a Service that keeps traffic on its node is assumed to be reached by an API server without kube-proxy', () => {
  const cluster = withGuard(base)
  cluster.kubectl.patch('service/hook', { spec: { internalTrafficPolicy: 'Local' } })
  cluster.run('2s')
  expect(createConfigMap(cluster, 'a').code).toBe(201)
  expect(listFeatures(cluster)).toContain('webhook-endpoint')
  cluster.faults.pause('deployment/hook')
  expect(() => createConfigMap(cluster, 'b')).toThrow(TIMEOUT)
})

test('a call reaches a terminating pod that still serves, if no other is ready', () => {
  const hook = { name: 'hook', lifecycle: { preStop: { sleep: { seconds: 20 } } } }
  const cluster = withGuard(base, { spec: { containers: [hook] } })
  cluster.kubectl.scale('deployment/hook', 0)
  cluster.run('5s')
  expect(createConfigMap(cluster, 'a').code).toBe(201)
  cluster.run('1m')
  expect(() => createConfigMap(cluster, 'b')).toThrow(REFUSED)
})

test('a call follows an EndpointSlice that is written by hand, unless kube-proxy ignores it', () => {
  const cluster = base.fork()
  const [pod] = cluster.deployment('hook').activePods
  cluster.apply(`
{apiVersion: v1, kind: Service, metadata: {name: manual}, spec: {ports: [{port: 443}]}}
---
apiVersion: discovery.k8s.io/v1
kind: EndpointSlice
metadata: {name: manual, labels: {kubernetes.io/service-name: manual}}
addressType: IPv4
ports: [{name: '', port: 8443}]
endpoints: [{addresses: [${pod?.object.status?.podIP}]}]`)
  const clientConfig = { service: { namespace: 'default', name: 'manual' } }
  register(cluster, 'Validating', { guard: { clientConfig, timeoutSeconds: 3 } })
  expect(createConfigMap(cluster, 'a').code).toBe(201)
  const paused = cluster.fork()
  paused.faults.pause('deployment/hook')
  expect(() => createConfigMap(paused, 'b')).toThrow(TIMEOUT)
  cluster.kubectl('label endpointslice manual service.kubernetes.io/headless=')
  expect(() => createConfigMap(cluster, 'b')).toThrow(REFUSED)
})

test('a call gets no answer from a Service that is assigned to another proxy', () => {
  const cluster = withGuard(base)
  cluster.kubectl('label service hook service.kubernetes.io/service-proxy-name=other')
  expect(() => createConfigMap(cluster, 'a')).toThrow(TIMEOUT)
})

test('a pod on a fake node is assumed to answer', () => {
  const start = createCluster({ nodes: 0, fakeNodes: 1 })
  start.apply(BACKEND)
  const cluster = withGuard(start, { spec: { tolerations: [{ operator: 'Exists' }] } })
  expect(createConfigMap(cluster, 'a').code).toBe(201)
  expect(listFeatures(cluster)).toContain('webhook-endpoint')
})

test.each([
  ['is missing', undefined, true],
  ['is a line break', '\n', true],
  ['has a block without a certificate', '-----BEGIN CERTIFICATE-----\nYWJj\n-----END CERTIFICATE-----\n', true],
  ['has a certificate', rootCertificates[0], false],
])('only an unusable caBundle is an assumption: one that %s', (_, pem, isAssumed) => {
  const cluster = base.fork()
  const clientConfig = { ...SERVICE_CONFIG.clientConfig, caBundle: pem && btoa(pem) }
  register(cluster, 'Validating', { guard: { clientConfig } })
  expect(createConfigMap(cluster, 'a').code).toBe(201)
  const found = cluster.assumptions.filter(({ feature }) => feature === 'webhook-ca-bundle')
  expect(found).toMatchObject(isAssumed ? [{ category: 'assumed', field: 'webhooks[0].clientConfig.caBundle' }] : [])
})

test.each([
  ['clusterIP: None, ports: [{port: 443}]', 'cannot route to service with ClusterIP "None"'],
  ['ports: [{port: 8443}]', 'no service port 443 found for service "other"'],
])('a call fails if its Service has %s', (spec, message) => {
  const cluster = base.fork()
  cluster.apply(`{apiVersion: v1, kind: Service, metadata: {name: other}, spec: {selector: {app: hook}, ${spec}}}`)
  register(cluster, 'Validating', { guard: { clientConfig: { service: { namespace: 'default', name: 'other' } } } })
  expect(() => createConfigMap(cluster, 'a')).toThrow(message)
})

test("the packet with a Secret's review has none of its values", () => {
  const cluster = base.fork()
  register(cluster, 'Validating', { guard: { ...SERVICE_CONFIG, ...rule('secrets', 'CREATE UPDATE') } })
  const packets: string[] = []
  cluster.trace$.subscribe(({ machine, event }) => {
    if (machine === 'network-client') packets.push(JSON.stringify(event))
  })
  const passwords = ['first-password', 'second-password']
  for (const password of passwords)
    cluster.apply({ apiVersion: 'v1', kind: 'Secret', metadata: { name: 'login' }, stringData: { password } })
  const text = packets.join()
  expect(text).toMatch(/CREATE.*login.*UPDATE.*login/)
  for (const password of passwords) expect(text).not.toMatch(new RegExp(`${password}|${btoa(password)}`))
})

test.each([
  ['nodes', () => base.fork()],
  ['only the API', () => createCluster({ apiOnly: true })],
])('an endpoint outside a cluster with %s is assumed to answer', (_, create) => {
  const cluster = create()
  cluster.apply(`
{apiVersion: v1, kind: Service, metadata: {name: outside}, spec: {ports: [{port: 443}]}}
---
{apiVersion: v1, kind: Endpoints, metadata: {name: outside}, subsets: [{addresses: [{ip: 172.17.0.1}], ports: [{port: 9443}]}]}`)
  register(cluster, 'Validating', { guard: { clientConfig: { service: { namespace: 'default', name: 'outside' } } } })
  expect(createConfigMap(cluster, 'a').code).toBe(201)
  expect(listFeatures(cluster)).toContain('webhook-endpoint')
  cluster.kubectl.patch('endpoints/outside', { subsets: null }, { type: 'merge' })
  cluster.run('2s')
  expect(() => createConfigMap(cluster, 'b')).toThrow('connection refused')
})

test('a Service with an external name is assumed to answer', () => {
  const cluster = base.fork()
  cluster.kubectl('create service externalname outside --external-name=hook.example.com')
  register(cluster, 'Validating', { guard: { clientConfig: { service: { namespace: 'default', name: 'outside' } } } })
  expect(createConfigMap(cluster, 'a').code).toBe(201)
  expect(listFeatures(cluster)).toContain('webhook-endpoint')
})

test.each([{}, { systemPods: true }])('a webhook that reviews Leases lets idle time be skipped, with %j', (options) => {
  const cluster = createCluster({ nodes: 1, ...options })
  cluster.apply(BACKEND)
  cluster.run('1m')
  const rules = [{ apiGroups: ['*'], apiVersions: ['*'], operations: ['UPDATE'], resources: ['leases'] }]
  register(cluster, 'Validating', { guard: { ...SERVICE_CONFIG, rules } })
  cluster.run('10m')
  expect(listFeatures(cluster)).toContain('admission-webhook')
  expect(cluster.system.idle.skippedMs).toBeGreaterThan(300_000)
})

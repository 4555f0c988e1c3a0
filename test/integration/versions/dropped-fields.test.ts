import { describe, expect, test } from 'vitest'
import { encodeProtobuf } from '#machines/control-plane/kube-apiserver/http/protobuf/encode'
import type { Cluster } from '#runtime/cluster/cluster'
import { createCluster } from '#runtime/cluster/create'
import { Client as HttpClient } from '#test/support/api-server/fuzz-client'
import { makePod } from '#test/support/make-pod'

const listDropped = ({ assumptions }: Cluster) =>
  assumptions
    .filter(({ feature }) => feature === 'dropped-field')
    .map(({ object, field, detail }) => `${object} ${field}: ${detail}`)

const PODS = '/api/v1/namespaces/default/pods'
const HOSTNAME =
  'Pod/default/web spec.hostnameOverride: needs Kubernetes 1.34 or later, and the simulated Kubernetes version is 1.32; HostnameOverride is on by default from Kubernetes 1.35'
const HOST_USERS = 'spec.hostUsers: UserNamespacesSupport is on by default from Kubernetes 1.33'
const oldest = createCluster({ kubernetesVersion: '1.32', apiOnly: true })
const newest = createCluster({ kubernetesVersion: '1.36', apiOnly: true })

describe('a dropped field is reported', () => {
  test.each([
    ['application/json', (pod: unknown) => pod, ''],
    ['application/vnd.kubernetes.protobuf', encodeProtobuf, '?fieldValidation=Strict'],
  ])('in a request in %s', (type, encode, query) => {
    const cluster = oldest.fork()
    const body = encode(makePod('web', { spec: { hostnameOverride: 'a' } }))
    const response = new HttpClient(cluster).send({
      method: 'POST',
      path: PODS + query,
      headers: { 'content-type': type },
      body,
    })
    expect(response.code).toBe(201)
    expect(cluster.get('pods', 'web')?.spec).not.toHaveProperty('hostnameOverride')
    expect(listDropped(cluster)).toEqual([expect.stringContaining(HOSTNAME)])
  })

  test('unless it is empty, or in a status that the request does not write', () => {
    const cluster = oldest.fork()
    const body = {
      ...makePod('web', { container: { resizePolicy: [] }, spec: { resources: {} } }),
      status: { observedGeneration: 1 },
    }
    expect(new HttpClient(cluster).send({ method: 'POST', path: PODS, body }).code).toBe(201)
    expect(listDropped(cluster)).toEqual([])
  })

  test('in an ephemeral container', () => {
    const cluster = oldest.fork()
    cluster.apply(JSON.stringify(makePod('web')))
    const ephemeralContainers = [{ name: 'debug', image: 'busybox', securityContext: { procMount: 'Unmasked' } }]
    const body = makePod('web', { spec: { ephemeralContainers } })
    new HttpClient(cluster).send({ method: 'PUT', path: `${PODS}/web/ephemeralcontainers`, body })
    expect(listDropped(cluster)).toEqual([expect.stringContaining('[0].securityContext.procMount: ProcMountType')])
  })

  test('when a mutating policy adds it', () => {
    const cluster = newest.fork()
    cluster.apply(`
apiVersion: admissionregistration.k8s.io/v1
kind: MutatingAdmissionPolicy
metadata: { name: gang }
spec:
  reinvocationPolicy: Never
  matchConstraints:
    resourceRules: [{ apiGroups: [''], apiVersions: [v1], operations: [CREATE], resources: [pods] }]
  mutations:
    - patchType: JSONPatch
      jsonPatch: { expression: "[JSONPatch{op: 'add', path: '/spec/schedulingGroup', value: {'podGroupName': 'a'}}]" }
---
{ apiVersion: admissionregistration.k8s.io/v1, kind: MutatingAdmissionPolicyBinding, metadata: { name: gang }, spec: { policyName: gang } }`)
    cluster.apply(JSON.stringify(makePod('web')))
    expect(cluster.get('pods', 'web')?.spec).not.toHaveProperty('schedulingGroup')
    expect(listDropped(cluster)).toEqual([
      'Pod/default/web spec.schedulingGroup: GenericWorkload is off by default in every supported release',
    ])
  })

  test('in a dump and in static pods', () => {
    const status = { nodeInfo: { kubeletVersion: 'v1.34.3', swap: { capacity: 1 } } }
    const manifest = (name: string) =>
      JSON.stringify({ ...makePod('web', { spec: { hostUsers: false } }), metadata: { name } })
    const cluster = createCluster({
      kubernetesVersion: '1.32',
      objects: [
        { apiVersion: 'v1', kind: 'Node', metadata: { name: 'a' }, status },
        { apiVersion: 'resource.k8s.io/v1', kind: 'DeviceClass', metadata: { name: 'gpu' } },
        makePod('web', { metadata: { namespace: 'default' }, spec: { hostnameOverride: 'a' } }),
      ] as never,
      staticPods: { a: [manifest('installed')] },
    })
    cluster.staticPods.write('a', manifest('written'))
    cluster.run('1s')
    expect(cluster.assumptions[0]).toMatchObject({
      feature: 'dump-release',
      detail: '1.32 is simulated, but the nodes run v1.34.3',
    })
    expect(cluster.node('a').object?.status?.nodeInfo).not.toHaveProperty('swap')
    expect(listDropped(cluster)).toEqual([
      expect.stringContaining('DeviceClass/gpu kind: DeviceClass (resource.k8s.io/v1) needs Kubernetes 1.34'),
      expect.stringContaining(HOSTNAME),
      `Pod/default/installed-a ${HOST_USERS}`,
      `Pod/default/written-a ${HOST_USERS}`,
    ])
  })
})

describe('a refusal names the release that accepts', () => {
  test('a Service name with a leading digit', () => {
    const service = '{apiVersion: v1, kind: Service, metadata: {name: 3scale}, spec: {ports: [{port: 80}]}}'
    const ingress = `{apiVersion: networking.k8s.io/v1, kind: Ingress, metadata: {name: a},
      spec: {defaultBackend: {service: {name: 3scale, port: {number: 80}}}}}`
    for (const manifest of [service, ingress]) {
      expect(() => oldest.fork().apply(manifest)).toThrow('Kubernetes 1.36 accepts')
      expect(() => newest.fork().apply(manifest)).not.toThrow()
    }
  })

  test('an object that a dropped field leaves invalid', () => {
    const env = [{ name: 'A', valueFrom: { fileKeyRef: { volumeName: 'v', path: 'a', key: 'A' } } }]
    const pod = JSON.stringify(makePod('web', { container: { env }, spec: { volumes: [{ name: 'v', emptyDir: {} }] } }))
    expect(() => createCluster({ kubernetesVersion: '1.34', apiOnly: true }).apply(pod)).toThrow(
      'valueFrom.fileKeyRef was dropped: EnvFiles is on by default from Kubernetes 1.35',
    )
  })

  test('a pod that only newer Pod Security Standards forbid', () => {
    const cluster = newest.fork()
    cluster.kubectl.label('namespace/default', { 'pod-security.kubernetes.io/enforce': 'baseline' })
    const apply = (container: object) => () => cluster.apply(JSON.stringify(makePod('web', { container })))
    expect(apply({ livenessProbe: { tcpSocket: { host: 'a', port: 80 } } })).toThrow('Kubernetes 1.33 accepts this pod')
    expect(apply({ securityContext: { privileged: true } })).toThrow(/^(?!.*accepts).*violates PodSecurity/s)
  })

  test('a resize', () => {
    const response = new HttpClient(oldest.fork()).send({
      method: 'PUT',
      path: `${PODS}/web/resize`,
      body: makePod('web'),
    })
    expect(response).toMatchObject({ code: 404, headers: { warning: expect.stringContaining('from Kubernetes 1.33') } })
  })
})

test('a StatefulSet needs no serviceName', () => {
  const cluster = newest.fork()
  const labels = { app: 'db' }
  const template = { metadata: { labels }, spec: makePod('web').spec }
  cluster.apply({
    apiVersion: 'apps/v1',
    kind: 'StatefulSet',
    metadata: { name: 'db' },
    spec: { selector: { matchLabels: labels }, template },
  })
  expect(cluster.get('statefulsets', 'db')?.spec.serviceName).toBe('')
})

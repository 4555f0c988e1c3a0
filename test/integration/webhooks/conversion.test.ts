import { rootCertificates } from 'node:tls'
import { expect, test } from 'vitest'
import { createMachine } from 'xstate'
import type { WatchEvents, WatchFailed } from '#protocol/api'
import type { Cluster } from '#runtime/cluster/cluster'
import { runKubectl } from '#runtime/cluster/commands/run-kubectl'
import { createCluster } from '#runtime/cluster/create'
import { Client } from '#test/support/api-server/fuzz-client'
import { BACKEND, buildGearCrd, convertGear, type Gear, SERVICE_CONFIG } from '#test/support/fixtures/webhooks'

const resource = 'gears.example.com'
const gear = (version: string, spec: string) =>
  `{apiVersion: example.com/${version}, kind: Gear, metadata: {name: a}, spec: {${spec}}}`
const read = ({ kubectl }: Cluster, version: string) =>
  (
    kubectl.request({ verb: 'get', resource, namespace: 'default', name: 'a', apiVersion: `example.com/${version}` })
      .object as Gear
  ).spec

const base = createCluster({ nodes: 1, webhooks: { conversion: { [resource]: convertGear } } })
base.apply(BACKEND)
base.apply(JSON.stringify(buildGearCrd(SERVICE_CONFIG.clientConfig)))
base.waitForReady()
base.apply(gear('v1', 'count: 3'))

function watch({ system }: Cluster) {
  const [from, received] = ['client/workstation/watch', [] as unknown[]]
  system.bindExternal(from, (item) => {
    const event = item.event as WatchEvents | WatchFailed
    if (event.type !== 'watch.events') received.push(event.type)
    else received.push(...event.changes.map(({ object }) => (object as Gear).spec.teeth))
  })
  const event = { type: 'api.request', verb: 'watch', resource, user: { name: 'admin', groups: ['system:masters'] } }
  const number = system.operate({ op: 'stream', from, to: 'kube-apiserver/cp-1', event })
  return { received, close: () => system.operate({ op: 'closeChannel', from, number }) }
}

test('manifests in either version are stored in the storage version and watched in the requested one', () => {
  const cluster = base.fork()
  cluster.run('1m')
  const countHandlers = () => cluster.actors({ machine: 'api-converting-read' }).length
  const before = countHandlers()
  const { received, close } = watch(cluster)
  cluster.apply(gear('v2', 'teeth: 4'))
  expect(cluster.get(resource, 'a')).toMatchObject({ apiVersion: 'example.com/v1', spec: { count: 4 } })
  cluster.apply(gear('v1', 'count: 5'))
  cluster.run('1s')
  expect([received, countHandlers()]).toEqual([[3, 4, 5], before + 1])
  close()
  cluster.run('1s')
  expect(countHandlers()).toBe(before)
})

test('without the webhook, only the storage version works, and the CRD can still be deleted', () => {
  const cluster = base.fork()
  const { received } = watch(cluster)
  cluster.run('1s')
  cluster.kubectl.scale('deployment/hook', 0)
  cluster.run('5s')
  cluster.apply(gear('v1', 'count: 5'))
  expect(read(cluster, 'v1')).toEqual({ count: 5 })
  expect(() => read(cluster, 'v2')).toThrow(
    /conversion webhook for example.com\/v1, Kind=Gear failed: .*connection refused/,
  )
  expect(received).toEqual([3, 'watch.failed', 'stream.ended'])
  cluster.faults.crash('kube-controller-manager/cp-1')
  cluster.kubectl.delete('deployment/hook')
  cluster.run('3m')
  expect(cluster.get('replicasets', { namespace: 'default' })).toEqual([])
  cluster.kubectl.delete(`crd/${resource}`)
  expect(cluster.get('customresourcedefinitions', resource)).toBeUndefined()
})

test('an empty patch migrates an object to a new storage version', () => {
  const cluster = base.fork()
  cluster.apply(JSON.stringify(buildGearCrd(SERVICE_CONFIG.clientConfig, 'v2')))
  expect(read(cluster, 'v2')).toEqual({ teeth: 3 })
  expect(cluster.get(resource, 'a')?.apiVersion).toBe('example.com/v1')
  cluster.kubectl.patch('gear/a', {}, { type: 'merge' })
  expect(cluster.get(resource, 'a')).toMatchObject({ metadata: { generation: 1 }, spec: { teeth: 3 } })
})

test('an apply reports an assumption only if another version owns fields', () => {
  const cluster = base.fork()
  const apply = (version: string, spec: object) => {
    const apiVersion = `example.com/${version}`
    const body = { apiVersion, kind: 'Gear', metadata: { name: 'b' }, spec }
    cluster.kubectl.request({
      verb: 'patch',
      patchType: 'apply',
      resource,
      apiVersion,
      namespace: 'default',
      name: 'b',
      body,
      options: { fieldManager: version },
    })
    return cluster.assumptions.some(({ feature }) => feature === 'converted-field-ownership')
  }
  expect([apply('v2', { teeth: 1 }), apply('v2', { teeth: 2 }), apply('v1', { count: 3 })]).toEqual([
    false,
    false,
    true,
  ])
})

test.each([
  ['Fail', 'Deny', 422],
  ['Ignore', 'Deny', 422],
  ['Fail', 'Warn', 201],
])('a policy for another version says that it was not evaluated: %s, %s', (failurePolicy, action, code) => {
  const cluster = base.fork()
  const header = 'apiVersion: admissionregistration.k8s.io/v1, metadata: {name: gears}'
  const rule = '{apiGroups: [example.com], apiVersions: [v1], operations: [CREATE], resources: [gears]}'
  cluster.apply(`{${header}, kind: ValidatingAdmissionPolicy, spec: {failurePolicy: ${failurePolicy},
    matchConstraints: {resourceRules: [${rule}]}, validations: [{expression: 'object.spec.count < 3'}]}}`)
  cluster.apply(`{${header}, kind: ValidatingAdmissionPolicyBinding,
    spec: {policyName: gears, validationActions: [${action}]}}`)
  cluster.run('5s')
  const body = { apiVersion: 'example.com/v2', kind: 'Gear', metadata: { name: 'b' }, spec: { teeth: 4 } }
  const path = '/apis/example.com/v2/namespaces/default/gears'
  const response = new Client(cluster).send({ method: 'POST', path, body })
  expect(response.code).toBe(code)
  expect(code === 201 ? response.headers['warning'] : response.body).toContain('add v2 to its apiVersions')
})

test('an apply to the scale of a missing object is not found', () => {
  const response = new Client(base.fork()).send({
    method: 'PATCH',
    path: '/apis/example.com/v1/namespaces/default/gears/missing/scale?fieldManager=a',
    headers: { 'content-type': 'application/apply-patch+yaml' },
    body: { apiVersion: 'autoscaling/v1', kind: 'Scale', metadata: { name: 'missing' }, spec: { replicas: 2 } },
  })
  expect(response.code).toBe(404)
})

/** Replaces the schema of `spec` in one version. */
function setSpecFields(cluster: Cluster, version: 0 | 1, value: object): void {
  const path = `/spec/versions/${version}/schema/openAPIV3Schema/properties/spec/properties`
  cluster.kubectl.patch(`crd/${resource}`, [{ op: 'replace', path, value }], { type: 'json' })
  cluster.run('1s')
}

test('a stored object is pruned and defaulted by its own version before it is converted', () => {
  const cluster = base.fork()
  setSpecFields(cluster, 0, { size: { type: 'integer', default: 7 } })
  expect([read(cluster, 'v1'), read(cluster, 'v2')]).toEqual([{ size: 7 }, {}])
  cluster.kubectl.patch('gears.v1.example.com/a', {}, { type: 'merge' })
  expect(cluster.get<Gear>(resource, 'a')?.spec).toEqual({ size: 7 })
  expect(cluster.get(resource, 'a')?.metadata.generation).toBe(1)
})

test('an object in an old storage version does not get the defaults of the new one when it is read', () => {
  const cluster = base.fork()
  cluster.apply(JSON.stringify(buildGearCrd(SERVICE_CONFIG.clientConfig, 'v2')))
  setSpecFields(cluster, 1, { teeth: { type: 'integer' }, size: { type: 'integer', default: 7 } })
  expect(read(cluster, 'v2')).toEqual({ teeth: 3 })
})

test('a conversion by a paused pod fails after 30 s', () => {
  const cluster = base.fork()
  cluster.faults.pause('deployment/hook')
  expect(() => read(cluster, 'v2')).toThrow('timeout=30s": context deadline exceeded')
})

test.each(['a', ''])('kubectl gets "%s" in the version that it names', (name) => {
  const get = (version: string) => base.fork().kubectl(`get gears.${version}.example.com ${name} -o yaml`)
  expect(get('v1')).toContain('  count: 3')
  expect(get('v2')).toContain('teeth: 3')
})

test.each([
  ['v1', 'count'],
  ['v2', 'teeth'],
])('kubectl waits for a field of %s', (version, field) => {
  const line = `wait gears.${version}.example.com/a --for=jsonpath={.spec.${field}}=3`
  expect(base.fork().kubectl(line)).toContain('condition met')
})

test('kubectl sees a field of a converted version change while it waits', () => {
  const cluster = base.fork()
  const input = `patch gears.v2.example.com/a --type=merge -p '{"spec":{"teeth":4}}'`
  const states = { idle: { after: { 2000: 'patching' } }, patching: { invoke: { src: runKubectl, input } } }
  cluster.spawn(createMachine({ initial: 'idle', states }))
  expect(cluster.kubectl('wait gears.v1.example.com/a --for=jsonpath={.spec.count}=4')).toContain('condition met')
})

test.each([
  ['v1', 'count: 3'],
  ['v2', 'teeth: 3'],
])('kubectl gets the object of a file in its version, %s', (version, field) => {
  expect(base.fork().kubectl('get -f - -o yaml', { stdin: gear(version, '') })).toContain(`  ${field}`)
})

test('kubectl creates each object of a file in its version, and gives each version a table', () => {
  const { kubectl } = base.fork()
  const stdin = [gear('v1', 'count: 1'), gear('v2', 'teeth: 2')]
    .map((text, i) => text.replace('name: a', `name: gear-${i}`))
    .join('\n---\n')
  kubectl('create -f -', { stdin })
  expect(kubectl('get gears.v1.example.com gear-0 gear-1 -o jsonpath={.items[*].spec.count}')).toBe('1 2')
  expect(kubectl('get -f -', { stdin }).match(/^NAME/gm)).toHaveLength(2)
})

test("a CRD's unparsable caBundle is an assumption even without a call", () => {
  const listFields = (caBundle: string) => {
    const cluster = createCluster({ apiOnly: true })
    cluster.apply(JSON.stringify(buildGearCrd({ ...SERVICE_CONFIG.clientConfig, caBundle })))
    return cluster.assumptions.filter(({ feature }) => feature === 'webhook-ca-bundle').map(({ field }) => field)
  }
  expect(listFields(btoa('\n'))).toEqual(['spec.conversion.webhook.clientConfig.caBundle'])
  expect(listFields(btoa(rootCertificates[0] as string))).toEqual([])
})

test.each([
  ['v1', 'count'],
  ['v2', 'teeth'],
])('kubectl replaces and applies the object of a file in its version, %s', (version, field) => {
  const { kubectl } = base.fork()
  const read = () => kubectl('get gears.v1.example.com a -o jsonpath={.spec.count}')
  kubectl('replace -f -', { stdin: gear(version, `${field}: 7`) })
  expect(read()).toBe('7')
  const stdin = gear(version, `${field}: 8`)
  expect(kubectl('apply -f -', { stdin })).toContain('configured')
  expect(read()).toBe('8')
  expect(kubectl('apply -f -', { stdin })).toContain('unchanged')
})

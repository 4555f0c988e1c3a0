/** A sample of the fuzzer, and regression tests. Expected API responses are those of kube-apiserver 1.32.3. */
import { beforeAll, beforeEach, describe, expect, test } from 'vitest'
import type { Cluster } from '#runtime/cluster/cluster'
import { Client } from '#test/support/api-server/fuzz-client'
import { sampleRows } from '#test/support/soak'
import { CORPUS, collectionPath, createBaseCluster, findResource, instantiate, listServedTemplates } from './corpus.ts'
import { BATCH_SIZE, Fuzzer, formatFailure } from './fuzzer.ts'

const CORE = '/api/v1/namespaces/default'
let base: Cluster
let client: Client
beforeAll(() => {
  base = createBaseCluster()
})
beforeEach(() => {
  client = new Client(base.fork())
})

function send(method: string, path: string, body?: unknown, type = 'json') {
  const response = client.send({ method, path, body, headers: { 'content-type': `application/${type}` } })
  client.advance(1_500)
  return { ...JSON.parse(response.body), code: response.code }
}

/** Creates a copy of the first corpus object of a kind, with every occurrence of the given fields replaced. */
function create(kind: string, fields: Readonly<Record<string, unknown>>) {
  const template = CORPUS.find((each) => each.kind === kind)
  if (template === undefined) throw new Error(`the corpus has no ${kind}`)
  const text = JSON.stringify(instantiate(template, '-2'))
  const body = JSON.parse(text, (key, value) => (Object.hasOwn(fields, key) ? fields[key] : value))
  return send('POST', collectionPath(findResource(base.reader.profile, template)), body)
}

const failure = (code: number, text: string) => ({ code, message: expect.stringContaining(text) })

describe('the fuzzer', () => {
  test('has an object of every kind that can be created', () => {
    const covered = new Set(
      listServedTemplates(base.reader.profile).map((each) => findResource(base.reader.profile, each)),
    )
    const missing = base.reader.profile.resources.filter((each) => each.verbs.includes('create') && !covered.has(each))
    expect(missing.map(({ name }) => name)).toEqual([])
  })

  test('finds no failure in a sample, of which a good part is accepted', () => {
    const fuzzer = new Fuzzer(base)
    const batches = sampleRows([1, 2], 1)
    for (const batch of batches) fuzzer.runBatch(batch)
    expect([...fuzzer.failures.values()].map(formatFailure)).toEqual([])
    expect(fuzzer.cases).toBe(batches.length * BATCH_SIZE)
    expect(fuzzer.accepted).toBeGreaterThan(fuzzer.cases / 4)
  })

  test('notices a dropped request', () => {
    client.cluster.faults.stop('kube-apiserver/cp-1')
    expect(() => send('GET', `${CORE}/pods`)).toThrow('dropped request')
  })
})

describe('null, absent and wrongly typed values', () => {
  test.each([
    [
      'POST',
      'serviceaccounts/default/token',
      { spec: { audiences: null, expirationSeconds: null } },
      { code: 201, spec: { expirationSeconds: 3600 } },
    ],
    [
      'POST',
      'serviceaccounts/default/token',
      { spec: { expirationSeconds: { toString: '1' } } },
      failure(400, 'TokenRequestSpec.spec.expirationSeconds of type int64'),
    ],
    [
      'POST',
      'pods/x/eviction',
      { deleteOptions: { dryRun: 1 } },
      failure(400, 'deleteOptions.dryRun of type []string'),
    ],
    ['POST', 'pods/x/binding', { target: 1 }, failure(400, 'Binding.target of type v1.ObjectReference')],
    ['POST', 'bindings', { metadata: { name: 1 } }, failure(400, 'ObjectMeta.metadata.name of type string')],
    ['DELETE', 'configmaps/x', { dryRun: 1 }, failure(500, 'DeleteOptions.dryRun of type []string')],
  ])('%s %s %j', (method, path, body, expected) => {
    expect(send(method, `${CORE}/${path}`, body)).toMatchObject(expected)
  })

  test.each([
    ['abc', 201],
    ['0', 201],
    ['18446744073709551616', 201],
    ['5', 500],
  ])('resourceVersion %s on create gives %i', (resourceVersion, code) => {
    expect(send('POST', `${CORE}/configmaps`, { metadata: { name: 'r', resourceVersion } }).code).toBe(code)
  })

  test.each([
    ['json-patch+json', null, { code: 200 }],
    ['json-patch+json', [null], { code: 422 }],
    ['json-patch+json', [{ op: 1 }], failure(400, 'jsonPatchOp.op of type string')],
    ['merge-patch+json', null, failure(400, 'Invalid JSON Patch')],
    [
      'merge-patch+json',
      { metadata: { managedFields: [{ fieldsV1: 1 }] } },
      { metadata: { managedFields: [{ operation: 'Update' }] } },
    ],
    ['strategic-merge-patch+json', null, { code: 200 }],
    ['apply-patch+yaml', [], failure(400, 'cannot unmarshal array')],
    ['apply-patch+yaml', { apiVersion: 1, kind: 'ConfigMap' }, failure(400, 'invalid object type: /, Kind=ConfigMap')],
  ])('%s %j', (type, body, expected) => {
    expect(send('PATCH', `${CORE}/configmaps/config?fieldManager=a`, body, type)).toMatchObject(expected)
  })

  test.each([
    [
      'CustomResourceDefinition',
      { tags: { type: 'array', items: 'string' } },
      failure(422, 'items: Required value: must be specified'),
    ],
    ['CustomResourceDefinition', { items: { type: 1 } }, failure(400, 'cannot unmarshal number')],
    ['CustomResourceDefinition', { additionalProperties: 's' }, failure(400, 'boolean or JSON schema expected')],
    ['Node', { names: undefined }, { code: 201 }],
    ['CSINode', { topologyKeys: null }, { code: 201 }],
    ['EndpointSlice', { endpoints: null }, { code: 201 }],
    ['PersistentVolume', { required: {} }, failure(422, 'must have at least one node selector term')],
    ['PersistentVolume', { volumeHandle: null }, failure(422, 'spec.csi.volumeHandle: Required value')],
    ['StorageClass', { values: null }, failure(422, 'matchLabelExpressions[0].values: Required value')],
    ['CSIStorageCapacity', { storageClassName: null }, failure(422, 'storageClassName: Invalid value')],
    ['Pod', { volumes: [{ name: 'a', rbd: { image: 'a' } }] }, failure(422, 'rbd.monitors: Required value')],
    [
      'Pod',
      { volumes: [{ name: 'a', ephemeral: { volumeClaimTemplate: {} } }] },
      failure(422, 'volumeClaimTemplate.spec.accessModes: Required value'),
    ],
    ['Job', { spec: { completionMode: 'Indexed', successPolicy: {} } }, failure(422, 'successPolicy.rules: Required')],
  ])('%s with %j', (kind, fields, expected) => {
    expect(create(kind, fields)).toMatchObject(expected)
  })

  test('the kubelet reports a probe of a missing port and skips a pull secret without a name', () => {
    const containers = [{ name: 'main', image: 'nginx', readinessProbe: { httpGet: { port: 'http' } } }]
    create('Pod', { spec: { containers, imagePullSecrets: [{}] } })
    client.advance(15_000)
    const events = JSON.stringify(client.cluster.get('events'))
    expect(events).toContain('Readiness probe errored: strconv.Atoi')
    expect(events).not.toContain('FailedToRetrieveImagePullSecret')
  })

  test('a wrongly typed autoscaler annotation is ignored', () => {
    const metadata = { annotations: { 'autoscaling.alpha.kubernetes.io/behavior': '{"ScaleUp":{"Policies":1}}' } }
    const path = '/apis/autoscaling/v1/namespaces/default/horizontalpodautoscalers/rs'
    expect(send('PATCH', path, { metadata }, 'merge-patch+json').code).toBe(200)
    expect(client.cluster.get('hpa', 'rs')).not.toHaveProperty('spec.behavior')
  })

  test.each([
    [
      'a variable',
      { env: [{ name: 'A', valueFrom: { resourceFieldRef: { containerName: 'x', resource: 'limits.cpu' } } }] },
    ],
    ['a volume', { containerName: 'x' }],
  ])('the kubelet reports %s that refers to a missing container', (_, fields) => {
    create('Pod', fields)
    client.advance(10_000)
    expect(JSON.stringify(client.cluster.get('events'))).toContain('container x not found')
  })
})

describe('keys of Object.prototype', () => {
  test('are ordinary topology keys', () => {
    expect(create('StorageClass', { key: 'constructor' }).code).toBe(201)
    expect(create('PersistentVolume', { key: 'constructor' }).code).toBe(201)
  })

  test('are not labels of every object', () => {
    expect(send('GET', `${CORE}/pods?labelSelector=constructor`).items).toEqual([])
  })

  test.each(['merge-patch+json', 'strategic-merge-patch+json', 'apply-patch+yaml'])('are data keys in %s', (type) => {
    const data = { ['__proto__']: 'a', toString: 'b' }
    const patch = { apiVersion: 'v1', kind: 'ConfigMap', metadata: { name: 'config' }, data }
    const patched = send('PATCH', `${CORE}/configmaps/config?fieldManager=a`, patch, type)
    expect(Object.entries(patched.data).sort()).toEqual(Object.entries({ key: 'value', ...data }).sort())
  })

  test('are ordinary container names and variable references', () => {
    const env = [{ name: 'A', valueFrom: { fieldRef: { fieldPath: "metadata.labels['toString']" } } }]
    const containers = [{ name: 'constructor', image: 'busybox', env, command: ['echo', '[$(A)]', '$(valueOf)'] }]
    send('POST', `${CORE}/pods`, { metadata: { name: 'p', labels: { a: 'b' } }, spec: { containers } })
    client.advance(10_000)
    expect(client.send({ method: 'GET', path: `${CORE}/pods/p/log` }).body).toBe('[] $(valueOf)\n')
  })
})

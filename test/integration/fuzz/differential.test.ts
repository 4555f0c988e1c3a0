/** Regression tests for the classes of differences from real API servers. Expected values are theirs, up to 1.34.3. */
import { beforeAll, describe, expect, test } from 'vitest'
import type { KubernetesVersion } from '#api/versions/releases'
import { createCluster } from '#runtime/cluster/create'
import { readJsonLines } from '#test/reference/recording-files'
import { Client } from '#test/support/api-server/fuzz-client'
import { sampleRows } from '#test/support/soak'
import {
  ANSWERS_FILE,
  COMPARED_VERSIONS,
  findDifference,
  type RecordedCase,
  startSimulatedServer,
} from './differential.ts'

test.each(sampleRows(COMPARED_VERSIONS.toReversed(), 1))('the recorded answers of %s match', async (version) => {
  const cases = readJsonLines<RecordedCase>(ANSWERS_FILE)?.filter((each) => each.version === version) ?? []
  expect(cases.length).toBeGreaterThan(100)
  const { server } = await startSimulatedServer(version)
  for (const { request, answer } of cases) {
    const { code, fields, warnings, message } = await server.answer(request)
    expect.soft({ code, fields, warnings }, `${request.method} ${request.path}: ${message}`).toEqual(answer)
  }
})

test('a comparison reports the most serious difference', () => {
  const accepted = { code: 201, object: { a: 1 }, warnings: [] }
  const rejected = { code: 422, fields: ['spec'] }
  expect(findDifference(accepted, rejected)).toBe('acceptance')
  expect(findDifference(rejected, { ...rejected, code: 400 })).toBe('status code')
  expect(findDifference(rejected, { ...rejected, fields: [] })).toBe('field paths')
  expect(findDifference(accepted, { ...accepted, object: {} })).toBe('stored object')
  expect(findDifference(accepted, { ...accepted, warnings: ['a'] })).toBe('warnings')
  expect(findDifference(rejected, { ...rejected, message: 'other' })).toBeUndefined()
})

function connect(kubernetesVersion: KubernetesVersion) {
  const client = new Client(createCluster({ apiOnly: true, kubernetesVersion }))
  client.advance(1_000)
  return (method: string, path: string, body: object, type = 'json') => {
    const response = client.send({ method, path, body, headers: { 'content-type': `application/${type}` } })
    client.advance(100)
    return { ...JSON.parse(response.body), code: response.code, warning: response.headers['warning'] }
  }
}

const CORE = '/api/v1/namespaces/default'
const createServiceWithIp = (send: ReturnType<typeof connect>, ip: string) =>
  send('POST', `${CORE}/services`, {
    metadata: { generateName: 'a' },
    spec: { ports: [{ port: 80 }], externalIPs: [ip] },
  })

describe('1.32', () => {
  let send: ReturnType<typeof connect>
  beforeAll(() => {
    send = connect('1.32')
  })

  test('every write clears the namespace of a cluster-scoped object', () => {
    const body = { apiVersion: 'v1', kind: 'Namespace', metadata: { name: 'shop', namespace: 'shop' } }
    const path = '/api/v1/namespaces/shop'
    const responses = [
      send('POST', '/api/v1/namespaces', body),
      send('PUT', path, body),
      send('PUT', `${path}/status`, body),
      send('PUT', `${path}/finalize`, body),
      send('PATCH', path, body, 'merge-patch+json'),
      send('PATCH', path, body, 'strategic-merge-patch+json'),
      send('PATCH', path, [{ op: 'add', path: '/metadata/namespace', value: 'a' }], 'json-patch+json'),
      send('PATCH', `${path}?fieldManager=a`, body, 'apply-patch+yaml'),
      send(
        'PATCH',
        `${path}2?fieldManager=a`,
        { ...body, metadata: { name: 'shop2', namespace: 'a' } },
        'apply-patch+yaml',
      ),
    ]
    expect(responses.map(({ code }) => code)).toEqual([201, 200, 200, 200, 200, 200, 200, 200, 201])
    for (const { metadata } of responses) expect(metadata).not.toHaveProperty('namespace')
  })

  const defineWithRule = (field: string, rule: string) => {
    const spec = {
      type: 'object',
      properties: { [field]: { type: 'string', maxLength: 63 } },
      'x-kubernetes-validations': [{ rule }],
    }
    const schema = { openAPIV3Schema: { type: 'object', properties: { spec } } }
    return send('POST', '/apis/apiextensions.k8s.io/v1/customresourcedefinitions', {
      metadata: { name: `links.${field}.test` },
      spec: {
        group: `${field}.test`,
        scope: 'Cluster',
        names: { plural: 'links', kind: 'Link' },
        versions: [{ name: 'v1', served: true, storage: true, schema }],
      },
    })
  }

  test.each(['namespace', 'if', 'package', 'import', 'var', 'as', 'for', 'return'])(
    'a CEL rule can select %s',
    (field) => {
      const rule = `has(self.${field}) && self.${field} != 'bad' && self.${field} == self.__${field}__`
      expect(defineWithRule(field, rule).code).toBe(201)
      const create = (value: string) =>
        send('POST', `/apis/${field}.test/v1/links`, {
          apiVersion: `${field}.test/v1`,
          kind: 'Link',
          metadata: { name: value },
          spec: { [field]: value },
        })
      expect([create('good').code, create('bad').code]).toEqual([201, 422])
    },
  )

  test.each(['in', 'true', 'null'])('a CEL rule cannot select %s', (field) => {
    expect(defineWithRule(field, `self.${field} != 'bad'`).code).toBe(422)
  })

  test('an Ingress that names no class gets the default one', () => {
    const api = '/apis/networking.k8s.io/v1'
    const defaultBackend = { service: { name: 'web', port: { number: 80 } } }
    const createIngress = (annotations = {}, spec = {}) =>
      send('POST', `${api}/namespaces/default/ingresses`, {
        metadata: { generateName: 'a', annotations },
        spec: { defaultBackend, ...spec },
      }).spec.ingressClassName
    expect(createIngress()).toBeUndefined()
    const annotations = { 'ingressclass.kubernetes.io/is-default-class': 'true' }
    send('POST', `${api}/ingressclasses`, {
      metadata: { name: 'nginx', annotations },
      spec: { controller: 'a.test/b' },
    })
    expect(createIngress()).toBe('nginx')
    expect(createIngress({}, { ingressClassName: 'other' })).toBe('other')
    expect(createIngress({ 'kubernetes.io/ingress.class': 'other' })).toBeUndefined()
  })

  test('an IP address with a leading zero gets a warning', () => {
    expect(createServiceWithIp(send, '010.1.1.1')).toMatchObject({
      code: 201,
      warning: expect.stringContaining('octet with leading zero'),
    })
  })

  test('an apply to ephemeralcontainers changes nothing else', () => {
    const pod = {
      apiVersion: 'v1',
      kind: 'Pod',
      metadata: { name: 'a' },
      spec: { containers: [{ name: 'a', image: 'a' }] },
    }
    send('POST', `${CORE}/pods`, pod)
    const spec = { containers: [{ name: 'a', image: 'b' }], ephemeralContainers: [{ name: 'debug', image: 'c' }] }
    const path = `${CORE}/pods/a/ephemeralcontainers?fieldManager=a&force=true`
    expect(send('PATCH', path, { ...pod, spec }, 'apply-patch+yaml').spec).toMatchObject({ ...spec, ...pod.spec })
  })
})

test('1.36 rejects ambiguous IP addresses and ranges', () => {
  const send = connect('1.36')
  const messages = ['010.1.1.1', '::ffff:10.1.1.1'].map((ip) => createServiceWithIp(send, ip).details.causes[0].message)
  expect(messages).toEqual([
    'Invalid value: "010.1.1.1": must not have leading 0s',
    'Invalid value: "::ffff:10.1.1.1": must not be an IPv4-mapped IPv6 address',
  ])
  expect(createServiceWithIp(send, '10.1.1.1').code).toBe(201)
  const createNode = (podCIDR: string) =>
    send('POST', '/api/v1/nodes', { metadata: { generateName: 'a' }, spec: { podCIDR } }).code
  expect(['10.0.0.1/24', '10.0.0.0/024', '10.0.0.0/24'].map(createNode)).toEqual([422, 422, 201])
})

test.each([
  ['1.32', 'Running'],
  ['1.36', 'Pending'],
] as const)('in %s a pod with a gitRepo volume is %s', (kubernetesVersion, phase) => {
  const client = new Client(createCluster({ nodes: 1, kubernetesVersion }))
  client.advance(10_000)
  const spec = {
    containers: [{ name: 'a', image: 'nginx', volumeMounts: [{ name: 'a', mountPath: '/a' }] }],
    volumes: [{ name: 'a', gitRepo: { repository: 'a' } }],
  }
  client.send({ method: 'POST', path: `${CORE}/pods`, body: { metadata: { name: 'a' }, spec } })
  client.advance(20_000)
  expect(client.cluster.get('pods', 'a')?.status?.phase).toBe(phase)
  expect(JSON.stringify(client.cluster.get('events')).includes('git-repo volume plugin has been disabled')).toBe(
    phase === 'Pending',
  )
})

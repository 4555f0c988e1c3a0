/** Tests malformed and oversized requests. The expected responses are those of kube-apiserver 1.32.3. */
import { describe, expect, test } from 'vitest'
import { parse } from 'yaml'
import { decodeProtobuf } from '#machines/control-plane/kube-apiserver/http/protobuf/decode'
import { PROTOBUF_MEDIA_TYPE } from '#machines/control-plane/kube-apiserver/http/protobuf/messages'
import { ApiServerHttpHarness } from '#test/support/api-server/http-harness'

const CONFIGMAPS = '/api/v1/namespaces/default/configmaps'
const [JSON_TYPE, YAML, JSON_PATCH] = ['application/json', 'application/yaml', 'application/json-patch+json']
const api = new ApiServerHttpHarness()

function send(method: string, path: string, body?: unknown, type = JSON_TYPE) {
  const response = api.send({ method, path, body, headers: { 'content-type': type } })
  return { ...JSON.parse(response.body), code: response.code }
}
const failure = (code: number, text: string) => ({ code, message: expect.stringContaining(text) })
const times = <T>(length: number, make: (i: number) => T): T[] => Array.from({ length }, (_, i) => make(i))

test.each([
  ['', 'empty body (6b387300)'],
  ['0a10', 'unexpected EOF (6b3873000a10)'],
  ['0801', 'proto: wrong wireType = 0 for field TypeMeta'],
  ['00', 'proto: Unknown: illegal tag 0 (wire type 0)'],
  ['0c', 'proto: Unknown: wiretype end group for non-group'],
  ['7e', 'proto: illegal wireType 6'],
  ['ff'.repeat(11), 'proto: integer overflow'],
  [`0a${'ff'.repeat(9)}01`, 'proto: negative length found during unmarshaling'],
  ['12020a10', 'ConfigMap in version "v1" cannot be handled as a ConfigMap: unexpected EOF'],
  ['12020801', 'proto: wrong wireType = 0 for field ObjectMeta'],
  ['12022200', 'proto: wrong wireType = 2 for field Immutable'],
])('protobuf %s is rejected', (hex, message) => {
  expect(send('POST', CONFIGMAPS, Buffer.from(`6b387300${hex}`, 'hex'), PROTOBUF_MEDIA_TYPE)).toMatchObject(
    failure(400, message),
  )
})

test.each([
  ['/%zz', 400, '400 Bad Request'],
  ['/%ff', 404, 'not found'],
  ['/a%2Fb', 404, 'could not find the requested resource'],
  ['/..', 400, "may not be '..'"],
  ['/a%25', 400, "may not contain '%'"],
  ['?timeout=x', 400, 'invalid timeout specified'],
  ['?limit=9223372036854775808', 400, 'value out of range'],
  ['?limit=9223372036854775807&x=%zz', 200, 'ConfigMapList'],
])('GET configmaps%s gives %i', (suffix, code, text) => {
  expect(api.send({ path: CONFIGMAPS + suffix })).toMatchObject({ code, body: expect.stringContaining(text) })
})

describe('limits', () => {
  test('a body may have 3 MiB', () => {
    const post = (size: number) => send('POST', CONFIGMAPS, '{"metadata":{"name":"padded"}}'.padEnd(size))
    expect(post(3_145_729)).toMatchObject(failure(413, 'Request entity too large: limit is 3145728'))
    expect(post(3_145_728).code).toBe(201)
  })
  test('an object must fit into an etcd request, except in a dry run', () => {
    const post = (size: number, query = '') =>
      send('POST', `/api/v1/nodes${query}`, { metadata: { name: 'large' }, spec: { providerID: 'x'.repeat(size) } })
    expect(post(2_500_000)).toMatchObject(failure(500, 'trying to send message larger than max'))
    expect(post(1_573_000)).toMatchObject(failure(500, 'etcdserver: request is too large'))
    expect(post(1_573_000, '?dryRun=All').code).toBe(201)
    expect(post(1_572_000).code).toBe(201)
    send('DELETE', '/api/v1/nodes/large')
  })
  test('the bytes of a Secret count unencoded', () => {
    const metadata = { name: 'full', annotations: { a: 'x'.repeat(250_000) } }
    const data = { a: Buffer.alloc(2 ** 20).toString('base64') }
    expect(send('POST', '/api/v1/namespaces/default/secrets', { metadata, data }).code).toBe(201)
    send('DELETE', '/api/v1/namespaces/default/secrets/full')
  })
  test.each([
    ["invalid character '[' exceeded max depth", JSON_TYPE, '['.repeat(10_001)],
    ['yaml: exceeded max depth of 10000', YAML, `a: ${'['.repeat(10_001)}`],
    ['yaml: line 2: exceeded max depth of 10000', YAML, `a:\n${'- '.repeat(10_001)}`],
    ["yaml: anchor 'a' value contains itself", YAML, 'a: &a [*a]'],
    ['excessive aliasing', YAML, `a: &a0 x\n${times(40, (i) => `a${i}: &a${i + 1} [*a${i}, *a${i}]`).join('\n')}`],
  ])('%s', (message, type, body) => {
    expect(send('POST', CONFIGMAPS, body, type)).toMatchObject(failure(400, message))
  })
  test('many harmless aliases and merge keys are accepted', () => {
    const body = `metadata: {name: aliases, labels: &l {a: &a x}}\ndata: {<<: *l, ${times(500, (i) => `k${i}: *a `)}}`
    expect(send('POST', CONFIGMAPS, body, YAML).data).toMatchObject({ a: 'x', k499: 'x' })
  })
  test('a JSON patch may copy 3 MiB', () => {
    send('POST', CONFIGMAPS, { metadata: { name: 'copied' }, data: { a: 'x'.repeat(100_000) } })
    const copy = (count: number, from: string) =>
      send(
        'PATCH',
        `${CONFIGMAPS}/copied`,
        times(count, () => ({ op: 'copy', from, path: '/data/b' })),
        JSON_PATCH,
      )
    expect([copy(31, '/data/a').code, copy(32, '/data/a').code]).toEqual([200, 422])
  })
})

describe('Accept', () => {
  test('every resource has the same content in JSON, YAML and protobuf', () => {
    const container = {
      name: 'c',
      image: 'nginx',
      livenessProbe: { tcpSocket: { port: 'http' } },
      resources: { limits: { cpu: '1' } },
    }
    const template = { metadata: { labels: { app: 'a' } }, spec: { containers: [container] } }
    const controller = { metadata: { name: 'a' }, spec: { template } }
    expect(send('POST', '/api/v1/namespaces/default/replicationcontrollers', controller).code).toBe(201)
    const { profile } = api.server
    const paths = profile.resources.map(
      ({ group, apiVersion, plural }) => `/${group === '' ? 'api' : 'apis'}/${apiVersion}/${plural}`,
    )
    for (const path of [...paths, '/api', '/apis', '/api/v1']) {
      const get = (accept: string) => api.send({ path, headers: { accept } })
      const { body } = get(JSON_TYPE)
      expect(parse(get(YAML).body), path).toEqual(JSON.parse(body))
      // Protobuf has no null and no empty list.
      const value = JSON.parse(body, (_, item) =>
        item === null || (Array.isArray(item) && item.length === 0) ? undefined : item,
      )
      expect(decodeProtobuf(profile, get(PROTOBUF_MEDIA_TYPE).bytes as Uint8Array, value), path).toMatchObject({
        value,
      })
    }
  })
  test.each([
    ['constructor', ''],
    [`${PROTOBUF_MEDIA_TYPE};as=Table;v=v1;g=meta.k8s.io`, ''],
    [YAML, '?watch=1'],
  ])('%s%s is not acceptable', (accept, query) => {
    expect(api.send({ path: CONFIGMAPS + query, headers: { accept } }).code).toBe(406)
  })
})

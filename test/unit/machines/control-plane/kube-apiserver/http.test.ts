import { describe, expect, test } from 'vitest'
import { SortedMap } from '#actor-model/base/sorted-map'
import { withCustomResources } from '#api/schema/custom-resource'
import {
  type HttpRequest,
  type HttpRoutingResult,
  type RoutedApiRequest,
  routeHttpRequest,
  toHttpResponse,
} from '#machines/control-plane/kube-apiserver/http'
import { encodeProtobuf } from '#machines/control-plane/kube-apiserver/http/protobuf/encode'
import { EMPTY_WATCH_CACHE } from '#machines/control-plane/kube-apiserver/watch-cache/watch-cache'
import { ApiServerHttpHarness } from '#test/support/api-server/http-harness'
import { profile } from '#test/support/profile'

const user = { name: 'kubernetes-admin', groups: ['system:masters'] }
const widgetResource = { plural: 'widgets', group: 'example.com', version: 'v1', kind: 'Widget', namespaced: true }
const profileWithWidgets = withCustomResources(profile, [widgetResource])
const server = { profile: profileWithWidgets, cache: EMPTY_WATCH_CACHE, now: 0 }
const ACCEPT_TABLE = 'application/json;as=Table;v=v1;g=meta.k8s.io,application/json'
const route = (method: string, path: string, rest: Partial<HttpRequest> & { readonly json?: unknown } = {}) =>
  routeHttpRequest(
    server,
    {
      method,
      path,
      headers: rest.headers ?? {},
      ...(rest.json === undefined ? {} : { body: new TextEncoder().encode(JSON.stringify(rest.json)) }),
    },
    user,
  )
const toApiRequest = (method: string, path: string, rest = {}): unknown => {
  const { type: _, user: __, ...request } = (route(method, path, rest) as RoutedApiRequest).request
  return request
}
const getStatusCode = (method: string, path: string, rest = {}): number | string => {
  const result = route(method, path, rest)
  return result.actionType === 'respond' ? result.response.code : result.actionType
}

describe('mapping a method and path to a verb and resource', () => {
  test.each([
    ['GET', '/api/v1/pods', { verb: 'list', resource: 'pods' }],
    ['GET', '/api/v1/namespaces/shop/pods/web', { verb: 'get', resource: 'pods', namespace: 'shop', name: 'web' }],
    ['GET', '/api/v1/namespaces/shop', { verb: 'get', resource: 'namespaces', name: 'shop' }],
    [
      'PUT',
      '/api/v1/namespaces/shop/finalize',
      { verb: 'update', resource: 'namespaces', name: 'shop', subresource: 'finalize' },
    ],
    ['DELETE', '/apis/apps/v1/namespaces/a/deployments', { verb: 'deletecollection', resource: 'deployments.apps' }],
    ['DELETE', '/apis/apps/v1/namespaces/a/deployments/b', { verb: 'delete', name: 'b' }],
    ['GET', '/apis/apps/v1/namespaces/a/deployments/b/scale', { verb: 'get', subresource: 'scale' }],
    ['GET', '/apis/example.com/v1/widgets', { verb: 'list', resource: 'widgets.example.com' }],
    ['POST', '/api/v1/nodes', { verb: 'create', resource: 'nodes' }],
  ])('%s %s', (method, path, expected) => {
    expect(toApiRequest(method, path, method === 'GET' ? {} : { json: {} })).toMatchObject(expected)
  })
  test('a list with ?watch or a /watch/ path becomes a watch, selecting by name if there is one', () => {
    expect(route('GET', '/api/v1/pods?watch=1').actionType).toBe('watch')
    expect(route('GET', '/api/v1/pods?watch=false').actionType).toBe('call')
    expect(toApiRequest('GET', '/api/v1/namespaces/a/pods/b?watch=1')).toMatchObject({ verb: 'get', name: 'b' })
    expect(toApiRequest('GET', '/api/v1/watch/namespaces/a/pods/b')).toEqual({
      verb: 'watch',
      resource: 'pods',
      namespace: 'a',
      options: { fieldSelector: 'metadata.name=b' },
    })
  })
  test('unsupported methods get 405 and unknown paths get 404', () => {
    expect(getStatusCode('POST', '/api/v1/pods')).toBe(405)
    expect(getStatusCode('PUT', '/api/v1/namespaces/a/pods')).toBe(405)
    expect(getStatusCode('TRACE', '/api/v1/pods')).toBe(405)
    expect(getStatusCode('GET', '/api/v1/pods/web')).toBe(404)
    expect(getStatusCode('GET', '/apis/apps/v1/namespaces/a/nothings')).toBe(404)
    expect(getStatusCode('GET', '/nowhere')).toBe(404)
  })
})

describe('query and body parsing', () => {
  test('query parameters become request options', () => {
    const path = '/api/v1/pods?labelSelector=a%3Db&limit=500&resourceVersion=0&allowWatchBookmarks=true&continue='
    expect(toApiRequest('GET', path)).toMatchObject({
      options: { labelSelector: 'a=b', limit: 500, resourceVersion: '0', allowWatchBookmarks: true },
    })
  })
  test('a DeleteOptions body becomes request options', () => {
    const json = { kind: 'DeleteOptions', propagationPolicy: 'Background', gracePeriodSeconds: 0, dryRun: ['All'] }
    expect(toApiRequest('DELETE', '/api/v1/namespaces/a/pods/b', { json })).toEqual({
      verb: 'delete',
      resource: 'pods',
      namespace: 'a',
      name: 'b',
      options: { propagationPolicy: 'Background', gracePeriodSeconds: 0, dryRun: true },
      wantsWarnings: true,
    })
  })
  test('Content-Type selects the patch type', () => {
    const patch = (media: string, path = '/api/v1/nodes/a') =>
      route('PATCH', path, { headers: { 'content-type': media }, json: {} })
    expect((patch('application/merge-patch+json') as RoutedApiRequest).request.patchType).toBe('merge')
    expect((patch('application/strategic-merge-patch+json') as RoutedApiRequest).request.patchType).toBe('strategic')
    expect(patch('text/plain')).toMatchObject({ actionType: 'respond', response: { code: 415 } })
    expect(
      patch('application/strategic-merge-patch+json', '/apis/example.com/v1/namespaces/a/widgets/b'),
    ).toMatchObject({ response: { code: 415 } })
  })
  test('the query of a log request becomes PodLogOptions', () => {
    expect(route('GET', '/api/v1/namespaces/a/pods/b/log?container=c&tailLines=3&follow=true')).toMatchObject({
      actionType: 'log',
      request: { subresource: 'log', body: { container: 'c', tailLines: 3, follow: true } },
    })
  })
  test('malformed bodies and unsupported media types are rejected', () => {
    const getErrorMessage = (result: HttpRoutingResult) =>
      result.actionType === 'respond' && JSON.parse(result.response.body).message
    const post = (media: string, text: string) =>
      routeHttpRequest(
        server,
        {
          method: 'POST',
          path: '/api/v1/nodes',
          headers: { 'content-type': media },
          body: new TextEncoder().encode(text),
        },
        user,
      )
    expect(post('application/json', '{')).toMatchObject({ response: { code: 400 } })
    expect(getErrorMessage(post('application/json', '{"a":1,}'))).toBe(
      `the object provided is unrecognized (must be of type Node): couldn't get version/kind; json parse error: invalid character '}' looking for beginning of object key string ({"a":1,})`,
    )
    expect(getErrorMessage(post('', ''))).toMatch(/unexpected end of JSON input \(<empty>\)$/)
    expect(post('text/html', 'x')).toMatchObject({ response: { code: 415 } })
    expect(post('application/yaml', 'kind: Node')).toMatchObject({ request: { body: { kind: 'Node' } } })
    expect(post('application/vnd.kubernetes.protobuf', 'x')).toMatchObject({ response: { code: 400 } })
  })
})

describe('non-resource URLs', () => {
  test('version, OpenAPI and discovery are served without an API request', () => {
    expect(['/version', '/openapi/v3', '/api', '/apis'].map((path) => getStatusCode('GET', path))).toEqual([
      200, 200, 200, 200,
    ])
    expect(getStatusCode('POST', '/version')).toBe(405)
  })
  test('health checks are forwarded to the API server', () => {
    expect(route('GET', '/readyz')).toMatchObject({
      actionType: 'health',
      path: '/readyz',
      healthyResponse: { body: 'ok' },
    })
    expect(route('GET', '/healthz?verbose')).toMatchObject({ path: '/livez' })
    expect(getStatusCode('GET', '/readyz/nope')).toBe(404)
  })
})

describe('responses', () => {
  const client = new ApiServerHttpHarness()
  client.send({ method: 'POST', path: '/api/v1/nodes', body: { metadata: { name: 'n1' } } })

  test('a list has a kind, but its built-in items do not', () => {
    const list = JSON.parse(client.send({ path: '/api/v1/nodes' }).body)
    expect(list).toMatchObject({ kind: 'NodeList', apiVersion: 'v1', items: [{ metadata: { name: 'n1' } }] })
    expect(list.items[0].kind).toBeUndefined()
  })
  test('a protobuf list has the items of the JSON list, and encodes each version of an object once', () => {
    let reads = 0
    const createConfigMap = (name: string, value: string) => ({
      apiVersion: 'v1',
      kind: 'ConfigMap',
      metadata: { name },
      get data() {
        reads++
        return { value }
      },
    })
    const respond = (accept: string, objects: SortedMap<unknown>) => {
      const request = route('GET', '/api/v1/configmaps', { headers: { accept } }) as RoutedApiRequest
      const list = { resourceVersion: '7', objects }
      return toHttpResponse(request, { type: 'api.response', code: 200, list } as never, 0)
    }
    const first = SortedMap.of<unknown>().set('a', createConfigMap('a', '1')).set('b', createConfigMap('b', '1'))
    for (const objects of [first, first.set('b', createConfigMap('b', '2'))]) {
      const expected = encodeProtobuf(JSON.parse(respond('application/json', objects).body))
      expect(respond('application/vnd.kubernetes.protobuf', objects).bytes).toEqual(expected)
      reads = 0
      expect(respond('application/vnd.kubernetes.protobuf', objects).bytes).toEqual(expected)
      expect(reads).toBe(0)
    }
  })
  test('a Table has a row with metadata for each object', () => {
    const table = JSON.parse(client.send({ path: '/api/v1/nodes', headers: { accept: ACCEPT_TABLE } }).body)
    expect(table.columnDefinitions[0]).toMatchObject({ name: 'Name', type: 'string', format: 'name' })
    expect(table.rows[0]).toMatchObject({ object: { kind: 'PartialObjectMetadata', metadata: { name: 'n1' } } })
  })
  test('an error is a Status even if a Table was requested', () => {
    const response = client.send({ path: '/api/v1/nodes/nope', headers: { accept: ACCEPT_TABLE } })
    expect([response.code, JSON.parse(response.body).reason]).toEqual([404, 'NotFound'])
  })
  test('retryAfterSeconds sets the Retry-After header', () => {
    const getErrorHeaders = (details: object) =>
      toHttpResponse(
        route('GET', '/api/v1/pods') as RoutedApiRequest,
        {
          type: 'api.response',
          code: 429,
          status: { kind: 'Status', apiVersion: 'v1', status: 'Failure', code: 429, reason: '', message: '', details },
        } as never,
        0,
      ).headers
    expect(getErrorHeaders({ retryAfterSeconds: 10 })).toMatchObject({ 'retry-after': '10' })
    expect(getErrorHeaders({})).not.toHaveProperty('retry-after')
  })
  test('warnings are sent in the Warning header', () => {
    const apiRoute = route('GET', '/api/v1/nodes') as RoutedApiRequest
    const response = toHttpResponse(
      { ...apiRoute, warnings: ['one'] },
      { type: 'api.response', code: 200, warnings: ['"two"'] },
      0,
    )
    expect(response.headers['warning']).toBe('299 - "one", 299 - "\\"two\\""')
  })
  test('JSON is pretty-printed for curl but not by default', () => {
    expect(client.send({ path: '/api/v1/nodes/n1', headers: { 'user-agent': 'curl/8' } }).body).toContain('\n  "')
    expect(client.send({ path: '/api/v1/nodes/n1' }).body).not.toContain('\n  "')
  })
})

test('the body of a proxied request is passed on without being decoded', () => {
  const request = toApiRequest('POST', '/api/v1/namespaces/a/pods/web/proxy/orders', { json: [1] })
  expect(request).toMatchObject({ body: { path: '/orders', message: { method: 'POST', body: '[1]' } } })
})

/** What a route asks of its controller either has its effect, or is reported. */
import { describe, expect, test } from 'vitest'
import { type Cluster, createCluster, UnmodelledFeatureError } from '#runtime/public-api/index'

let deployed: Cluster | undefined
/** Returns a strict cluster, with a Service `api` that takes 3 seconds, and a Service `slow` that takes 70. */
function fork(): Cluster {
  if (deployed !== undefined) return deployed.fork()
  const images = [
    { image: 'shop/api', requestTime: '3s' },
    { image: 'shop/slow', requestTime: '70s' },
  ]
  deployed = createCluster({ nodes: 1, ingress: true, unmodelled: 'error', images })
  for (const name of ['api', 'slow']) {
    deployed.kubectl(`create deployment ${name} --image=shop/${name} --port=80 --replicas=2`)
    deployed.kubectl(`expose deployment ${name} --port=80`)
  }
  deployed.waitForReady()
  return deployed.fork()
}

function deploy(...objects: object[]): Cluster {
  const cluster = fork()
  cluster.apply(objects)
  cluster.run('20s')
  return cluster
}

const apiVersion = 'gateway.networking.k8s.io/v1'
const withRule = (rule: object) =>
  deploy(
    {
      apiVersion,
      kind: 'Gateway',
      metadata: { name: 'edge' },
      spec: { gatewayClassName: 'envoy', listeners: [{ name: 'http', port: 80, protocol: 'HTTP' }] },
    },
    {
      apiVersion,
      kind: 'HTTPRoute',
      metadata: { name: 'web' },
      spec: { parentRefs: [{ name: 'edge' }], rules: [rule] },
    },
  )

test('a client and curl see the Location of a redirect', () => {
  const cluster = withRule({ filters: [{ type: 'RequestRedirect', requestRedirect: { scheme: 'https' } }] })
  expect(cluster.request('http://shop.example.com/cart?id=1')).toMatchObject({
    status: 302,
    headers: { location: 'https://shop.example.com/cart?id=1' },
  })
  const proxy = 'http://ingress-nginx-controller.ingress-nginx/cart'
  expect(cluster.kubectl(`exec deploy/api -- curl -si -H "Host: shop.example.com" ${proxy}`)).toMatch(
    /location: https:\/\/shop\.example\.com\/cart/i,
  )
})

test.each([
  ['api', { request: '1s' }, 504, 1],
  ['api', { request: '4s' }, 200, 3],
  ['api', { backendRequest: '2s' }, 504, 2],
  ['api', { request: '10s', backendRequest: '1s' }, 504, 1],
  ['slow', {}, 504, 15],
  ['slow', { request: '20s' }, 504, 20],
  ['slow', { request: '0s' }, 200, 70],
  ['slow', { backendRequest: '0s' }, 200, 70],
  ['slow', { backendRequest: '80s' }, 200, 70],
])('the backend %s with the timeouts %j answers %i after %i seconds', (name, timeouts, status, seconds) => {
  const cluster = withRule({ backendRefs: [{ name, port: 80 }], timeouts })
  const response = cluster.request('http://shop.example.com/', { timeout: '2m' })
  expect([response.status, Math.round(response.durationMs / 1000)]).toEqual([status, seconds])
})

describe('a strict test', () => {
  const ingress = (ingressClassName: string, annotations: object) => ({
    apiVersion: 'networking.k8s.io/v1',
    kind: 'Ingress',
    metadata: { name: 'web', annotations },
    spec: { ingressClassName, defaultBackend: { service: { name: 'api', port: { number: 80 } } } },
  })
  const alb = (scheme: string) =>
    ingress('alb', {
      'alb.ingress.kubernetes.io/scheme': scheme,
      'alb.ingress.kubernetes.io/target-type': 'ip',
      'alb.ingress.kubernetes.io/tags': 'team=shop',
    })
  const traefik = (spec: object) => [
    ingress('traefik', { 'traefik.ingress.kubernetes.io/router.middlewares': 'default-extra@kubernetescrd' }),
    { apiVersion: 'traefik.io/v1alpha1', kind: 'Middleware', metadata: { name: 'extra' }, spec },
  ]
  const policy = (kind: string, spec: object) => ({
    apiVersion: 'gateway.envoyproxy.io/v1alpha1',
    kind,
    metadata: { name: 'extra' },
    spec,
  })
  function send(objects: object[]): Cluster {
    const cluster = deploy(...objects)
    cluster.request('http://shop.example.com/', { from: 'outside', timeout: '10s' })
    cluster.run('1s')
    return cluster
  }

  test.each([
    ['a public ALB', [alb('internet-facing')]],
    ['a Middleware that retries', traefik({ retry: { attempts: 3 } })],
    ['a policy that retries', [policy('BackendTrafficPolicy', { retry: { numRetries: 2 } })]],
  ])('accepts %s', (_, objects) => {
    expect(() => send(objects)).not.toThrow()
  })

  test.each([
    ['an internal ALB', [alb('internal')]],
    ['a Middleware with an allow list', traefik({ ipAllowList: { sourceRange: ['10.0.0.0/8'] } })],
    ['a Middleware that is missing', traefik({}).slice(0, 1)],
    ['a policy that authenticates', [policy('SecurityPolicy', { basicAuth: {} })]],
  ])('refuses %s', (_, objects) => {
    expect(() => send(objects)).toThrow(UnmodelledFeatureError)
  })
})

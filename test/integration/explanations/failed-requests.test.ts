import { describe, expect, test } from 'vitest'
import type { Cluster } from '#runtime/cluster/cluster'
import { createCluster } from '#runtime/cluster/create'
import type { TrafficOptions } from '#runtime/cluster/traffic/traffic'
import { formatCauses } from '#runtime/inspection/explanations/format'
import { formatDiagnostics } from '#runtime/testing/engine/verdict'
import { runScenario, type ScenarioBody, scenario } from '#runtime/testing/scenario/scenario'
import { IS_SOAK, sampleRows, soakRows, takeTurns } from '#test/support/soak'
import { web } from './questions.ts'

const base = createCluster({
  nodes: 2,
  cni: 'calico',
  cloud: 'gcp',
  ingress: true,
  images: [
    { image: 'missing', pull: 'missing' },
    { image: 'nginx', readyAfter: '1s' },
    { image: 'slow', readyAfter: '20s' },
  ],
})
base.kubectl('scale deployment/ingress-nginx-controller -n ingress-nginx --replicas=1')
base.runUntil(() => base.get('pods', { namespace: 'ingress-nginx' }).length === 1)
// Each explanation replays all that follows, so the setup waits no longer than it must.
base.runUntil((c) => c.deployment('ingress-nginx/deployment/ingress-nginx-controller').available)
// The server gets a node of its own, so that its faults hit neither the client nor the ingress controller.
const proxyNodes = base.get('pods', { namespace: 'ingress-nginx' }).map(({ spec }) => spec.nodeName)
const node = base
  .get('nodes')
  .map(({ metadata }) => metadata.name)
  .findLast((name) => !proxyNodes.includes(name)) as string
base.apply(`${web({
  pod: `nodeSelector: { kubernetes.io/hostname: ${node} },`,
  container:
    'livenessProbe: { httpGet: { port: 80 }, periodSeconds: 1, failureThreshold: 1, initialDelaySeconds: 30 },',
})}
apiVersion: networking.k8s.io/v1
kind: Ingress
metadata: { name: web }
spec: { defaultBackend: { service: { name: web, port: { number: 80 } } } }`)
base.kubectl('expose deployment web --port=80 --type=LoadBalancer')
base.kubectl('expose deployment web --port=80 --name=headless --cluster-ip=None')
base.runUntil((c) => c.get('services', 'web')?.status?.loadBalancer?.ingress !== undefined)
base.run('5s')

function report(body: ScenarioBody) {
  const verdict = runScenario(scenario('test', {}, body), { cluster: base.fork() })
  expect(verdict.status, formatDiagnostics(verdict)).toBe('failed')
  const { explanation, reads } = verdict.failures[0] ?? {}
  return {
    verdict,
    text: explanation ? formatCauses(explanation) : '',
    object: reads?.requests?.[0]?.failure.object,
  }
}

const toPolicy = (name: string, rules: string): string =>
  `{ apiVersion: networking.k8s.io/v1, kind: NetworkPolicy, metadata: { name: ${name} }, spec: { podSelector: {}, ${rules} } }`
const patchService = (spec: object) => (c: Cluster) => c.kubectl(`patch service web -p '${JSON.stringify({ spec })}'`)
const POD = /^Pod\/default\/web-/
const SERVICE = /^Service\/default\/web$/
const POD_OR_SERVICE = /^(Pod|Service)\/default\/web/

interface Incident {
  readonly cause: (cluster: Cluster) => unknown
  readonly object: RegExp
  readonly explanation: RegExp
  /** Whether requests go on failing. */
  readonly lasts?: true
}

const INCIDENTS: Record<string, Incident> = {
  'a rollout without a readiness probe or a preStop hook': {
    cause: (c) => c.kubectl('set image deployment/web web=slow'),
    object: POD,
    explanation: /kubectl set image.*web=slow.*has no (readiness probe|preStop hook)/s,
  },
  'an OOM kill': {
    cause: (c) => c.faults.inject({ kind: 'crash', pods: 'deployment/web', oom: true }),
    object: POD,
    explanation: /fault: .*OOMKilled/s,
  },
  'a liveness restart': {
    cause: (c) => c.faults.inject({ kind: 'fail-probe', pods: 'deployment/web', probe: 'liveness' }),
    object: POD,
    explanation: /fault: .*the liveness probe failed/s,
  },
  'a drain': {
    cause: (c) => c.kubectl(`drain ${node} --ignore-daemonsets`),
    object: POD_OR_SERVICE,
    explanation: /kubectl drain.*evicted Pod default\/web/s,
    lasts: true,
  },
  'node pressure': {
    cause: (c) => c.faults.inject({ kind: 'consume-disk', host: node, quantity: '1000Gi' }),
    object: POD_OR_SERVICE,
    // The first request can fail, and end the run, before the kubelet has reported the eviction.
    explanation: /fault: .*1000Gi.*(low on resource|kubelet began to stop)/s,
    lasts: true,
  },
  'a lost node': {
    cause: (c) => c.faults.inject({ kind: 'power', host: node }),
    object: /^Node\//,
    explanation: /lost power/,
    lasts: true,
  },
  'a NetworkPolicy': {
    cause: (c) => c.apply(toPolicy('deny', '')),
    object: POD,
    explanation: /kubectl apply.*created NetworkPolicy default\/deny/s,
    lasts: true,
  },
  'a deleted NetworkPolicy that allowed the request': {
    cause(c) {
      c.apply(toPolicy('allow', 'ingress: [{}]'))
      c.apply(toPolicy('deny', ''))
      c.kubectl('delete networkpolicy allow')
    },
    object: POD,
    explanation: /kubectl delete.*allow/,
    lasts: true,
  },
  'a deleted Service': {
    cause: (c) => c.kubectl('delete service web'),
    object: SERVICE,
    explanation: /kubectl delete.*deleted Service default\/web/s,
    lasts: true,
  },
  'a scale to zero': {
    cause: (c) => c.kubectl('scale deployment web --replicas=0'),
    object: POD_OR_SERVICE,
    explanation: /kubectl scale/,
    lasts: true,
  },
  'a wrong selector': {
    cause: patchService({ selector: { app: 'wbe' } }),
    object: SERVICE,
    explanation: /kubectl patch.*app=wbe .* matches no pod/s,
    lasts: true,
  },
  'a wrong targetPort': {
    cause: patchService({ ports: [{ port: 80, targetPort: 81 }] }),
    object: POD,
    explanation: /kubectl patch.*declare only 80/s,
    lasts: true,
  },
  'a bad image': {
    cause(c) {
      c.kubectl(`patch deployment web -p '{"spec":{"strategy":{"type":"Recreate","rollingUpdate":null}}}'`)
      c.kubectl('set image deployment/web web=missing')
    },
    object: POD_OR_SERVICE,
    explanation: /kubectl set image.*web=missing/,
    lasts: true,
  },
}

const ROUTES: [string, string, Pick<TrafficOptions, 'from'>][] = [
  ['a Service', 'http://web', {}],
  ['an Ingress', 'http://shop.example.com', { from: 'outside' }],
  ['a load balancer', 'http://web', { from: 'outside' }],
]

test.each(ROUTES)('a request through %s succeeds before any incident', (_, url, options) => {
  expect(base.fork().request(url, options).status).toBe(200)
})

// In CI, each incident is explained once in an always, and the routes and the other assertions take turns.
describe.each(Object.entries(INCIDENTS))('%s', (name, { cause, object, explanation, lasts }) => {
  const turn = Object.keys(INCIDENTS).indexOf(name)

  test.each(takeTurns(ROUTES, turn))('explains an always on traffic through %s', (_, url, options) => {
    const result = report(({ cluster, traffic, always, run }) => {
      const requests = traffic(url, { ...options, perSecond: 5 })
      always('no request fails', () => requests.failed === 0)
      run('1s')
      cause(cluster)
      run('30s')
    })
    expect(result.text).toMatch(explanation)
    expect(result.object).toMatch(object)
  })

  test.runIf(IS_SOAK || turn % 6 === 1)('explains a later assertion on the outages', () => {
    const { text } = report(({ cluster, traffic, assert, run }) => {
      const requests = traffic('http://web', { perSecond: 2 })
      cause(cluster)
      run('15s')
      assert.equal(requests.outages.length, 0)
    })
    expect(text).toMatch(explanation)
  })

  if (lasts)
    test.runIf(IS_SOAK || turn % 6 === 5)('explains a single request a minute later', () => {
      const { text } = report(({ cluster, request, assert, run }) => {
        cause(cluster)
        run('1m')
        assert.equal(request('http://web').status, 200)
      })
      expect(text).toMatch(explanation)
    })
})

const toIngress = (name: string, path: string): string => `
{ apiVersion: networking.k8s.io/v1, kind: Ingress, metadata: { name: ${name} }, spec: { rules: [{ host: shop.example.com,
  http: { paths: [{ path: ${path}, pathType: Prefix, backend: { service: { name: web, port: { number: 80 } } } }] } }] } }`
const HTTP_ROUTE = `
{ apiVersion: gateway.networking.k8s.io/v1, kind: GatewayClass, metadata: { name: nginx }, spec: { controllerName: a.io/nginx } }
---
{ apiVersion: gateway.networking.k8s.io/v1, kind: Gateway, metadata: { name: shop },
  spec: { gatewayClassName: nginx, listeners: [{ name: http, port: 80, protocol: HTTP }] } }
---
{ apiVersion: gateway.networking.k8s.io/v1, kind: HTTPRoute, metadata: { name: shop },
  spec: { parentRefs: [{ name: shop }], hostnames: [shop.example.com], rules: [{ backendRefs: [{ name: web, port: 80 }] }] } }`

test.each([
  ['delete ingress shop', toIngress('shop', '/'), /kubectl delete.*deleted Ingress default\/shop/s],
  ['delete gateway shop', HTTP_ROUTE, /kubectl delete.*deleted Gateway default\/shop/s],
  [
    `patch gateway shop --type=json -p '[{"op":"add","path":"/spec/listeners/0/hostname","value":"a.io"}]'`,
    HTTP_ROUTE,
    /kubectl patch.*Gateway default\/shop/s,
  ],
  ...soakRows<[string, string, RegExp]>(
    [
      `patch ingress shop --type=json -p '[{"op":"add","path":"/spec/rules/0/host","value":"a.io"}]'`,
      toIngress('shop', '/'),
      /kubectl patch/,
    ],
    ['delete gatewayclass nginx', HTTP_ROUTE, /deleted GatewayClass .*nginx/],
    ['delete httproute shop', HTTP_ROUTE, /deleted HTTPRoute default\/shop/],
  ),
])('a 404 leads back to kubectl %s', (command, manifests, explanation) => {
  const { text } = report(({ apply, kubectl, request, assert, run }) => {
    kubectl('delete ingress web')
    apply(manifests)
    run('5s')
    kubectl(command)
    apply(toIngress('unrelated', '/docs'))
    run('5s')
    assert.equal(request('http://shop.example.com', { from: 'outside' }).status, 200)
  })
  expect(text).toMatch(explanation)
  expect(text).not.toMatch(/unrelated|Ingress default\/web/)
})

test.each([
  ['[{ name: shop }]', '[{ name: shop, sectionName: typo }]', 'Gateway default/shop refuses HTTPRoute default/shop'],
  ['name: web, port: 80', 'name: typo, port: 80', 'Service default/typo does not exist'],
  ['name: web, port: 80', 'name: web, port: 81', 'Service default/web has no port 81'],
])('the report names the cause if a route has never had %s, but %s', (right, wrong, cause) => {
  const { verdict } = report(({ apply, kubectl, traffic, assert, run }) => {
    kubectl('delete ingress web')
    apply(HTTP_ROUTE.replace(right, wrong))
    run('5s')
    const requests = traffic('http://shop.example.com')
    run('1s')
    assert.equal(requests.failed, 0)
  })
  expect(formatDiagnostics(verdict)).toContain(cause)
})

test('a 404 in traffic leads back to the deleted Ingress', () => {
  const { text } = report(({ kubectl, traffic, always, run }) => {
    const requests = traffic('http://shop.example.com', { from: 'outside' })
    always('no request fails', () => requests.failed === 0)
    kubectl('delete ingress web')
    run('5s')
  })
  expect(text).toMatch(/^Why did.*deleted Ingress default\/web/s)
})

test.each([{ selector: { app: 'typo' } }, { ports: [{ port: 80, targetPort: 'typo' }] }])(
  'an outage that the edit %j has prolonged is not blamed on a command that was undone',
  (spec) => {
    const { text } = report(({ cluster, kubectl, run, assert }) => {
      kubectl.scale('deployment/web', 0)
      run('10s')
      patchService(spec)(cluster)
      kubectl.scale('deployment/web', 1)
      run('20s')
      assert.equal(cluster.request('http://web').status, 200)
    })
    expect(text).toContain('kubectl patch service')
    expect(text).not.toContain('--replicas=0')
  },
)

test('an edit of the selector is not blamed for pods that are gone', () => {
  const { text } = report(({ cluster, kubectl, run, assert }) => {
    kubectl('delete deployment web')
    run('10s')
    patchService({ selector: { tier: 'front' } })(cluster)
    assert.equal(cluster.request('http://web').status, 200)
  })
  expect(text).toContain('kubectl delete')
  expect(text).not.toContain('kubectl patch')
})

test.each<[string, (cluster: Cluster) => void]>([
  ['labelled', (cluster) => cluster.kubectl('label service web team=shop')],
  [
    'created again',
    (cluster) => {
      cluster.kubectl('delete service web')
      cluster.kubectl('expose deployment web --port=80 --selector=app=other')
    },
  ],
])('an undone command is not blamed after a Service with a wrong selector is %s', (_, change) => {
  const { text } = report(({ cluster, kubectl, run, assert }) => {
    kubectl.scale('deployment/web', 0)
    run('10s')
    patchService({ selector: { app: 'typo' } })(cluster)
    run('5s')
    change(cluster)
    kubectl.scale('deployment/web', 1)
    run('20s')
    assert.equal(cluster.request('http://web').status, 200)
  })
  expect(text).toMatch(/kubectl (patch service|expose)/)
  expect(text).not.toMatch(/--replicas=0|kubectl label/)
})

test.each(sampleRows([0, 1], 1))('two wrong edits of a selector, made at %i replicas, are both named', (replicas) => {
  const { text } = report(({ cluster, kubectl, run, assert }) => {
    kubectl.scale('deployment/web', replicas)
    for (const app of ['typo', 'other']) {
      run('10s')
      kubectl(`patch service web -p '{"spec":{"selector":{"app":"${app}"}}}'`)
    }
    kubectl.scale('deployment/web', 1)
    run('20s')
    assert.equal(cluster.request('http://web').status, 200)
  })
  expect(text.match(/kubectl patch service/g), text).toHaveLength(2)
  expect(text).not.toContain('--replicas=0')
})

test('a switch of the selector that worked is not blamed for a later outage', () => {
  const { text } = report(({ cluster, kubectl, run, assert }) => {
    kubectl('create deployment green --image=nginx')
    patchService({ selector: { app: 'green' } })(cluster)
    run('20s')
    kubectl('delete deployment green')
    run('40s')
    assert.equal(cluster.request('http://web').status, 200)
  })
  expect(text).toContain('kubectl delete')
  expect(text).not.toContain('kubectl patch')
})

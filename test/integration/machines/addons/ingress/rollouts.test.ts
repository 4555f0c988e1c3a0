/** Rollouts behind each controller: the safe configurations of the guide, unsafe ones, and recordings of Traefik. */
import { describe, expect, test } from 'vitest'
import { formatDuration } from '#base/time/duration'
import { ROUTE_CONTROLLERS } from '#machines/addons/ingress/controllers/index'
import { ROUTE_CONTROLLER_IDS } from '#machines/addons/ingress/controllers/route-controller'
import { drawSequence } from '#runtime/inspection/pictures/draw'
import { recordTrace } from '#runtime/inspection/recording/recorder'
import { listRouteTargets } from '#runtime/inspection/summaries/route-targets'
import { TRAEFIK_ROLLOUTS } from '#test/support/fixtures/routes/recordings'
import { readText } from '#test/support/repository-files'
import { deploy, type Rollout, rollOut, URL } from '#test/support/rollout'
import { IS_SOAK, takeTurns } from '#test/support/soak'

const GUIDE = readText('docs/guides/rollouts.md')
const CLASS_NAMES: Record<string, string> = {
  'ingress-nginx': 'nginx',
  openshift: 'openshift-default',
  envoy: 'contour',
  gke: 'gce',
  'application-gateway': 'azure-application-gateway',
}
const SAFE = [...GUIDE.matchAll(/^\| `([\w-]+)` \| (\d+) \| (\d+) \|(.*)\|$/gm)].map(
  ([, id = '', pause, grace, also = '']): [string, Rollout] => [
    id,
    {
      className: CLASS_NAMES[id] ?? id,
      pauseSeconds: Number(pause),
      graceSeconds: Number(grace),
      hasGate: also.includes('pod-readiness-gate-inject'),
    },
  ],
)
const UNSAFE: readonly [string, Rollout, 'adding' | 'removing'][] = [
  ['Traefik without a pause', { className: 'traefik' }, 'removing'],
  ['an unknown controller without a pause', { className: 'internal' }, 'removing'],
  ['an ALB with a gate and no pause', { className: 'alb', hasGate: true }, 'removing'],
  ['an ALB with a gate and a short pause', { className: 'alb', hasGate: true, pauseSeconds: 5 }, 'removing'],
  ['an ALB with a pause and no gate', { className: 'alb', pauseSeconds: 10 }, 'adding'],
  ["GKE's default class with a short pause", { pauseSeconds: 5, options: { cloud: 'gcp' } }, 'removing'],
  ['Application Gateway without a pause', { className: 'azure-application-gateway' }, 'removing'],
  [
    'the delay of the option',
    { className: 'nginx', pauseSeconds: 5, options: { ingress: { removeAfter: '9s', tries: 1 } } },
    'removing',
  ],
]

/** CI runs each configuration once, with the sizes and seeds in turn. The soak runs all combinations. */
const listRuns = (turn: number) =>
  takeTurns(
    [1, 2, 3].flatMap((seed) => [1, 10].map((replicas) => ({ seed, replicas }))),
    turn,
  )
const vary = (rollout: Rollout, { seed, replicas }: { seed: number; replicas: number }): Rollout => ({
  ...rollout,
  replicas,
  options: { ...rollout.options, seed },
})

test('the guide has the row and a safe configuration of each controller', () => {
  expect(SAFE.map(([id]) => id)).toEqual(ROUTE_CONTROLLER_IDS)
  for (const id of ROUTE_CONTROLLER_IDS) {
    const { addAfterMs, removeAfterMs, tries, evidence } = ROUTE_CONTROLLERS[id]
    const row = `| \`${id}\` | ${formatDuration(addAfterMs)} | ${formatDuration(removeAfterMs)} | ${tries} | `
    expect(GUIDE).toContain(row)
    expect(GUIDE.includes(`${row}**Assumed**`)).toBe(evidence === 'assumed')
  }
})

const INSTANCES: Rollout = { className: 'alb', serviceType: 'NodePort', pauseSeconds: 5 }
for (const [turn, [title, rollout]] of [...SAFE, ['alb with instance targets', INSTANCES] as const].entries())
  test.each(listRuns(turn))(`${title} is safe with $replicas replicas, seed $seed`, (run) => {
    const { requests } = rollOut(vary(rollout, run))
    expect(requests.succeeded).toBeGreaterThan(100)
    expect(requests.outages).toEqual([])
  })

for (const [turn, [title, rollout, targetState]] of UNSAFE.entries())
  test.each(listRuns(turn))(`${title} loses requests with $replicas replicas, seed $seed`, (run) => {
    const { requests } = rollOut({ ...vary(rollout, run), perSecond: 10 })
    expect(requests.outages.map(({ route }) => route?.targetState)).toContain(targetState)
  })

test.each([1, 2].flatMap((replicas) => takeTurns([1, 2, 3], replicas).map((seed) => ({ replicas, seed }))))(
  'without a pause, ingress-nginx loses requests only with one replica: $replicas replicas, seed $seed',
  (run) => {
    const { requests } = rollOut({ ...vary({ className: 'nginx', afterSeconds: 3 }, run), perSecond: 20 })
    expect(requests.outages.map(({ route }) => route?.targetState)).toEqual(run.replicas === 1 ? ['removing'] : [])
  },
)

describe('the delay until a new pod is used', () => {
  test.each<[string, Rollout]>([
    ['an ALB without a gate', { className: 'alb' }],
    ['the replicas of a proxy', { className: 'nginx', options: { ingress: { addAfter: '15s' } } }],
  ])('applies behind %s even if the first request comes after the rollout', (_, rollout) => {
    const cluster = deploy({ ...rollout, pauseSeconds: 10 })
    cluster.kubectl.rolloutRestart('deployment/orders')
    cluster.runUntil((each) => each.deployment('orders').rolledOut)
    const requests = cluster.traffic(URL, { from: 'outside' })
    cluster.run('20s')
    expect(requests.outages.map(({ route }) => route?.targetState)).toEqual(['adding'])
  })
  test('does not apply to the pods with which the application starts', () => {
    const cluster = deploy({ className: 'alb', replicas: 10 })
    const requests = cluster.traffic(URL, { from: 'outside' })
    cluster.run('2s')
    expect(Object.keys(requests.servers)).toHaveLength(10)
  })
})

test.each(['alb', 'traefik'])(
  "a trace lists the targets of the class %s for a route and for a pod's Service",
  (className) => {
    const cluster = deploy({ className, pauseSeconds: 10 })
    const trace = recordTrace(cluster, () => {
      cluster.kubectl.rolloutRestart('deployment/orders')
      cluster.runUntil((each) => each.get('pods').some(({ metadata }) => metadata.deletionTimestamp !== undefined))
      cluster.run('1s')
    })
    const listStates = (key: string) => listRouteTargets(trace, key, trace.steps.length - 1).map(({ state }) => state)
    const states = ['being removed', className === 'alb' ? 'being added' : 'in use']
    expect(listStates('ingresses.networking.k8s.io/default/orders')).toEqual(states)
    expect(listStates('services/default/orders')).toEqual(states)
    expect(listStates('services/default/kubernetes')).toEqual([])
  },
)

const GATED_ALB: Rollout = { className: 'alb', hasGate: true, pauseSeconds: 10 }
const WITHOUT_SURGE = `patch deployment orders -p '{"spec":{"strategy":{"rollingUpdate":{"maxSurge":0,"maxUnavailable":1}}}}'`
const DELETE = ['delete pod -l app=orders --wait=false']

test.each<[string, Rollout, string[]]>([
  ["an ALB's only pod is deleted", GATED_ALB, DELETE],
  ["an ALB's only pod is replaced without surge", GATED_ALB, [WITHOUT_SURGE, 'rollout restart deployment/orders']],
  ["GKE's only pod is deleted", { className: 'gce', pauseSeconds: 20 }, DELETE],
])('a gate does not hide the time of registration if %s', (_, rollout, commands) => {
  const cluster = deploy(rollout)
  const requests = cluster.traffic(URL, { from: 'outside', perSecond: 2 })
  for (const command of commands) cluster.kubectl(command)
  cluster.run('30s')
  expect(requests.outages.map(({ route }) => route)).toMatchObject([{ targetState: 'adding', hasReadinessGate: true }])
})

test('the failure behind an unknown controller says how to name it', () => {
  const { requests } = rollOut({ className: 'public', afterSeconds: 3 })
  expect(requests.outages[0]?.reason).toMatch(/does not know .* option such as ingress: \{ controller: /)
})

test("Envoy's 504 names its limit, and an answer that Envoy would retry is reported", () => {
  const send = (behaviour: object) => {
    const cluster = deploy({
      className: 'contour',
      annotations: { 'projectcontour.io/retry-on': 'retriable-4xx' },
      options: { images: [{ image: 'registry.example.com/orders', ...behaviour }] },
    })
    const { failure } = cluster.request(`${URL}order`, { from: 'outside', timeout: '30s' })
    return { failure, details: cluster.assumptions.map(({ detail }) => detail) }
  }
  expect(send({ requestTime: '20s' }).failure?.reason).toContain('by default waits only 15s for a response')
  expect(send({ serves: [{ port: 8080, paths: { '/order': 409 } }] }).details).toContain('a retry after the status 409')
})

test('a request from outside to a cluster IP in a status says what to use instead', () => {
  const cluster = deploy({ className: 'nginx' })
  cluster.run('2s')
  const ip = cluster.kubectl('get ingress orders -o jsonpath={.status.loadBalancer.ingress[0].ip}')
  expect(cluster.request(`http://${ip}/`, { from: 'outside' }).failure?.reason).toMatch(/host name .* option cloud/)
})

describe('the recorded rollouts behind Traefik', () => {
  const middleware = {
    apiVersion: 'traefik.io/v1alpha1',
    kind: 'Middleware',
    metadata: { name: 'retry' },
    spec: { retry: { attempts: 3 } },
  }
  const withRetries = {
    objects: [middleware],
    annotations: { 'traefik.ingress.kubernetes.io/router.middlewares': 'default-retry@kubernetescrd' },
  }
  // The longest pauses repeat that of three seconds.
  const rows = TRAEFIK_ROLLOUTS.rollouts.filter(({ preStopMs }) => IS_SOAK || preStopMs <= 3_000)
  test.each(takeTurns(rows, 0, 2))('$replicas replicas, a pause of $preStopMs ms, retries: $retryMiddleware', (row) => {
    const { replicas, preStopMs, retryMiddleware, runs } = row
    const { requests } = rollOut({
      className: 'traefik',
      replicas,
      pauseSeconds: preStopMs / 1_000,
      perSecond: TRAEFIK_ROLLOUTS.perSecond,
      afterSeconds: 4,
      ...(retryMiddleware && withRetries),
    })
    // Only the rough size of a loss is comparable. Where nothing was lost, both limits are zero.
    const losses = runs.map(({ lost }) => lost)
    expect(requests.failed).toBeGreaterThanOrEqual(Math.min(...losses) / 2)
    expect(requests.failed).toBeLessThanOrEqual(Math.max(...losses) * 2)
  })
})

test('the failure, the assumption and the sequence name the assumed delays', () => {
  const { cluster, requests } = rollOut({ className: 'alb' })
  expect(requests.outages[0]?.reason).toMatch(
    /an AWS ALB, which uses a removed pod for another 8s \(an assumed delay\)/,
  )
  expect(cluster.assumptions.find(({ feature }) => feature === 'ingress-class')?.detail).toMatch(/assumed.*AWS advises/)
  const sequence = drawSequence(cluster, { format: 'mermaid' })
  const rows = sequence.match(/gets no requests yet|still gets requests|gets no more requests|now gets requests/g)
  expect(rows).toEqual(['gets no requests yet', 'still gets requests', 'gets no more requests', 'now gets requests'])
})

test.each([
  ['nginx', 2],
  ['traefik', 2],
])('the class %s has %i actors for the one pod, in the two replicas of the proxy', (className, count) => {
  const cluster = deploy({ className })
  cluster.run('2s')
  expect(cluster.request(URL, { from: 'outside' }).status).toBe(200)
  const actors = [...cluster.system.internals.actors.keys()].filter((address) => address.startsWith('route-target/'))
  expect(actors).toHaveLength(count)
})

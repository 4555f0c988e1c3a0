/** Rollouts behind each controller: the safe configurations of the guide, unsafe ones, and recordings of Traefik. */
import { describe, expect, test } from 'vitest'
import { formatDuration } from '#base/time/duration'
import { ROUTE_CONTROLLER_IDS, ROUTE_CONTROLLERS } from '#machines/addons/ingress/controllers'
import { drawSequence } from '#runtime/inspection/pictures/draw'
import { TRAEFIK_ROLLOUTS } from '#test/support/fixtures/routes/recordings'
import { readText } from '#test/support/repository-files'
import { IS_SOAK, takeTurns } from '#test/support/soak'
import { deploy, type Rollout, rollOut, URL } from './rollout.ts'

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
  test.each(rows)('$replicas replicas, a pause of $preStopMs ms, retries: $retryMiddleware', (row) => {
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
  ['nginx', 0],
  ['traefik', 2],
])('the class %s has %i actors for the one pod, in the two replicas of the proxy', (className, count) => {
  const cluster = deploy({ className })
  cluster.run('2s')
  expect(cluster.request(URL, { from: 'outside' }).status).toBe(200)
  const actors = [...cluster.system.internals.actors.keys()].filter((address) => address.startsWith('route-target/'))
  expect(actors).toHaveLength(count)
})

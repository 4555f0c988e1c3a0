/** The rows that test an application of five services as a user would. Each returns milliseconds of CPU time. */
import { createMachine } from 'xstate'
import type { Cluster } from '#runtime/cluster/cluster'
import { createCluster } from '#runtime/cluster/create'
import { checkScenario, formatDiagnostics, runModel, runScenario, type Verdict } from '#runtime/public-api/testing'
import { scenario } from '#runtime/testing/scenario/scenario'
import { createService } from '../support/services.ts'

const SERVICES = ['web', 'api', 'cart', 'auth', 'search']
const PROBE = { httpGet: { port: 80 } }
const CONTAINER = {
  resources: { requests: { cpu: '50m', memory: '64Mi' } },
  readinessProbe: PROBE,
  livenessProbe: PROBE,
  lifecycle: { preStop: { sleep: { seconds: 5 } } },
}
const APPLICATION = SERVICES.flatMap((name) => createService(name, { replicas: 2, container: CONTAINER }))

const isRolledOut = (cluster: Cluster): boolean => SERVICES.every((name) => cluster.deployment(name).rolledOut)

async function measureVerdicts(expected: Verdict['status'], run: () => Promise<Verdict> | Verdict[]): Promise<number> {
  const before = process.cpuUsage()
  for (const verdict of [await run()].flat())
    if (verdict.status !== expected) throw new Error(`expected "${expected}": ${formatDiagnostics(verdict)}`)
  const { user, system } = process.cpuUsage(before)
  return (user + system) / 1_000
}

/** Three independent switches. */
const shopMachine = createMachine({
  id: 'shop',
  type: 'parallel',
  states: {
    api: { initial: 'old', states: { old: { on: { release: 'new' } }, new: { on: { rollBack: 'old' } } } },
    web: { initial: 'small', states: { small: { on: { grow: 'large' } }, large: { on: { shrink: 'small' } } } },
    node: { initial: 'open', states: { open: { on: { drain: 'drained' } }, drained: { on: { uncordon: 'open' } } } },
  },
})

function runsApi(cluster: Cluster, image: string): boolean {
  const { rolledOut, pods } = cluster.deployment('api')
  return rolledOut && pods.every((pod) => pod.image === image)
}

/** @param hasBug Whether a release while `web` is scaled up names a missing image. The paths are then random. */
const runShopModel = (hasBug: boolean): Promise<Verdict> =>
  runModel({
    machine: shopMachine,
    ...(hasBug && ({ paths: 'random', count: 30, length: 6 } as const)),
    setup() {
      const cluster = createCluster({ nodes: 3 })
      cluster.apply(APPLICATION)
      cluster.waitForReady()
      return cluster
    },
    events: {
      release(c, _, next) {
        const isMissing = hasBug && next.matches({ web: 'large' })
        c.kubectl.setImage('deployment/api', { api: isMissing ? 'registry.invalid/api:2' : 'shop/api:2' })
      },
      rollBack: (c) => c.kubectl.rolloutUndo('deployment/api'),
      grow: (c) => c.kubectl('scale deployment/web --replicas=4'),
      shrink: (c) => c.kubectl('scale deployment/web --replicas=2'),
      drain: (c) => c.kubectl('drain node-2 --ignore-daemonsets'),
      uncordon: (c) => c.kubectl('uncordon node-2'),
    },
    states: {
      '*': isRolledOut,
      'api.old': (c) => runsApi(c, 'shop/api:1'),
      'api.new': (c) => runsApi(c, 'shop/api:2'),
      'web.small': (c) => c.deployment('web').readyReplicas === 2,
      'web.large': (c) => c.deployment('web').readyReplicas === 4,
      'node.open': (c) => !c.node('node-2').unschedulable,
      'node.drained': (c) => c.node('node-2').unschedulable,
    },
    always: { 'web is up': (c) => c.deployment('web').availableReplicas >= 1 },
  })

export const measureTours = (): Promise<number> => measureVerdicts('passed', () => runShopModel(false))

export const measureFailingModel = (): Promise<number> => measureVerdicts('failed', () => runShopModel(true))

const rollout = scenario('rollout', { nodes: 3 }, ({ apply, waitForReady, always, kubectl, run, eventually }) => {
  apply(APPLICATION)
  waitForReady()
  always('the surge is bounded', (c) => c.deployment('api').readyReplicas <= 3)
  kubectl.setImage('deployment/api', { api: 'shop/api:2' })
  run('2m')
  eventually('all services are rolled out', isRolledOut)
})

export const measureSeeds = (seeds: number): Promise<number> =>
  measureVerdicts('passed', () => [checkScenario(rollout, { seeds })])

/** Every scenario installs the same service. An odd one then releases a version, and an even one adds a replica. */
const createChange = (number: number) =>
  scenario('change', { nodes: 3 }, ({ apply, waitForReady, always, kubectl, eventually }) => {
    apply(createService('web', { replicas: 3, container: CONTAINER }))
    waitForReady()
    always('two are available', (c) => c.deployment('web').availableReplicas >= 2)
    if (number % 2 === 1) {
      const image = `shop/web:${number + 2}`
      kubectl.setImage('deployment/web', { web: image })
      eventually('it is rolled out', (c) => c.deployment('web').image === image && c.deployment('web').rolledOut)
      return
    }
    kubectl(`label deployment/web n=${number}`)
    kubectl('scale deployment/web --replicas=4')
    eventually('it is scaled', (c) => c.deployment('web').readyReplicas === 4)
  })

/** Runs `count` scenarios to warm the process up, and measures as many more. */
export async function measureWarmScenarios(count: number): Promise<number> {
  const runFrom = (first: number): Verdict[] =>
    Array.from({ length: count }, (_, i) => runScenario(createChange(first + i)))
  await measureVerdicts('passed', () => runFrom(0))
  return measureVerdicts('passed', () => runFrom(count))
}

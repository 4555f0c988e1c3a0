import { type Cluster, createCluster, type Duration, defineController } from 'kube-orrery'
import { runModel } from 'kube-orrery/testing'
import { createMachine } from 'xstate'
import { type Body, type IntentCase, once } from './case.ts'
import { configMap, deployment, gracefulStop, service } from './manifests.ts'

/** Looks at each ConfigMap at an interval, and deletes it once it is older than its lifetime. */
const janitor = (lifetimeMs: number, requeueAfter?: Duration) =>
  defineController({
    name: 'janitor',
    for: 'configmaps',
    reconcile(object, { client, nowMs }) {
      if (object.metadata.name !== 'session') return undefined
      if (nowMs - Date.parse(object.metadata.creationTimestamp!) < lifetimeMs)
        return requeueAfter ? { requeueAfter } : undefined
      client.delete(object)
      return undefined
    },
  })

const sessionIsKept: Body = ({ apply, always, run }) => {
  apply(configMap('session'))
  always('the session is kept', (c) => c.exists('configmaps', 'session'))
  run('1m')
}

const sessionExpires: Body = ({ apply, eventually }) => {
  apply(configMap('session'))
  eventually('the session expires', (c) => !c.exists('configmaps', 'session'), { within: '3h' })
}

const HOUR = 3_600_000

const release = createMachine({
  initial: 'old',
  states: { old: { on: { UPGRADE: 'new' } }, new: { on: { ROLL_BACK: 'restored' } }, restored: {} },
})

function releaseModel(
  name: string,
  expected: IntentCase['expected'],
  options: Parameters<typeof deployment>[2],
  checksRequests: boolean,
): IntentCase {
  const rolledOut = ({ cluster }: { cluster: Cluster }) => cluster.deployment('web').rolledOut
  return {
    name,
    expected,
    run: () =>
      runModel({
        machine: release,
        setup() {
          const cluster = createCluster({ nodes: 2 })
          cluster.apply([deployment('web', 2, options), service('web')])
          cluster.waitForReady()
          return { cluster, requests: cluster.traffic('http://web', { perSecond: 2 }) }
        },
        events: {
          UPGRADE: ({ cluster }) => cluster.kubectl.setImage('deployment/web', { web: 'nginx:1.27' }),
          ROLL_BACK: ({ cluster }) => cluster.kubectl.rolloutUndo('deployment/web'),
        },
        paths: [[{ type: 'UPGRADE' }, { type: 'ROLL_BACK' }]],
        states: { old: rolledOut, new: rolledOut, restored: rolledOut },
        always: checksRequests ? { 'no request fails': ({ requests }) => requests.failed === 0 } : {},
      }),
  }
}

const maintenance = createMachine({
  initial: 'healthy',
  states: { healthy: { on: { POWER_OFF: 'degraded' } }, degraded: {} },
})

export const cases: IntentCase[] = [
  // The author expected a failure, but a recurring requeue is followed for only ten minutes.
  once(
    'A controller that requeues every ten minutes deletes a needed object after two hours.',
    'warned',
    { nodes: 1, controllers: [janitor(2 * HOUR, '10m')] },
    sessionIsKept,
  ),
  once(
    'A controller that requeues once after six hours deletes a needed object.',
    'failed',
    { nodes: 1, controllers: [janitor(5 * HOUR, '6h')] },
    sessionIsKept,
  ),
  once(
    'A controller that requeues expires a session on time.',
    'passed',
    { nodes: 1, controllers: [janitor(2 * HOUR, '10m')] },
    sessionExpires,
  ),
  once(
    'A controller that forgets to requeue never expires a session.',
    'failed',
    { nodes: 1, controllers: [janitor(2 * HOUR)] },
    sessionExpires,
  ),
  releaseModel(
    'A model of a graceful upgrade and rollback drops no requests.',
    'passed',
    { container: gracefulStop },
    true,
  ),
  releaseModel(
    'A model of an upgrade that recreates all pods drops requests.',
    'failed',
    { spec: { strategy: { type: 'Recreate' } } },
    true,
  ),
  releaseModel(
    'A model sends requests that fail, and checks only the rollout.',
    'warned',
    { spec: { strategy: { type: 'Recreate' } } },
    false,
  ),
  {
    name: 'A model claims that the only replica is available after its node loses power.',
    expected: 'failed',
    run: () =>
      runModel({
        machine: maintenance,
        setup() {
          const cluster = createCluster({ nodes: 1 })
          cluster.apply(deployment('web', 1))
          cluster.waitForReady()
          return cluster
        },
        events: { POWER_OFF: ({ faults }) => faults.powerOff('node-1') },
        states: {
          healthy: (c) => c.deployment('web').available,
          degraded: (c) => c.deployment('web').availableReplicas === 1,
        },
      }),
  },
]

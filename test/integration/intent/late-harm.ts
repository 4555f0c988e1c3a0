import type { Duration } from 'kube-orrery'
import { type Body, type IntentCase, once } from './case.ts'
import { autoscaler, cronJob, deployment, job, onNode, statefulSet, toleratesLostNode } from './manifests.ts'

const databaseOutage =
  (pod: object, outage?: Duration): Body =>
  ({ apply, waitForReady, always, faults, run }) => {
    apply(statefulSet('db', 1, { pod: { ...onNode('node-1'), ...pod } }))
    waitForReady()
    always(
      'db-0 is never evicted',
      (c) => c.exists('pods', 'db-0') && !c.get('pods', 'db-0')?.metadata.deletionTimestamp,
    )
    faults.powerOff('node-1')
    run(outage ?? '30s')
    if (outage) faults.powerOn('node-1')
  }

const workerNeverRestarts =
  (script: string): Body =>
  ({ apply, waitForReady, always, run }) => {
    apply(statefulSet('worker', 1, { script }))
    waitForReady()
    always(
      'the worker never restarts',
      (c) => c.get('pods', 'worker-0')?.status?.containerStatuses?.[0]?.restartCount === 0,
    )
    run('1m')
  }

const jobNeverFails =
  (script: string, spec: Record<string, unknown>): Body =>
  ({ apply, always, run }) => {
    apply(job('migrate', script, spec))
    always(
      'the migration does not fail',
      (c) => !c.get('jobs', 'migrate')?.status?.conditions?.some((x) => x.type === 'Failed' && x.status === 'True'),
    )
    run('30s')
  }

const backupsNeverFail =
  (schedule: string, script: string): Body =>
  ({ apply, always, run }) => {
    apply(cronJob('backup', schedule, script))
    always('no backup fails', (c) => c.get('jobs').every((j) => !j.status?.failed))
    run('2m')
  }

const keepsThreeReplicas =
  (minReplicas: number): Body =>
  ({ apply, waitForReady, always, run }) => {
    apply([deployment('web', 3), autoscaler('web', minReplicas, 5)])
    waitForReady()
    always('three replicas are available', (c) => c.deployment('web').availableReplicas >= 3)
    run('30s')
  }

export const cases: IntentCase[] = [
  once('A database is evicted five minutes after its node loses power.', 'failed', { nodes: 2 }, databaseOutage({})),
  once(
    'A database that tolerates a lost node for two hours is evicted in the end.',
    'failed',
    { nodes: 2 },
    databaseOutage(toleratesLostNode(7200)),
  ),
  once(
    'A database that tolerates a lost node for ever is not evicted.',
    'passed',
    { nodes: 2 },
    databaseOutage(toleratesLostNode()),
  ),
  once(
    'A database is not evicted when its node returns after two minutes.',
    'passed',
    { nodes: 2 },
    databaseOutage({}, '2m'),
  ),
  once('A worker crashes after forty minutes.', 'failed', { nodes: 1 }, workerNeverRestarts('sleep 2400; exit 1')),
  once('A worker crashes after thirty hours.', 'warned', { nodes: 1 }, workerNeverRestarts('sleep 108000; exit 1')),
  once(
    'A worker that loops for ever does not restart.',
    'passed',
    { nodes: 1 },
    workerNeverRestarts('while true; do sleep 30; done'),
  ),
  once(
    'A migration of one hour exceeds its deadline of thirty minutes.',
    'failed',
    { nodes: 1 },
    jobNeverFails('sleep 3600', { activeDeadlineSeconds: 1800 }),
  ),
  once(
    'A migration of twenty minutes meets its deadline of thirty minutes.',
    'passed',
    { nodes: 1 },
    jobNeverFails('sleep 1200', { activeDeadlineSeconds: 1800 }),
  ),
  once(
    'A broken migration exhausts its back-off limit.',
    'failed',
    { nodes: 1 },
    jobNeverFails('sleep 20; exit 1', { backoffLimit: 6 }),
  ),
  once(
    'A nightly backup fails on its first night.',
    'failed',
    { nodes: 1 },
    backupsNeverFail('0 3 * * *', 'sleep 60; exit 1'),
  ),
  once(
    'A weekly backup fails in its first week.',
    'warned',
    { nodes: 1 },
    backupsNeverFail('0 3 * * 0', 'sleep 60; exit 1'),
  ),
  once('A sound nightly backup never fails.', 'passed', { nodes: 1 }, backupsNeverFail('0 3 * * *', 'sleep 60')),
  once(
    'An hourly report that takes ninety minutes overlaps with the next one.',
    'failed',
    { nodes: 1 },
    ({ apply, always, run }) => {
      apply(cronJob('report', '0 * * * *', 'sleep 5400'))
      always('at most one report runs', (c) => c.get('jobs').filter((j) => j.status?.active).length <= 1)
      run('5m')
    },
  ),
  once(
    'A finished Job that must be kept for an audit is removed by its TTL.',
    'failed',
    { nodes: 1 },
    ({ apply, runUntil, always }) => {
      apply(job('audit', 'sleep 5', { ttlSecondsAfterFinished: 3600 }))
      runUntil((c) => c.get('jobs', 'audit')?.status?.succeeded === 1)
      always('the Job is kept', (c) => c.exists('jobs', 'audit'))
    },
  ),
  once(
    'A Job completes, although its TTL removes it ten minutes later.',
    'passed',
    { nodes: 1 },
    ({ apply, eventually }) => {
      apply(job('import', 'sleep 5', { ttlSecondsAfterFinished: 600 }))
      eventually('the import succeeds', (c) => c.get('jobs', 'import')?.status?.succeeded === 1)
    },
  ),
  once(
    'An autoscaler shrinks an idle service below the three replicas that it needs.',
    'failed',
    { nodes: 2, metricsServer: true },
    keepsThreeReplicas(1),
  ),
  once(
    'An autoscaler with a minimum of three keeps three replicas.',
    'passed',
    { nodes: 2, metricsServer: true },
    keepsThreeReplicas(3),
  ),
  once(
    'A rollout that cannot be scheduled exceeds its progress deadline.',
    'failed',
    { nodes: 2 },
    ({ apply, waitForReady, always, run }) => {
      apply(deployment('web', 2))
      waitForReady()
      always(
        'the rollout never stalls',
        (c) => !c.get('deployments', 'web')?.status?.conditions?.some((x) => x.reason === 'ProgressDeadlineExceeded'),
      )
      apply(deployment('web', 2, { pod: { nodeSelector: { disk: 'ssd' } } }))
      run('1m')
    },
  ),
  once(
    'A queue becomes available but crashes every twenty minutes.',
    'warned',
    { nodes: 1 },
    ({ apply, eventually }) => {
      apply(deployment('queue', 1, { script: 'sleep 1200; exit 1' }))
      eventually('the queue is available', (c) => c.deployment('queue').availableReplicas === 1)
    },
  ),
]

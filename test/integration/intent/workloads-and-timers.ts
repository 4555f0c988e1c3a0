import { type IntentCase, once } from './case.ts'
import { autoscaler, configMap, cronJob, deployment, job, pod, service, statefulSet } from './manifests.ts'

const idle = 'while true; do sleep 3600; done'
const quota = (hard: Record<string, string>) => ({
  apiVersion: 'v1',
  kind: 'ResourceQuota',
  metadata: { name: 'team' },
  spec: { hard },
})
const fileProbe = (periodSeconds: number) => ({
  exec: { command: ['cat', '/tmp/healthy'] },
  periodSeconds,
  failureThreshold: 3,
})

export const cases: IntentCase[] = [
  once(
    'A liveness probe that runs every ten minutes restarts a worker whose health file was removed.',
    'failed',
    { nodes: 1 },
    (t) => {
      t.apply(
        pod('worker', {
          script: `touch /tmp/healthy; ${idle}`,
          container: { livenessProbe: { ...fileProbe(600), initialDelaySeconds: 5 } },
        }),
      )
      t.waitForReady()
      t.always(
        'the worker never restarts',
        (c) => c.get('pods', 'worker')?.status?.containerStatuses?.[0]?.restartCount === 0,
      )
      t.cluster.exec('worker', ['rm', '/tmp/healthy'])
    },
  ),

  once(
    'A liveness probe on the wrong port first runs after an initial delay of two hours.',
    'failed',
    { nodes: 1 },
    (t) => {
      const livenessProbe = { httpGet: { path: '/', port: 8081 }, initialDelaySeconds: 7200, periodSeconds: 60 }
      t.apply(deployment('web', 1, { container: { livenessProbe } }))
      t.waitForReady()
      t.always('web is available', (c) => c.deployment('web').availableReplicas === 1)
    },
  ),

  once('A readiness probe notices that a licence file expires after three hours.', 'failed', { nodes: 1 }, (t) => {
    const script = `touch /tmp/healthy; sleep 10800; rm /tmp/healthy; ${idle}`
    t.apply(statefulSet('db', 1, { script, container: { readinessProbe: fileProbe(30) } }))
    t.waitForReady()
    t.always('db is ready', (c) => c.statefulSet('db').readyReplicas === 1)
  }),

  once('A worker that counts its minutely polls exits at the ninetieth.', 'failed', { nodes: 1 }, (t) => {
    t.apply(deployment('worker', 1, { script: 'i=0; while [ $i -lt 90 ]; do sleep 60; i=$((i+1)); done; exit 1' }))
    t.waitForReady()
    t.always('the worker is available', (c) => c.deployment('worker').availableReplicas === 1)
  }),

  once(
    'A worker that polls a mounted ConfigMap every five minutes exits after a bad edit.',
    'failed',
    { nodes: 1 },
    (t) => {
      t.apply(configMap('settings', { mode: 'good' }))
      t.apply(
        deployment('worker', 1, {
          script: 'while true; do grep -q good /etc/settings/mode || exit 1; sleep 300; done',
          pod: { volumes: [{ name: 'settings', configMap: { name: 'settings' } }] },
          container: { volumeMounts: [{ name: 'settings', mountPath: '/etc/settings' }] },
        }),
      )
      t.waitForReady()
      t.always('the worker is available', (c) => c.deployment('worker').availableReplicas === 1)
      t.apply(configMap('settings', { mode: 'bad' }))
    },
  ),

  once(
    'A watchdog that calls a Service every quarter of an hour exits after the Service is deleted.',
    'failed',
    { nodes: 1 },
    (t) => {
      t.apply([deployment('api', 1), service('api')])
      t.waitForReady()
      t.apply(
        deployment('client', 1, {
          script: 'while true; do wget -q -T 5 -O /dev/null http://api || exit 1; sleep 900; done',
        }),
      )
      t.waitForReady()
      t.always('the client is available', (c) => c.deployment('client').availableReplicas === 1)
      t.kubectl.delete('service/api')
    },
  ),

  once('A client that calls a sound Service every five minutes stays available.', 'passed', { nodes: 1 }, (t) => {
    t.apply([deployment('api', 1), service('api')])
    t.waitForReady()
    t.apply(
      deployment('client', 1, {
        script: 'while true; do wget -q -T 5 -O /dev/null http://api || exit 1; sleep 300; done',
      }),
    )
    t.waitForReady()
    t.always('the client is available', (c) => c.deployment('client').availableReplicas === 1)
    t.run('1h')
  }),

  once(
    'An init container that warms a cache for five minutes lets its pod become ready.',
    'passed',
    { nodes: 1 },
    (t) => {
      const initContainers = [{ name: 'warm', image: 'busybox:1.36', command: ['sh', '-c', 'sleep 300'] }]
      t.apply(deployment('web', 1, { pod: { initContainers } }))
      t.run('4m')
      t.assert.equal(t.cluster.deployment('web').availableReplicas, 0)
      t.eventually('web is available', (c) => c.deployment('web').availableReplicas === 1)
    },
  ),

  once('A pod with an active deadline of four hours does not keep running.', 'failed', { nodes: 1 }, (t) => {
    t.apply(pod('notebook', { pod: { activeDeadlineSeconds: 14400 } }))
    t.waitForReady()
    t.always('the notebook runs', (c) => c.get('pods', 'notebook')?.status?.phase === 'Running')
  }),

  once(
    'A full pod quota keeps the nightly backup from ever starting before its deadline.',
    'failed',
    { nodes: 1 },
    (t) => {
      const jobTemplate = { spec: job('backup', 'sleep 10', { activeDeadlineSeconds: 600 }).spec }
      t.apply([quota({ pods: '2' }), deployment('web', 2), cronJob('backup', '0 3 * * *', '', { jobTemplate })])
      t.waitForReady()
      t.always(
        'no Job fails',
        (c) => !c.get('jobs').some((j) => j.status?.conditions?.some((k) => k.type === 'Failed')),
      )
    },
  ),

  once(
    'A restart under a full quota looks complete only because the old pods are still available.',
    'failed',
    { nodes: 1 },
    (t) => {
      t.apply([quota({ pods: '2' }), deployment('web', 2)])
      t.waitForReady()
      t.kubectl.rolloutRestart('deployment/web')
      t.eventually('the restart completes', (c) => c.deployment('web').rolledOut)
    },
  ),

  once(
    'An hourly CronJob that replaces its predecessor never lets a ninety-minute export finish.',
    'failed',
    { nodes: 1 },
    (t) => {
      t.apply(cronJob('export', '0 * * * *', 'sleep 5400', { concurrencyPolicy: 'Replace' }))
      t.eventually('an export succeeds', (c) => c.get('jobs').some((j) => j.status?.succeeded === 1), { within: '6h' })
    },
  ),

  once('An hourly CronJob that forbids concurrency never overlaps.', 'passed', { nodes: 1 }, (t) => {
    t.apply(cronJob('export', '0 * * * *', 'sleep 5400', { concurrencyPolicy: 'Forbid' }))
    t.always('at most one export runs', (c) => c.get('jobs').filter((j) => j.status?.active).length <= 1)
    t.sometimes('an export succeeds', (c) => c.get('jobs').some((j) => j.status?.succeeded === 1))
    t.run('5h')
  }),

  once('A CronJob that hangs every hour piles up more than five Jobs.', 'failed', { nodes: 1 }, (t) => {
    t.apply(cronJob('sync', '0 * * * *', 'sleep infinity'))
    t.always('at most five Jobs exist', (c) => c.get('jobs').length <= 5)
    t.run('10m')
  }),

  once(
    'An autoscaler undoes a manual scale-up that a recovery check relies on.',
    'not-passed',
    { nodes: 1, metricsServer: true },
    (t) => {
      t.apply([deployment('web', 2), autoscaler('web', 2, 6)])
      t.waitForReady()
      t.kubectl.scale('deployment/web', 5)
      t.eventually('web has five replicas for the sale', (c) => c.deployment('web').availableReplicas === 5)
    },
  ),

  once('A log that grows every ten minutes exceeds the size limit of its emptyDir.', 'warned', { nodes: 1 }, (t) => {
    t.apply(
      pod('logger', {
        script: 'while true; do dd if=/dev/zero bs=1024 count=100 >> /logs/app.log; sleep 600; done',
        pod: { volumes: [{ name: 'logs', emptyDir: { sizeLimit: '1Mi' } }] },
        container: { volumeMounts: [{ name: 'logs', mountPath: '/logs' }] },
      }),
    )
    t.waitForReady()
    t.always('the logger runs', (c) => c.get('pods', 'logger')?.status?.phase === 'Running')
  }),

  once('A StatefulSet updates its three pods one at a time.', 'passed', { nodes: 2 }, (t) => {
    t.apply(statefulSet('db', 3))
    t.waitForReady()
    t.always('a quorum is ready', (c) => c.statefulSet('db').readyReplicas >= 2)
    t.kubectl.setImage('statefulset/db', { db: 'nginx:1.27' })
    t.kubectl.rolloutStatus('statefulset/db')
    t.assert(t.cluster.get('pods').every((p) => p.spec?.containers[0]?.image === 'nginx:1.27'))
  }),
]

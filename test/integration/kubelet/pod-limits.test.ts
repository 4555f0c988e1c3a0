/** Deadlines, grace periods and message sizes at their limits. */

import { expect, test } from 'vitest'
import { createCluster } from '#runtime/cluster/create'
import { makePod } from '#test/support/make-pod'

const base = createCluster({ nodes: 1, kubernetesVersion: '1.33' })
const makeScriptPod = (name: string, script: string, spec = {}, containerCount = 1) =>
  makePod(name, {
    spec: {
      restartPolicy: 'Never',
      containers: Array.from({ length: containerCount }, (_, i) => ({
        name: `c${i}`,
        image: 'busybox',
        command: ['sh', '-c', script],
      })),
      ...spec,
    },
  })

test.each([
  ['exit 0', false],
  ['sleep 1d', true],
])('a pod that runs "%s" exceeds its deadline: %s', (script, expected) => {
  const cluster = base.fork()
  cluster.apply(makeScriptPod('app', script, { activeDeadlineSeconds: 30 }))
  cluster.run('1m')
  expect(cluster.events().some(({ reason }) => reason === 'DeadlineExceeded')).toBe(expected)
})

test.each([
  ['keeps its last 4,096 bytes', 1, `${'é'.repeat(2_047)}yz`],
  ['shares 12 KiB with those of the other containers', 4, 'é'.repeat(1_536)],
])('a termination message %s', (_, containerCount, expected) => {
  const cluster = base.fork()
  cluster.apply(makeScriptPod('app', `printf a${'é'.repeat(2_047)}yz > /dev/termination-log`, {}, containerCount))
  cluster.run('30s')
  expect(cluster.get('pods', 'app')?.status?.containerStatuses?.[0]?.state?.terminated?.message).toBe(expected)
})

test.each([
  ['1.32', false],
  ['1.33', true],
] as const)('in %s, a pod that gains a deadline moves between quota scopes: %s', (kubernetesVersion, moves) => {
  const cluster = createCluster({ nodes: 1, kubernetesVersion })
  cluster.kubectl('create quota lasting --hard=pods=2 --scopes=NotTerminating')
  cluster.kubectl('create quota timed --hard=pods=1 --scopes=Terminating')
  cluster.run('2s')
  for (const name of ['a', 'b']) cluster.apply(makeScriptPod(name, 'sleep 1d'))
  cluster.run('20s')
  const setDeadline = (name: string, seconds: number) =>
    cluster.kubectl(`patch pod ${name} -p '{"spec":{"activeDeadlineSeconds":${seconds}}}'`)
  setDeadline('a', 600)
  setDeadline('a', 500)
  cluster.run('2s')
  const used = moves ? ['1', '1'] : ['2', '0']
  expect(cluster.get('resourcequotas', { namespace: 'default' })).toMatchObject(
    used.map((pods) => ({ status: { used: { pods } } })),
  )
  if (moves) expect(() => setDeadline('b', 600)).toThrow('exceeded quota: timed')
})

/** `cluster.why` replays the run once for each moment about which it is asked. */
import { afterEach, expect, test, vi } from 'vitest'
import type { Cluster } from '#runtime/cluster/cluster'
import { createCluster } from '#runtime/cluster/create'
import { getRedactor } from '#runtime/inspection/redaction/cluster-redactor'

const base = createCluster({ nodes: 1 })
for (const name of ['web', 'api']) base.kubectl(`create deployment ${name} --image=nginx`)
base.waitForReady()
base.kubectl('set image deployment/web nginx=registry.invalid/x7kq92mzt4')
base.run('5s')

afterEach(() => void vi.restoreAllMocks())
const ask = (cluster: Cluster, name = 'web'): string => JSON.stringify(cluster.why(`deployment/${name}`))

test('further questions about one moment share a replay, and get the answers of a fresh one', () => {
  const cluster = base.fork()
  const replay = vi.spyOn(cluster.history, 'trace')
  const answers = [ask(cluster), ask(cluster, 'api'), ask(cluster)]
  expect(replay).toHaveBeenCalledTimes(1)
  expect(answers).toEqual([answers[0], ask(base.fork(), 'api'), answers[0]])
})

test.each<[string, (cluster: Cluster) => unknown]>([
  ['a command', (cluster) => cluster.kubectl('rollout undo deployment/web')],
  ['time', (cluster) => cluster.run('1ms')],
  ['an operation that takes no time', (cluster) => cluster.system.operate({ op: 'powerOff', host: 'node-1' })],
  ['a newly known secret', (cluster) => getRedactor(cluster).learnValue('x7kq92mzt4')],
])('%s leads to a new replay, and another answer', (_, change) => {
  const cluster = base.fork()
  const replay = vi.spyOn(cluster.history, 'trace')
  const before = ask(cluster)
  change(cluster)
  expect(ask(cluster)).not.toBe(before)
  expect(replay).toHaveBeenCalledTimes(2)
})

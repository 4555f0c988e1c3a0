/** Replaces all three control planes under traffic, writes and random faults. */
import { type Cluster, createCluster, scenario } from 'kube-orrery'
import { expect } from 'vitest'
import { replayRecording } from '#runtime/actor-system/replay/record'
import { generateRandomFaults, listDefaultFaultKinds } from '#runtime/faults/random'
import { formatDiagnostics } from '#runtime/testing/engine/verdict'
import { runScenario } from '#runtime/testing/scenario/scenario'
import { checkEtcdHistory, recordEtcdHistories } from '#test/support/etcd/history/consistency'
import type { EtcdHistoryRecorder } from '#test/support/etcd/history/recorder'

/** Hosts boot quickly, so that faults meet the learner and its promotion. */
const OPTIONS = { nodes: 2, controlPlanes: 3, bootTime: '500ms' }

const readState = (cluster: Cluster) => [
  cluster.now,
  cluster.system.counts.steps,
  cluster.etcd.status(),
  cluster.get('configmaps'),
  cluster.get('pods'),
]

/** Starts a fault within the next second, so that it overlaps the change that follows. */
function injectRandomFault(cluster: Cluster, seed: number): void {
  const profile = { kinds: listDefaultFaultKinds(cluster), every: '1s', until: cluster.now + 60_000 } as const
  const [fault = expect.unreachable()] = generateRandomFaults(
    cluster,
    profile,
    seed,
    cluster.now + ((seed * 137) % 1_000),
  )
  cluster.faults.inject(fault, { owner: 'generated' })
}

function replace(cluster: Cluster, ordinal: number): void {
  const seed = cluster.system.seed * 100 + ordinal * 2
  injectRandomFault(cluster, seed)
  cluster.addNode({ role: 'control-plane' })
  cluster.kubectl(`create configmap joined-${ordinal}`)
  injectRandomFault(cluster, seed + 1)
  cluster.removeNode(`cp-${ordinal}`)
  cluster.kubectl(`create configmap removed-${ordinal}`)
}

export function checkControlPlaneRoll(seed: number): void {
  let fork: Cluster | undefined
  let stateAfterRoll: unknown
  let histories: readonly EtcdHistoryRecorder[] = []
  const roll = scenario('roll', OPTIONS, ({ cluster, kubectl, waitForReady, eventually }) => {
    histories = recordEtcdHistories(cluster)
    kubectl('create deployment web --image=nginx --replicas=2 --port=80')
    kubectl('expose deployment web --port=80')
    waitForReady()
    const requests = cluster.traffic('http://web', { perSecond: 1 })
    replace(cluster, 1)
    replace(cluster, 2)
    fork = cluster.fork()
    replace(cluster, 3)
    stateAfterRoll = readState(cluster)
    kubectl('scale deployment web --replicas=3')
    eventually(
      'web has grown and serves',
      () => cluster.deployment('web').availableReplicas === 3 && requests.last('5s').succeeded > 3,
    )
  })
  const result = runScenario(roll, { seed, lookAhead: 0, checksInForks: false })
  const { cluster } = result
  expect(result.status, formatDiagnostics(result)).toBe('passed')
  expect(histories.map((history) => checkEtcdHistory(history))).toEqual([{ violations: [], unchecked: [] }])
  expect(cluster.faults.list().filter(({ injected }) => injected > 0).length).toBeGreaterThan(2)
  expect(cluster.etcd.status().map(({ member }) => member)).toEqual(['etcd/cp-4', 'etcd/cp-5', 'etcd/cp-6'])
  const written = [1, 2, 3].flatMap((ordinal) => [`joined-${ordinal}`, `removed-${ordinal}`])
  expect(written.filter((name) => !cluster.exists('configmaps', name))).toEqual([])

  const forked = fork ?? expect.unreachable()
  replace(forked, 3)
  expect(readState(forked)).toEqual(stateAfterRoll)
  const replay = createCluster({ ...OPTIONS, seed })
  replayRecording(replay.system, JSON.parse(JSON.stringify(cluster.recording)))
  expect(readState(replay)).toEqual(readState(cluster))
}

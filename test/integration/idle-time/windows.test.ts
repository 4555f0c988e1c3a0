/** Most of a stability window is idle time. Skipping it changes neither when the window ends nor what a test reads. */
import { expect, test } from 'vitest'
import { type Cluster, createCluster } from '#runtime/public-api/index'
import { runScenario, scenario } from '#runtime/testing/scenario/scenario'
import { createService } from '#test/support/services'

/** The default window outlasts three failed probes, the grace period and the delay of a status: 70 s. */
const PROBED = createService('web', { container: { livenessProbe: { httpGet: { port: 80 } } } })

const listSkips = ({ recording }: Cluster) =>
  recording.operations.flatMap(({ at, operation }) => (operation.op === 'skip' ? { at, toMs: operation.toMs } : []))

test('waitForReady skips to shortly before its end, and ends when it does without skipping', () => {
  const [skipping, plain] = [true, false].map((skipIdle) => {
    const cluster = createCluster({ nodes: 1, skipIdle })
    cluster.apply(PROBED)
    cluster.waitForReady()
    return cluster
  }) as [Cluster, Cluster]
  expect(skipping.now).toBeCloseTo(plain.now)
  expect(listSkips(skipping).map(({ toMs }) => Math.floor((skipping.now - toMs) / 1_000))).toEqual([16])
})

test("a Node's images are listed on time, and the skip need not wait for another round", () => {
  const [skipping, plain] = [true, false].map((skipIdle) => {
    const cluster = createCluster({ nodes: 1, skipIdle })
    cluster.apply(PROBED)
    cluster.runUntil((c) => JSON.stringify(c.node('node-1').object?.status?.images ?? []).includes('shop/web'))
    const listedAtMs = cluster.now
    cluster.run('2m')
    return { listedAtMs, firstSkipMs: listSkips(cluster)[0]?.at }
  })
  expect(skipping?.listedAtMs).toBeCloseTo(plain?.listedAtMs ?? 0, -2)
  expect(skipping?.firstSkipMs).toBeLessThan((skipping?.listedAtMs ?? 0) + 15_000)
})

/** Returns the length of the window of an `eventually` that is true at once, and the skips within it. */
function measureWindow(prepare: (cluster: Cluster) => void) {
  const cluster = createCluster({ nodes: 1 })
  prepare(cluster)
  const startMs = cluster.now
  const waiting = scenario('window', {}, ({ eventually }) => eventually('ready', (c) => c.node('node-1').ready))
  expect(runScenario(waiting, { cluster, lookAhead: 0 }).status).toBe('passed')
  const skipEndsMs = listSkips(cluster).flatMap(({ at, toMs }) => (at >= startMs ? toMs - startMs : []))
  return {
    lengthMs: Math.round(cluster.now - startMs),
    skipEnds: skipEndsMs.map((ms) => Math.ceil(ms / 1_000)),
  }
}

test('a window of 70 s is not interrupted after one minute', () => {
  const window = measureWindow((cluster) => {
    cluster.apply(PROBED)
    cluster.waitForReady()
  })
  expect(window).toEqual({ lengthMs: 70_000, skipEnds: [54] })
})

test.each([25, 56, 57, 58])(
  'a long window that was expected at first ends on time if its pod ends after %i s',
  (sleep) => {
    const { lengthMs } = measureWindow((cluster) => {
      cluster.apply(`{apiVersion: v1, kind: Pod, metadata: {name: short}, spec: {restartPolicy: Never, containers: [
      {name: short, image: busybox, command: [sleep, '${sleep}'], livenessProbe: {exec: {command: ['true']}, initialDelaySeconds: 400}}]}}`)
      cluster.runUntil((c) => c.pod('short').ready)
    })
    expect(lengthMs).toBe(60_000)
  },
)

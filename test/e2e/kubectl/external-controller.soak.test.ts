/**
 * Runs a controller written with @kubernetes/client-node in lockstep mode. The cluster's log must be identical
 * regardless of the speed of either side.
 */
import { readFileSync } from 'node:fs'
import { join } from 'node:path'
import { KubeConfig } from '@kubernetes/client-node'
import { expect, test } from 'vitest'
import { formatTraceRecord } from '#runtime/actor-system/inspect/log'
import { KubectlSession } from '#test/support/kubectl/session'
import { runFleetController } from '../../../docs/examples/external-controller/controller.ts'

/** Returns the wall-clock delay for a step, in milliseconds. */
type DelaySchedule = (step: number) => number
const noDelay: DelaySchedule = () => 0

const FLEET = readFileSync('docs/examples/external-controller/fleet.yaml', 'utf8')
const QUIET_MS = 50

interface RunResult {
  readonly log: readonly string[]
  readonly voyages: string | undefined
  readonly elapsedMs: number
}

async function runController(controllerDelay: DelaySchedule, clusterDelay: DelaySchedule): Promise<RunResult> {
  const session = await KubectlSession.start('lockstep', { nodes: 1, epoch: 1_767_225_600_000 }, QUIET_MS)
  const { cluster } = session
  cluster.apply(FLEET)
  const log: string[] = []
  let isFinished = false
  const stopObserving = cluster.system.observers.trace.subscribe((record) => {
    if (isFinished) return
    log.push(formatTraceRecord(record))
    // Events after the controller's last write depend on when this process receives the response.
    isFinished = cluster.get('cm', 'herring')?.metadata.annotations?.['fleet/home'] === 'true'
  })
  const stallTimer = setInterval(() => blockEventLoop(clusterDelay(cluster.system.counts.count)), 10)
  const startedAt = cluster.now
  let steps = 0
  await runFleetController(
    loadKubeConfig(session),
    () => new Promise((done) => setTimeout(done, controllerDelay(++steps))),
  )
  clearInterval(stallTimer)
  stopObserving()
  const voyages = cluster.get('cm', 'herring')?.metadata.annotations?.['fleet/voyages']
  session.end()
  return { log, voyages, elapsedMs: cluster.now - startedAt }
}

function loadKubeConfig({ folder }: KubectlSession): KubeConfig {
  const config = new KubeConfig()
  config.loadFromFile(join(folder, 'kubeconfig'))
  return config
}

function blockEventLoop(ms: number): void {
  for (const until = performance.now() + ms; performance.now() < until;);
}

test('the log is identical when the controller or the cluster is slow', async () => {
  const baseline = await runController(noDelay, noDelay)
  expect(baseline.voyages).toBe('3')
  expect(baseline.elapsedMs).toBeGreaterThan(2 * 7_000)
  const slowController = await runController((step) => (step * 37) % 30, noDelay)
  expect(findFirstDifference(baseline, slowController)).toEqual([])
  const slowCluster = await runController(
    (step) => (step * 23) % 20,
    (count) => (count * 7) % 9,
  )
  expect(findFirstDifference(baseline, slowCluster)).toEqual([])
})

/** Returns the first differing line of each log, or an empty array if the logs are equal. */
function findFirstDifference(
  { log: expected }: RunResult,
  { log: actual }: RunResult,
): readonly (string | undefined)[] {
  const index = expected.findIndex((line, i) => line !== actual[i])
  if (index < 0 && expected.length === actual.length) return []
  return [expected[index], actual[index < 0 ? expected.length : index]]
}

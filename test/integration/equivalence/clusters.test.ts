/** Checks that a whole cluster produces an identical log with both engines. */
import { createHash } from 'node:crypto'
import { expect, onTestFinished, test } from 'vitest'
import type { AnyStateMachine } from 'xstate'
import { decodeReplayToken, encodeReplayToken } from '#cli/testing/runs/token'
import { formatTraceRecord } from '#runtime/actor-system/inspect/log'
import { createCluster } from '#runtime/cluster/create'
import type { ResolvedClusterOptions } from '#runtime/cluster-state/options/options'

const WEB = `
apiVersion: apps/v1
kind: Deployment
metadata: { name: web }
spec:
  replicas: 3
  selector: { matchLabels: { app: web } }
  template:
    metadata: { labels: { app: web } }
    spec: { containers: [{ name: web, image: nginx:1.27 }] }
`

/** Counts the calls of `transition` on the machines of a cluster. XState binds the method to each machine. */
function countTransitions(machines: readonly AnyStateMachine[]): () => number {
  let calls = 0
  for (const machine of machines) {
    const { transition } = machine
    machine.transition = (...args) => {
      calls++
      return transition(...args)
    }
    onTestFinished(() => void Object.assign(machine, { transition }))
  }
  return () => calls
}

/** Runs a rollout with a node failure. Returns the log's hash, line count and last line, and the share of XState. */
function runAndHashLog(engine: ResolvedClusterOptions['engine']) {
  const cluster = createCluster({ nodes: 2, controlPlanes: 3, ready: false, seed: 7, engine }).fork()
  const { delivered } = cluster.system.counts
  const getCalls = countTransitions([...cluster.system.internals.logics.values()].map(({ machine }) => machine))
  const hash = createHash('sha256')
  let [lines, last] = [0, '']
  cluster.system.observers.trace.subscribe((record) => {
    last = formatTraceRecord(record)
    hash.update(last + record.effects.map((effect) => effect.do).join())
    lines++
  })
  cluster.run('20s')
  cluster.apply(WEB)
  cluster.runUntil((c) => c.deployment('web').available, { within: '2m' })
  cluster.kubectl.setImage('deployment/web', { web: 'nginx:1.28' })
  cluster.faults.powerOff('node-2')
  cluster.faults.crash('etcd/cp-1')
  cluster.run('90s')
  const xstateShare = getCalls() / (cluster.system.counts.delivered - delivered)
  return { hash: hash.digest('hex'), lines, last, xstateShare }
}

test('the XState engine computes every step with XState, and produces the log of the compiled engine', () => {
  const compiled = runAndHashLog('compiled')
  expect(compiled.lines).toBeGreaterThan(10_000)
  expect(compiled.xstateShare).toBe(0)
  expect(runAndHashLog('xstate')).toEqual({ ...compiled, xstateShare: 1 })
})

test('a recording keeps the engine', () => {
  const { recording } = createCluster({ nodes: 0, ready: false, engine: 'xstate' })
  expect(decodeReplayToken(encodeReplayToken(recording)).setting).toMatchObject({ engine: 'xstate' })
})

/** Checks that a whole cluster produces an identical log with interpreted and compiled machines. */
import { createHash } from 'node:crypto'
import { expect, test } from 'vitest'
import { createCluster } from '#cluster/create'
import { formatTraceRecord } from '#runtime/inspect/log'
import { createInterpretedCluster } from '#test/support/interpreted-cluster'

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

/** Runs a rollout with a node failure and returns the log's hash, line count and last line. */
function runAndHashLog(interpreted: boolean): { readonly hash: string; readonly lines: number; readonly last: string } {
  const cluster = (interpreted ? createInterpretedCluster : createCluster)({
    nodes: 2,
    controlPlanes: 3,
    ready: false,
    seed: 7,
  })
  const hash = createHash('sha256')
  let [lines, last] = [0, '']
  cluster.system.observe((record) => {
    last = formatTraceRecord(record)
    hash.update(last)
    lines++
  })
  cluster.run('20s')
  cluster.apply(WEB)
  cluster.runUntil((c) => c.deployment('web').available, { within: '2m' })
  cluster.kubectl.setImage('deployment/web', { web: 'nginx:1.28' })
  cluster.faults.powerOff('node-2')
  cluster.faults.crash('etcd/cp-1')
  cluster.run('90s')
  return { hash: hash.digest('hex'), lines, last }
}

test('interpreted and compiled clusters produce identical logs', () => {
  const compiled = runAndHashLog(false)
  expect(compiled.lines).toBeGreaterThan(10_000)
  expect(runAndHashLog(true)).toEqual(compiled)
})

/** The moments at which aimed faults hit programs that call each other. */
import { expect, test } from 'vitest'
import { loadProgram } from '#cli/library/node'
import type { FaultAim } from '#faults/kinds'
import { createCluster } from '#machines/index'

const program = await loadProgram(new URL('fixtures/relay.mjs', import.meta.url))
const cluster = createCluster({ nodes: 1, images: [{ image: 'relay', program }] })
for (const name of ['app', 'store']) {
  cluster.kubectl(`run ${name} --image=relay`)
  const spec = { selector: { run: name }, ports: [80, 6379].map((port) => ({ name: `p${port}`, port })) }
  cluster.apply({ apiVersion: 'v1', kind: 'Service', metadata: { name }, spec })
}
cluster.run('20s')

/** Sends a request while a pause waits for work. */
function requestWithPause(path: string, after: FaultAim['after'], random = 1) {
  const fromMs = cluster.now
  const aim = { random, after, nth: 1, fromMs, untilMs: fromMs + 60_000 }
  const fault = cluster.faults.inject({ kind: 'pause', pods: 'pod/store', duration: '2s', aim }, { owner: 'generated' })
  expect(cluster.request(`http://app/${path}`, { timeout: '5s' }).status).toBe(200)
  const isHeldUp = cluster.now - fromMs >= 2_000
  cluster.run('3s')
  fault.end()
  return { paused: fault.pods ?? [], isHeldUp }
}

test.each([
  ['http/GET', []],
  ['http/POST', ['default/store']],
  ['http/HEAD', []],
  ['redis/GET', []],
  ['redis/SET', ['default/store']],
])('only the response to a write is an acknowledgement: %s', (path, paused) => {
  expect(requestWithPause(path, 'acknowledgement').paused).toEqual(paused)
})

test('some pauses hit the writer during its call, and others after it', () => {
  const outcomes = Array.from({ length: 12 }, (_, random) => requestWithPause('http/POST', 'write', random))
  for (const { paused } of outcomes) expect(paused).toEqual(['default/app'])
  expect(new Set(outcomes.map(({ isHeldUp }) => isHeldUp))).toEqual(new Set([true, false]))
})

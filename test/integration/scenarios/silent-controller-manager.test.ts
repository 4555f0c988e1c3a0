import { expect, test } from 'vitest'
import { createCluster } from '#runtime/cluster/create'
import type { Fault } from '#runtime/faults/kinds'
import { formatDiagnostics } from '#runtime/testing/engine/verdict'
import { runScenario, scenario } from '#runtime/testing/scenario/scenario'
import { web } from '../explanations/questions.ts'

const OPTIONS = { nodes: 2 }
const MANAGER = 'kube-controller-manager/cp-1'
const booted = createCluster(OPTIONS)

test.each([
  ['crash', 'passed'],
  ['stop', 'inconclusive'],
  ['pause', 'inconclusive'],
] as const)('after a %s of the controller manager, a condition on a status is %s', (kind, status) => {
  const faulty = scenario(kind, OPTIONS, ({ apply, waitForReady, faults, eventually }) => {
    apply(web())
    waitForReady({ stableFor: 0 })
    faults.inject({ kind, process: MANAGER } as Fault)
    eventually('web is available', (c) => c.deployment('web').available, { within: '2m' })
  })
  const verdict = runScenario(faulty, { cluster: booted.fork() })
  expect(verdict.status, formatDiagnostics(verdict)).toBe(status)
})

test('failed requests of the controller manager make a status stale', () => {
  const faulty = scenario('failing', OPTIONS, ({ apply, waitForReady, faults, eventually }) => {
    apply(web())
    waitForReady({ stableFor: 0 })
    faults.inject({ kind: 'fail-request', user: 'system:kube-controller-manager', status: 500 })
    eventually('web is available', (c) => c.deployment('web').available, { within: '2m' })
  })
  expect(runScenario(faulty, { cluster: booted.fork() }).status).toBe('inconclusive')
})

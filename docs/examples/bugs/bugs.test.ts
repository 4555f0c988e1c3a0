/** Finds each bug of the gallery by search. The searches are narrowed to keep the test short. */
import { exploreFaults, formatDiagnostics } from 'kube-orrery/testing'
import { expect, test } from 'vitest'
import { soakRows } from '#test/support/soak'
import { movePod, runJob } from './kubernetes.ts'
import { buggy, fixed } from './operators.ts'

test('finds kubernetes#59848', () => {
  const verdict = exploreFaults(movePod, { controllers: ['kubelet'], faults: ['stale-restart'], budget: 2 })
  expect(formatDiagnostics(verdict)).toMatch(
    /at most one pod runs per StatefulSet identity.*restart kubelet\/node-\d against/s,
  )
})

test('finds kubernetes#130103 and shortens the fault', () => {
  const [failure] = exploreFaults(runJob, { controllers: ['job'], faults: ['stale-cache'], depth: 1 }).failures
  expect(failure?.message).toContain('the Job has at most one pod')
  expect(failure?.faults).toMatchObject([{ address: expect.stringMatching(/jobs.batch$/) }])
  expect(failure?.faults[0]?.duration).toBeLessThan(10_000)
})

test.each([
  ['crash', 'the database has a claim'],
  ['lose-response', 'at most one password'],
  ['stale-cache', 'at most one password'],
  ['missed-event', 'unexpected PersistentVolumeClaim default/db'],
  ...soakRows(['stale-restart', 'the new claim is kept']),
] as const)('%s exposes an operator bug, and the fix passes', (kind, message) => {
  const options = { faults: [kind], depth: 1 }
  const found = exploreFaults(buggy[kind], options)
  expect(found.failures).toMatchObject([{ faults: [{ kind }] }])
  expect(formatDiagnostics(found)).toContain(message)
  const verdict = exploreFaults(fixed[kind], options)
  expect(verdict.ok, formatDiagnostics(verdict)).toBe(true)
})

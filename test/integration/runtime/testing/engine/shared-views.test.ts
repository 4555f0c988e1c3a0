/** Conditions share the view of an object between two writes, which none of them may notice. */
import { expect, test } from 'vitest'
import { formatDiagnostics } from '#runtime/testing/engine/verdict'
import { runScenario, type ScenarioBody, scenario } from '#runtime/testing/scenario/scenario'
import { deployed } from './fixtures.ts'

const judge = (body: ScenarioBody) =>
  runScenario(scenario('test', {}, body), { cluster: deployed.fork(), lookAhead: 0 })

test('an edit of a view does not reach another condition', () => {
  const verdict = judge(({ always, run }) => {
    always('edits', (c) => {
      // These return false instead of throwing if the edit is refused.
      Reflect.set(c.deployment('web'), 'readyReplicas', 7)
      Reflect.set(c.node('node-1'), 'ready', false)
      Reflect.deleteProperty(c.deployment('web'), 'image')
      Reflect.defineProperty(c.deployment('web'), 'pods', { value: [] })
      ;(c.deployment('web').pods as unknown[]).pop()
      return true
    })
    always('reads', (c) => {
      const { readyReplicas, pods, image } = c.deployment('web')
      return readyReplicas === 1 && pods.length === 1 && image === 'nginx' && c.node('node-1').ready
    })
    run('3s')
  })
  expect(verdict.status, formatDiagnostics(verdict)).toBe('passed')
})

test('a failure still names the field of the object that was read', () => {
  const verdict = judge(({ eventually }) =>
    eventually('never', (c) => c.deployment('web').object?.spec.revisionHistoryLimit === 99, { within: '3s' }),
  )
  expect(formatDiagnostics(verdict)).toContain('revisionHistoryLimit = 10')
})

test('a view that a condition has kept throws once it is stale', () => {
  const cluster = deployed.fork()
  let kept = cluster.deployment('web')
  cluster.runUntil((c) => {
    kept = c.deployment('web')
    return kept.available
  })
  cluster.kubectl.scale('deployment/web', 2)
  cluster.runUntil((c) => c.deployment('web').readyReplicas === 2)
  expect(() => kept.readyReplicas).toThrow('has changed')
  expect(() => kept.pods).toThrow('has changed')
})

test('the pods of a view follow a write that leaves the Deployment alone', () => {
  let lastLabel: string | undefined
  judge(({ always, run, kubectl }) => {
    const check = always('looks', (c) => {
      lastLabel = c.deployment('web').pods[0]?.labels['tier']
      return true
    })
    run('3s')
    kubectl('label pods -l app=web tier=front')
    run('10ms')
    check.stop()
  })
  expect(lastLabel).toBe('front')
})

/** An `eventually` whose condition takes simulated time is polled. */
import { expect, test } from 'vitest'
import { scenario } from '#runtime/public-api/index'
import { runScenario } from '#runtime/public-api/testing'

/** Waits for a condition that sends a request, and is true from `trueAfterMs` on. */
function poll(trueAfterMs: number) {
  let evaluations = 0
  const { status } = runScenario(
    scenario('polling', { nodes: 1 }, ({ cluster, kubectl, runUntil, eventually }) => {
      kubectl('run web --image=nginx')
      runUntil((c) => c.pod('web').ready)
      const trueAtMs = cluster.now + trueAfterMs
      const url = `http://${cluster.pod('web').object?.status?.podIP}`
      const answers = (): boolean => {
        evaluations++
        const isDue = cluster.now >= trueAtMs
        return cluster.request(url).status === 200 && isDue
      }
      eventually('web answers', answers, { within: '20s', stableFor: '1m' })
    }),
  )
  return { status, evaluations }
}

test('it sends about one request a second', () => {
  const { status, evaluations } = poll(0)
  expect(status).toBe('passed')
  expect(evaluations).toBeGreaterThan(90)
  expect(evaluations).toBeLessThan(150)
})

test('it is evaluated at its limit, and no later', () => {
  expect([poll(19_999).status, poll(20_001).status]).toEqual(['passed', 'failed'])
})

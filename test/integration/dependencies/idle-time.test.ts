/** Skipping idle time hides no failure of a dependency. */
import { expect, test } from 'vitest'
import { type ImageBehaviour, scenario } from '#runtime/public-api/index'
import { runScenario } from '#runtime/public-api/testing'
import { countRestarts, createService, deployServices } from '#test/support/services'
import { IS_SOAK, sampleRows, soakRows } from '#test/support/soak'

const FAILURE_AT_MS = (IS_SOAK ? 300 : 12) * 60_000
const API_PROFILE = { image: 'shop/api', dependsOn: [{ url: 'http://db', paths: ['/*'] }] }
const API = createService('api', { container: { livenessProbe: { httpGet: { port: 80 } } } })
const failFor = (is: 'failing' | 'unresponsive' | 'connection-refused'): Partial<ImageBehaviour> => ({
  health: [
    { after: FAILURE_AT_MS, is },
    { after: FAILURE_AT_MS + 45_000, is: 'healthy' },
  ],
})

test.each([
  ['errors', failFor('failing')],
  ['a crash', { exitAfter: FAILURE_AT_MS, exitCode: 1, readyAfter: '40s' }],
  ...soakRows<[string, Partial<ImageBehaviour>]>(['a hang', failFor('unresponsive')]),
])('a probe notices %s of its dependency after a long idle time', (_, profile) => {
  const [skipping, plain] = [true, false].map((skipIdle) => {
    const images = [API_PROFILE, { image: 'shop/db', ...profile }]
    const database = createService('db', {
      container: { startupProbe: { tcpSocket: { port: 80 }, periodSeconds: 1, failureThreshold: 60 } },
    })
    const cluster = deployServices({ images, skipIdle, nodes: 1 }, database, API)
    cluster.run(FAILURE_AT_MS + 300_000)
    const [status] = cluster.deployment('api').pods[0]?.object.status?.containerStatuses ?? []
    const restartMs = Date.parse(status?.lastState?.terminated?.finishedAt ?? '')
    return { restarts: status?.restartCount, restartMs, skippedMs: cluster.system.idle.skippedMs }
  })
  expect([skipping?.restarts, plain?.restarts]).toEqual([1, 1])
  expect(Math.abs(Number(skipping?.restartMs) - Number(plain?.restartMs))).toBeLessThanOrEqual(10_000)
  expect(skipping?.skippedMs).toBeGreaterThan(FAILURE_AT_MS / 2)
})

test.each(sampleRows([1, 2, 3], 1))('a probe meets the one bad pod among three (seed %i)', (seed) => {
  const bad = { image: 'shop/db:bad', failsAfter: '1h' } as const
  const cluster = deployServices({ images: [API_PROFILE, bad], seed }, createService('db', { replicas: 2 }), API)
  cluster.kubectl('run bad --image=shop/db:bad --labels=app=db')
  cluster.run('59m')
  expect(countRestarts(cluster, 'api')).toBe(0)
  cluster.runUntil(() => countRestarts(cluster, 'api') > 0, { within: '1h' })
})

test('skipped traffic fails when a dependency does, hours after the script', () => {
  const health = [
    { after: '3h', is: 'failing' },
    { after: 3 * 3_600_000 + 2_000, is: 'healthy' },
  ] as const
  const images = [API_PROFILE, { image: 'shop/db', health }]
  const verdict = runScenario(
    scenario(
      'no request fails',
      { nodes: 1, images },
      ({ apply, waitForReady, traffic, always }) => {
        apply([...createService('db'), ...createService('api')])
        waitForReady()
        const requests = traffic('http://api', { perSecond: 2 })
        always('no request fails', () => requests.failed === 0)
      },
      { lookAhead: '4h' },
    ),
  )
  expect(verdict.status).toBe('failed')
  expect(JSON.stringify(verdict.failures)).toContain('api → db:80')
})

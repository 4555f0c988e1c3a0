import { expect, test } from 'vitest'
import { loadProgram } from '#cli/public-api/node'
import { formatFailure } from '#cli/testing/runs/verdict'
import { listScheduledFaults } from '#runtime/faults/schedule'
import { scenario } from '#runtime/public-api/index'
import { checkScenario, formatDiagnostics } from '#runtime/public-api/testing'
import { runScenario, type ScenarioBody } from '#runtime/testing/scenario/scenario'

const images = [{ image: 'basket', program: await loadProgram(new URL('fixtures/basket.mjs', import.meta.url)) }]

const runWithBasket = (body: ScenarioBody) =>
  runScenario(
    scenario('basket', { nodes: 1, images }, (context) => {
      context.kubectl('create secret generic db --from-literal=password=correct-horse-battery')
      context.kubectl('run basket --image=basket --env=PASSWORD=correct-horse-battery')
      context.kubectl('run other --image=nginx')
      context.kubectl('expose pod basket --port=80')
      context.run('20s')
      body(context)
    }),
  )

test('a failure shows the calls and log lines around its fault and before its end, without secrets', () => {
  const verdict = runWithBasket(({ request, faults, run, assert }) => {
    for (let i = 0; i < 9; i++) request('http://basket/items', { method: 'POST' })
    faults.crash('pod/basket')
    run('20s')
    for (let i = 0; i < 9; i++) request('http://basket/health')
    assert(request('http://basket/count').body === '9', 'the items were lost')
  })
  const [failure] = verdict.failures
  for (const text of [formatDiagnostics(verdict), failure && formatFailure('basket', failure).join('\n')]) {
    expect(text).toMatch(
      /client → pod\/basket: POST \/items.*logs: item 9\n.*HTTP 200.*FAULT: crash.*logs: started.*… \d+ more.*GET \/count/s,
    )
    expect(text?.match(/item \d/g)).toEqual(['item 6', 'item 7', 'item 8', 'item 9'])
    expect(text).not.toContain('correct-horse')
  }
})

test('the calls of other pods do not hide those of the pod that a fault has hit', () => {
  const verdict = runWithBasket(({ kubectl, request, faults, run, assert }) => {
    kubectl('run busy --image=basket')
    kubectl('expose pod busy --port=80')
    run('10s')
    request('http://basket/last')
    for (let i = 0; i < 5; i++) request('http://busy')
    faults.crash('pod/basket')
    assert(false, 'stop')
  })
  expect(verdict.failures[0]?.programActivity?.join()).toContain('GET /last')
})

test('the calls include those to the Kubernetes API and to external hosts', () => {
  const verdict = runWithBasket(({ request, assert }) => assert(request('http://basket/sync').body === '1'))
  expect(verdict.failures[0]?.programActivity?.join('\n')).toMatch(
    /pod\/basket → API: GET \S+prices\n.*API → pod\/basket: HTTP 403\n.*GET \/rates \(HTTP 200\)/,
  )
})

test.each([
  ['the server at that time', 'pod/basket', 0, true],
  ['the server long before', 'pod/basket', 60_000, false],
  ['another pod', 'pod/other', 0, false],
] as const)('whether failed traffic mentions a fault in %s', (_, pod, gapMs, isMentioned) => {
  const { failures } = runWithBasket(({ traffic, faults, kubectl, run, assert }) => {
    const requests = traffic('http://basket', { perSecond: 1 })
    run('2s')
    faults.crash(pod)
    run(gapMs)
    kubectl('delete service basket')
    run('5s')
    assert(requests.failed === 0)
  })
  expect(failures[0]?.explanation?.lines.some(({ text }) => text.startsWith('fault:'))).toBe(isMentioned)
})

test.each([
  [3, { seed: 3, faults: [], details: [] }],
  [
    99,
    {
      seed: 1,
      faults: [{ kind: 'crash' }],
      details: [expect.stringContaining('Timing:'), expect.stringContaining('only have changed the timing')],
    },
  ],
])('a failure that seed %i shows without faults is not blamed on a fault', (unluckySeed, expected) => {
  const race = scenario('race', { nodes: 0, images }, ({ cluster: { system }, run, assert }) => {
    run('30s')
    const hasOtherTiming = listScheduledFaults(system).some(({ injected }) => injected > 0)
    assert(!hasOtherTiming && system.seed !== unluckySeed, 'lost the race')
  })
  expect(checkScenario(race, { faults: ['crash'], every: '10s', stableFor: 0 }).failures).toMatchObject([expected])
})

test('a request waits for a response that the search delays while it is under way', () => {
  let longestMs = 0
  const sync = scenario('sync', { nodes: 1, images }, ({ kubectl, run, request, assert }) => {
    kubectl('run basket --image=basket')
    kubectl('expose pod basket --port=80')
    run('20s')
    const { status, durationMs } = request('http://basket/sync')
    assert(status === 200)
    longestMs = Math.max(longestMs, durationMs)
  })
  expect(checkScenario(sync, { faults: ['delay-response'], seeds: 1, every: '10h' }).failures).toEqual([])
  expect(longestMs).toBeGreaterThan(5_000)
})

test('a failure lists the programs that have died, also in a pod that is gone, and not its own polls', () => {
  const verdict = runWithBasket(({ kubectl, faults, request, run, eventually }) => {
    kubectl('run worker --image=basket')
    run('10s')
    faults.inject({ kind: 'crash', pods: 'pod/worker', oom: true })
    run('20s')
    kubectl('delete pod worker other --grace-period=5')
    eventually('an item is added', () => request('http://basket/count').body === '1', { within: '30s' })
  })
  const text = formatDiagnostics(verdict)
  expect(text).toMatch(/Exited: +container worker of Pod default\/worker was OOMKilled.*\n.*still ran 5s after SIGTERM/)
  expect(text).not.toContain('default/other')
  // The calls that follow a fault are still shown.
  expect(text.match(/GET \/count/g)?.length).toBeLessThanOrEqual(3)
})

import { readFileSync } from 'node:fs'
import { scenario } from 'kube-orrery'
import { loadProgram } from 'kube-orrery/node'
import { checkScenario } from 'kube-orrery/testing'
import { expect, test } from 'vitest'
import { assign, createMachine } from 'xstate'

const locate = (file: string) => new URL(file, import.meta.url)

const counter = createMachine({
  context: { n: 0 },
  on: { add: { actions: assign({ n: ({ context }) => context.n + 1 }) }, read: {} },
})

// The guide docs/guides/histories.md runs faulty.mjs.
test('a counter with compare-and-swap is linearizable, although faults leave many adds unanswered', async () => {
  const images = [
    { image: 'demo/counter', program: await loadProgram(locate('repaired.mjs')) },
    { image: 'demo/store', program: await loadProgram(locate('store.mjs')), standIn: true },
  ]
  let unanswered = 0
  const adding = scenario(
    'no add is lost',
    { nodes: 1, images },
    ({ apply, waitForReady, traffic, linearizable, faults, run }) => {
      apply(readFileSync(locate('app.yaml'), 'utf8'))
      waitForReady({ stableFor: 0 })
      const requests = traffic('http://counter', {
        perSecond: 20,
        operations: [
          { event: { type: 'add' }, method: 'POST', path: '/add' },
          { event: { type: 'read' }, path: '/value' },
        ],
      })
      linearizable(requests, counter, { read: (response, after) => Number(response.body) === after.context.n })
      run('2s')
      faults.inject({ kind: 'slow-http', pods: 'pod/store-0', latency: '600ms', duration: '5s' })
      run('28s')
      const adds = requests.history.filter(({ event }) => event.type === 'add')
      unanswered = adds.filter(
        ({ failure }) => failure && failure.error !== 'refused' && failure.hop !== 'service',
      ).length
    },
  )
  expect(checkScenario(adding, { seeds: 1, budget: 0, faults: ['crash'], every: '10s' })).toMatchObject({
    status: 'passed',
  })
  expect(unanswered).toBeGreaterThan(20)
})

import { expect, test } from 'vitest'
import { createMachine } from 'xstate'
import { type Cluster, createCluster } from '#machines/index'
import { runModel } from '#machines/testing'

const create = (name: string) => (cluster: Cluster) => cluster.kubectl.attempt(`create configmap ${name}`).exitCode

function runChain(answers: { readonly first?: number; readonly second?: number }, overlap = false) {
  return runModel({
    machine: createMachine({
      initial: 'none',
      states: {
        none: { on: { first: { target: 'one', meta: { answer: answers.first } } } },
        one: { on: { second: { target: 'two', meta: { answer: answers.second } } } },
        two: {},
      },
    }),
    setup: () => createCluster({ apiOnly: true }),
    events: { first: create('a'), second: create('b') },
    states: { '*': (cluster) => cluster.exists('namespaces', 'default') },
    stableFor: '1s',
    overlap,
  })
}

test('an answer sees a step that no condition sees', async () => {
  const { status, warnings } = await runChain({ first: 0 })
  expect(status).toBe('passed')
  expect(warnings.map(({ id }) => id)).toEqual(['unseen-step:second'])
})

test('a wrong answer fails on a cluster, but not where its event overlaps another', async () => {
  const { failures } = await runChain({ first: 0, second: 1 }, true)
  expect(failures).toMatchObject([
    { message: 'second answered 0, but the model expects 1', steps: [{}, { event: 'first' }, { event: 'second' }] },
  ])
})

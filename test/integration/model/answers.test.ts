import { expect, test } from 'vitest'
import { createMachine } from 'xstate'
import { type Cluster, createCluster } from '#runtime/public-api/index'
import { runModel } from '#runtime/public-api/testing'

const create = (cluster: Cluster) => cluster.kubectl.attempt('create configmap a').exitCode
const hasSettled = (cluster: Cluster) =>
  Date.now() - Date.parse(cluster.get('configmaps', 'a')?.metadata.creationTimestamp ?? '') >= 4_000

function runChain(answers: { readonly first: number; readonly second?: boolean }, overlap = false) {
  return runModel({
    machine: createMachine({
      initial: 'none',
      states: {
        none: { on: { first: { target: 'one', meta: { answer: answers.first } } } },
        one: { on: { second: { target: 'two', meta: 'second' in answers ? { answer: answers.second } : {} } } },
        two: {},
      },
    }),
    setup: () => createCluster({ apiOnly: true }),
    events: { first: create, second: hasSettled },
    states: { '*': (cluster) => cluster.exists('namespaces', 'default') },
    stableFor: '5s',
    overlap,
  })
}

test('an answer sees a step that no condition sees', async () => {
  const { status, warnings } = await runChain({ first: 0 })
  expect(status).toBe('passed')
  expect(warnings.map(({ id }) => id)).toEqual(['unseen-step:second'])
})

test('a wrong answer fails on a cluster', async () => {
  const { failures } = await runChain({ first: 0, second: false })
  expect(failures).toMatchObject([{ message: 'second answered true, but the model expects false' }])
})

test('the answer of an overlapping event is not checked', async () => {
  const { status, coverage } = await runChain({ first: 0, second: true }, true)
  expect(status).toBe('passed')
  expect(coverage.paths).toBeGreaterThan(3)
})

test('an answer that is computed as undefined does not show that the action has run', async () => {
  const go = { target: 'gone', meta: { answer: () => undefined } }
  const { warnings } = await runModel({
    machine: createMachine({ initial: 'idle', states: { idle: { on: { go } }, gone: {} } }),
    setup: () => createCluster({ nodes: 0 }),
    events: { go: () => undefined },
    states: { '*': () => true },
  })
  expect(warnings.map(({ id }) => id)).toContain('unseen-step:go')
})

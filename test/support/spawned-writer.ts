/** Test files with a scenario and a model that spawn one machine, whose error handling no crash can reach. */

const COMMON = `import { createCluster, fromClient } from 'kube-orrery'
import { scenarioTest, testModel } from 'kube-orrery/vitest'
import { createMachine, setup } from 'xstate'

const write = fromClient((client) => {
  client.apply({ apiVersion: 'v1', kind: 'ConfigMap', metadata: { name: 'a', namespace: 'default' } })
})
const writer = setup({ actors: { write } }).createMachine({
  id: 'writer',
  initial: 'idle',
  states: {
    idle: { after: { 5000: 'writing' } },
    writing: { invoke: { src: 'write', onDone: 'written', onError: 'backingOff' } },
    backingOff: { after: { 1000: 'writing' } },
    written: {},
  },
})
const search = { faults: ['crash'], seeds: 1, lookAhead: 0, stableFor: '2s' }
const isWritten = (cluster) => cluster.exists('configmaps', 'a')
`

const SCENARIO = `scenarioTest('writes', { nodes: 0 }, ({ cluster, run, eventually }) => {
  cluster.spawn(writer)
  run('1m')
  eventually('a exists', isWritten)
}, search)
`

const MODEL = `testModel({
  ...search,
  machine: createMachine({ id: 'model', initial: 'a', states: { a: { on: { start: 'b' } }, b: {} } }),
  setup: () => createCluster({ nodes: 0 }),
  events: { start: (cluster) => void cluster.spawn(writer) },
  states: { a: (cluster) => !isWritten(cluster), b: isWritten },
})
`

export const WRITER_TESTS = { scenario: COMMON + SCENARIO, model: COMMON + MODEL, both: COMMON + SCENARIO + MODEL }

export const UNTAKEN_LINE =
  'Transitions:   writer: 2 of 4 taken; no run took "writing: error: write → backingOff", "backingOff: after 1 s → writing"'

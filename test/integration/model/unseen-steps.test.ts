/** One extra run asks about all the steps of a path that no condition has seen. The warnings are those of one run each. */
import { expect, test } from 'vitest'
import { createMachine } from 'xstate'
import { type Cluster, createCluster } from '#runtime/public-api/index'
import { type ModelTest, runModel } from '#runtime/public-api/testing'

interface System {
  readonly cluster: Cluster
  readonly run: number
  actions: number
  firstResult?: boolean
}
type Conditions = Record<string, (system: System) => boolean>

/** Each action takes effect at once, so no condition is ever false after it. */
const machine = createMachine({
  id: 'chain',
  initial: 'started',
  states: {
    started: { on: { cordon: 'cordoned' } },
    cordoned: { on: { label: 'labelled' } },
    labelled: { on: { note: 'noted' } },
    noted: {},
  },
})
const COMMANDS = { cordon: 'cordon node-1', label: 'label node node-1 x=y', note: 'create configmap note' }
const isBlind = ({ cluster }: System): boolean => cluster.exists('nodes', 'node-1')
const SEEING = {
  started: isBlind,
  cordoned: ({ cluster }: System) => cluster.node('node-1').unschedulable,
  labelled: ({ cluster }: System) => cluster.node('node-1').object?.metadata.labels?.['x'] === 'y',
  noted: ({ cluster }: System) => cluster.exists('configmaps', 'note'),
}

async function judge(states: Conditions, options: Partial<ModelTest<typeof machine, System>> = {}) {
  let runs = 0
  const act = (command: string) => (system: System) => {
    system.cluster.kubectl(command)
    system.actions++
  }
  const { status, warnings } = await runModel({
    machine,
    paths: [[{ type: 'cordon' }, { type: 'label' }, { type: 'note' }]],
    stableFor: 0,
    within: '5s',
    lookAhead: 0,
    setup: (): System => ({ cluster: createCluster({ nodes: 1 }), run: ++runs, actions: 0 }),
    events: { cordon: act(COMMANDS.cordon), label: act(COMMANDS.label), note: act(COMMANDS.note) },
    states: { ...SEEING, ...states },
    ...options,
  })
  expect(status).toBe('passed')
  return { runs, unseen: warnings.flatMap(({ id }) => /^unseen-step:(.*)/.exec(id)?.[1] ?? []) }
}

test.each<[string, Conditions, string[]]>([
  ['no condition is blind', {}, []],
  ['the first is blind', { cordoned: isBlind }, ['cordon']],
  ['the second is blind', { labelled: isBlind }, ['label']],
  ['two are blind', { cordoned: isBlind, noted: isBlind }, ['cordon', 'note']],
  ['a later state notices', { cordoned: isBlind, noted: (s) => SEEING.noted(s) && SEEING.cordoned(s) }, []],
  [
    'a condition keeps its first result',
    {
      cordoned(system) {
        system.firstResult ??= SEEING.cordoned(system)
        return system.firstResult
      },
      noted: isBlind,
    },
    ['note'],
  ],
  [
    'a condition throws before its action',
    {
      labelled: isBlind,
      noted: ({ cluster }) => (cluster.get('configmaps', 'note') as object).constructor === Object,
    },
    ['label'],
  ],
])('exactly the blind steps are reported if %s', async (_, states, expected) => {
  expect((await judge(states)).unseen).toEqual(expected)
})

test('three steps that are seen need one extra run, with its teardown', async () => {
  let teardowns = 0
  const { runs } = await judge({}, { teardown: () => void teardowns++ })
  expect([runs, teardowns]).toEqual([2, 2])
})

test('the run that gives the verdict calls no condition before its action', async () => {
  const earlyCalls: string[] = []
  const watch = (state: keyof typeof SEEING, actions: number) => (system: System) => {
    if (system.run === 1 && system.actions < actions) earlyCalls.push(state)
    return SEEING[state](system)
  }
  await judge({ cordoned: watch('cordoned', 1), labelled: watch('labelled', 2), noted: watch('noted', 3) })
  expect(earlyCalls).toEqual([])
})

test('there is no extra run where async code follows', async () => {
  const result = await judge({ cordoned: isBlind, labelled: isBlind }, { teardown: async () => undefined })
  expect(result).toEqual({ runs: 1, unseen: [] })
})

test('of two equal deadlines, the open one still fires on time', async () => {
  const { failures } = await runModel({
    machine: createMachine({ id: 'single', initial: 'waiting', states: { waiting: {} } }),
    within: '100s',
    stableFor: 0,
    lookAhead: 0,
    setup: () => createCluster({ nodes: 1 }),
    events: {},
    states: { '*': (c) => c.node('node-1').ready, waiting: (c) => c.exists('configmaps', 'none') },
  })
  expect(Math.round((failures[0]?.atMs ?? 0) - createCluster({ nodes: 1 }).now)).toBe(100_000)
})

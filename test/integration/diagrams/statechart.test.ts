import { instance } from '@viz-js/viz'
import { expect, test, vi } from 'vitest'
import { createMachine } from 'xstate'
import { importTool } from '#cli/dev/optional-tools'
import { builtInMachines as machines } from '#machines/catalogue'
import { layoutChartForm } from '#runtime/diagrams/statechart/fit'
import { layoutStatechart } from '#runtime/diagrams/statechart/layout'
import { describeStatechart } from '#runtime/diagrams/statechart/model'
import { renderStatechartSvg } from '#runtime/diagrams/statechart/render-svg'
import { createStatechartView } from '#runtime/diagrams/statechart/view'
import { drawStatechart } from '#runtime/public-api/diagrams'
import { skipWithoutTools } from '#test/support/prerequisites'
import { findGeometryDefects } from './geometry.ts'
import { playerMachine } from './player.ts'

const allMachines = [playerMachine, ...machines]

test.each(['svg', 'mermaid', 'dot', 'plantuml'] as const)(
  '%s shows guards, delays, invocations and history',
  async (format) => {
    const styled = await drawStatechart(playerMachine, { format })
    // An SVG has an element for the event and one for the guard, each in its own style, and one for each line.
    const diagram = styled.replaceAll(/<\/text> ?<text[^>]*>/g, ' ')
    for (const text of [
      'sleep [true]',
      'hasDisc and not isLocked',
      'after 5 s',
      'invoke / readDisc',
      'H*',
      'default',
      'any state',
    ])
      expect(diagram).toContain(text)
  },
)

test.each([{}, { depth: 1 }, { depth: 2 }, { focus: 'playback' }, { detail: true }])(
  'the view %j has no geometry defect',
  async (options) => {
    expect(findGeometryDefects(await layoutStatechart(describeStatechart(playerMachine), options))).toEqual([])
  },
)

test('a state with many targets still fits the screen', async () => {
  const names = Array.from({ length: 16 }, (_, i) => `handlingRequest${i}`)
  const on = Object.fromEntries(names.map((name) => [`${name}.start`, name]))
  const machine = createMachine({
    initial: 'idle',
    states: { idle: { on }, ...Object.fromEntries(names.map((name) => [name, { on: { done: 'idle' } }])) },
  })
  expect(findGeometryDefects(await layoutStatechart(describeStatechart(machine)))).toEqual([])
})

test('depth, focus and detail select what is drawn', async () => {
  const listStates = (svg: string) => [...svg.matchAll(/data-state="([^"]+)"/g)].map(([, path]) => path)
  expect(listStates(await drawStatechart(playerMachine, { depth: 1 }))).toEqual(['loading', 'on', 'standby', 'ejected'])
  expect(listStates(await drawStatechart(playerMachine, { focus: 'sound' }))).toEqual([
    'on.sound',
    'on.sound.audible',
    'on.sound.muted',
  ])
  expect(await drawStatechart(playerMachine)).not.toContain('/ assign')
  expect(await drawStatechart(playerMachine, { detail: true })).toMatch(/&lt;the&gt; &quot;disc.*\/ assign/s)
  await expect(drawStatechart(playerMachine, { focus: 'sond' })).rejects.toThrow('did you mean on.sound?')
  await expect(drawStatechart(playerMachine, { focus: 'muted' })).rejects.toThrow('no states inside; focus on on.sound')
  await expect(drawStatechart(playerMachine, { depth: 0 })).rejects.toThrow('positive integer')
})

test.each([
  ['etcd', 'serving.role.leader'],
  ['node-health', 'known.health.unreachable'],
  ['scheduler', 'loop.scheduling.filtering'],
])('the overview of %s shows %s', async (id, path) => {
  const machine = machines.find((each) => each.id === id) ?? playerMachine
  expect(await drawStatechart(machine, { statechart: true })).toContain(`data-state="${path}"`)
})

test('an overlay highlights active states with their ancestors, and taken transitions', async () => {
  const svg = await drawStatechart(playerMachine, {
    overlay: { activeStates: ['on.sound.muted'], takenTransitions: [0] },
  })
  expect([...svg.matchAll(/active" data-state="([^"]+)"/g)].map(([, path]) => path)).toEqual([
    'on',
    'on.sound',
    'on.sound.muted',
  ])
  expect(svg.match(/class="taken"[^>]*/g)).toEqual(['class="taken" data-transitions="0"'])
})

test.each([false, true])('active, covered and failed differ in more than colour (slide: %s)', async (slide) => {
  const states = { a: { on: { go: 'b' } }, b: { on: { next: 'c' } }, c: { on: { one: 'd', other: 'd' } }, d: {} }
  const covered = { coveredStates: ['a', 'b', 'c'], coveredTransitions: [0, 1, 2] }
  const overlay = { ...covered, activeStates: ['b'], failedStates: ['c'], failedTransitions: [1] }
  const svg = String(await drawStatechart(createMachine({ initial: 'a', states }), { overlay, slide }))
  const listMarks = (state: string) =>
    svg
      .split('\n')
      .find((line) => line.includes(`data-state="${state}"`))
      ?.match(/(?<=mark-)\w+/g)
  expect(Object.keys(states).map(listMarks)).toEqual([['covered'], ['active', 'covered'], ['failed'], null])
  expect(svg.match(/\w+(?=" data-transitions)/g)).toEqual(['covered', 'failed', 'partial'])
  expect(svg).toContain('.uncovered>.line{stroke-dasharray')
})

test.each([
  ['uncovered', [], []],
  ['partial', ['b.first'], [0]],
  ['covered', ['b.first', 'b.second.inner'], [0, 1]],
])('a collapsed box and a merged arrow are both %s', async (result, coveredStates, coveredTransitions) => {
  const inner = { first: {}, second: { initial: 'inner', states: { inner: {} } }, last: { type: 'history' } } as const
  const states = { a: { on: { one: 'b', other: 'b' } }, b: { initial: 'first', states: inner } }
  const overlay = { coveredStates, coveredTransitions }
  const svg = await drawStatechart(createMachine({ initial: 'a', states }), { overlay, depth: 1 })
  expect(svg).toContain(` ${result}" data-state="b"`)
  expect(svg).toContain(`"${result}" data-transitions="0 1"`)
  expect(svg.split('mark mark-partial').length - 1).toBe(result === 'partial' ? 2 : 0)
  expect(svg.includes('partly covered')).toBe(result === 'partial')
})

test('a chart that is fitted to a panel takes the shape of that panel', async () => {
  const states = { a: { on: { go: 'b' } }, b: { on: { go: 'c' } }, c: { on: { go: 'd' } }, d: {} }
  const statechart = describeStatechart(createMachine({ initial: 'a', states }))
  const wide = await layoutChartForm(statechart, '', 'full', { width: 900, height: 200 }, [])
  const tall = await layoutChartForm(statechart, '', 'full', { width: 200, height: 300 }, [])
  expect(wide.width).toBeGreaterThan(wide.height)
  expect(tall.width).toBeLessThan(tall.height)
})

test('createMachine rebuilds every machine from its JSON', async () => {
  for (const machine of allMachines) {
    const rebuilt = createMachine(JSON.parse(await drawStatechart(machine, { format: 'json' })), {
      delays: machine.implementations.delays,
      actions: machine.implementations.actions,
    })
    expect(describeStatechart(rebuilt)).toEqual(describeStatechart(machine))
  }
})

const machinesWithEveryKindOfState = allMachines.filter(({ id }) =>
  ['player', 'etcd', 'deployment', 'kubelet', 'pod-worker'].includes(id),
)

test('Graphviz parses the output for machines with nested, parallel and history states', async () => {
  const graphviz = await instance()
  for (const machine of machinesWithEveryKindOfState)
    for (const depth of [undefined, Infinity])
      expect(graphviz.render(await drawStatechart(machine, { format: 'dot', depth })).status, machine.id).toBe(
        'success',
      )
})

test('Mermaid parses the output for machines with nested, parallel and history states', async (context) => {
  skipWithoutTools(context)
  const { JSDOM } = await importTool<{ JSDOM: new () => { window: { document: object } } }>('jsdom')
  const { window } = new JSDOM()
  vi.stubGlobal('window', window).stubGlobal('document', window.document)
  context.onTestFinished(() => void vi.unstubAllGlobals())
  const { default: mermaid } = await importTool<{ default: { parse(text: string): Promise<unknown> } }>('mermaid')
  for (const machine of machinesWithEveryKindOfState)
    for (const depth of [undefined, Infinity])
      expect(await mermaid.parse(await drawStatechart(machine, { format: 'mermaid', depth })), machine.id).toBeTruthy()
})

test.each(['mermaid', 'plantuml'] as const)('%s has only regions inside a parallel state', async (format) => {
  const machine = createMachine({
    initial: 'held',
    states: {
      held: { on: { resume: 'ready.last' } },
      ready: { type: 'parallel', on: { reset: '.sound' }, states: { last: { type: 'history' }, track: {}, sound: {} } },
    },
  })
  const diagram = await drawStatechart(machine, { format })
  expect(diagram).toMatch(/as s3 \{\s+state "track" as s5\s+--\s+state "sound" as s6\s+\}/)
  expect(diagram).toContain('s2 --> s3 : resume (to H)')
  expect(diagram).toContain('s3 --> s3 : reset (from any state) (to sound)')
})

test.each(['mermaid', 'plantuml'] as const)('%s tells inner states of the same name apart', async (format) => {
  const machine = createMachine({
    id: 'job',
    initial: 'idle',
    states: {
      idle: { on: { A: 'p.a.done', B: 'p.b.done', C: 'p.a.idle' } },
      p: {
        type: 'parallel',
        states: {
          a: { initial: 'idle', states: { idle: {}, done: { on: { D: '#job.idle' } } } },
          b: { initial: 'busy', states: { busy: {}, done: {} } },
        },
      },
    },
  })
  const diagram = await drawStatechart(machine, { format })
  for (const label of ['A (to a.done)', 'B (to b.done)', 'C (to idle)', 'D (from a.done)'])
    expect(diagram).toContain(label)
})

test.each([
  ['on', ['on']],
  ['on.sound', ['on', 'on.sound']],
  [{ on: { sound: 'muted' } }, ['on', 'on.sound', 'on.sound.muted']],
])('an overlay takes the state value %j', async (activeStates, expected) => {
  const svg = await drawStatechart(playerMachine, { overlay: { activeStates } })
  expect([...svg.matchAll(/active" data-state="([^"]+)"/g)].map(([, path]) => path)).toEqual(expected)
})

const busyLamp = createMachine({
  id: 'lamp',
  initial: 'off',
  on: { event1: { actions: 'reply' } },
  states: {
    off: { on: { event2: 'lit', event3: 'lit', event4: 'lit', event5: 'lit' } },
    lit: {
      initial: 'dim',
      on: { event6: { actions: 'reply' } },
      states: { dim: { on: { event7: {}, event8: {}, event9: {}, event10: {} } } },
    },
  },
})
const listEvents = (picture: unknown) => new Set(String(picture).match(/event\d+/g))

test.each([{}, { slide: true }, { format: 'mermaid' }, { format: 'dot' }, { format: 'plantuml' }] as const)(
  "a user's chart names every event with %j",
  async (options) => {
    expect(listEvents(await drawStatechart<boolean>(busyLamp, options)).size).toBe(10)
  },
)

test('a panel names every event, and a focus those of the enclosing states', async () => {
  const layout = await layoutChartForm(describeStatechart(busyLamp), '', 'full', { width: 500, height: 300 }, [])
  expect(listEvents(renderStatechartSvg(layout)).size).toBe(10)
  expect(await drawStatechart(busyLamp, { focus: 'lit' })).toContain('Handled in lamp without a state change: event1')
})

test('active states that would highlight nothing are an error', async () => {
  await expect(drawStatechart(playerMachine, { overlay: { activeStates: 'onn' } })).rejects.toThrow('no state "onn"')
  await expect(drawStatechart(playerMachine, { activeStates: 'on' } as never)).rejects.toThrow('in the overlay')
})

test('a transition from any state says so if inner states handle its event themselves', () => {
  const machine = createMachine({
    id: 'job',
    initial: 'waiting',
    on: { response: '.failed', cancel: '.failed' },
    after: { 1000: '.failed' },
    states: { waiting: { on: { response: 'done' }, after: { 1000: 'done' } }, done: {}, failed: {} },
  })
  const { edges } = createStatechartView(describeStatechart(machine), {})
  const labels = edges.filter(({ source }) => source.startsWith('any')).flatMap((edge) => edge.labels)
  expect(labels.toSorted()).toEqual(['after 1 s', 'cancel', 'response [if unhandled]'])
})

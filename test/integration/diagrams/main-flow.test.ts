import { expect, test } from 'vitest'
import { createMachine } from 'xstate'
import { builtInMachines } from '#machines/catalogue'
import { resolveStateNodes } from '#runtime/actor-system/handles/checked-matches'
import { getComponentMachine } from '#runtime/cluster/statecharts/draw-component'
import { createGenericMachine, GENERIC_MACHINES } from '#runtime/cluster/statecharts/generic-machines'
import { findBuiltInMachine } from '#runtime/cluster/statecharts/machine-name'
import { layoutChartForm, MIN_LEGIBLE_SCALE } from '#runtime/diagrams/statechart/fit'
import { createMainFlowView, layoutFlow } from '#runtime/diagrams/statechart/flow'
import { isReachable } from '#runtime/diagrams/statechart/graph'
import { describeStatechart } from '#runtime/diagrams/statechart/model'
import { renderStatechartSvg } from '#runtime/diagrams/statechart/render-svg'
import { readSvgSize } from '#runtime/diagrams/svg'
import { CONTROL_LOOP } from '#runtime/inspection/pictures/component-boxes'
import { drawStatechart } from '#runtime/public-api/diagrams'
import { findSlideDefects, getPrintedTextPt } from '#test/support/slide-geometry'
import { takeTurns } from '#test/support/soak'
import { findGeometryDefects } from './geometry.ts'

const machines = [...builtInMachines, ...GENERIC_MACHINES.map(createGenericMachine)]
const machinesWithFlow = machines.filter(({ root }) => root.meta?.slide?.states !== undefined)
const deployment = getComponentMachine('deployment')

test('the binding cycle has a main flow', () => {
  expect(machinesWithFlow).toContain(findBuiltInMachine('binding-cycle').machine)
})

// reference-pages.test.ts checks the geometry and the size of print of every flow, so CI lays out a sample here.
test.each(takeTurns(machinesWithFlow, 0, 4))(
  'the main flow of $id is a legible projection of its machine',
  async (machine) => {
    const statechart = describeStatechart(machine)
    const flow = createMainFlowView(statechart) ?? expect.unreachable()
    expect(flow.nodes.filter(({ id, state }) => state && !isReachable(flow.edges, 'initial:', id))).toEqual([])
    expect(() => createMainFlowView({ ...statechart, transitions: [] })).toThrow('no transitions join these steps')

    const layout = await layoutFlow(flow)
    expect(getPrintedTextPt(renderStatechartSvg(layout))).toBeGreaterThanOrEqual(7)
    const defects = findGeometryDefects(layout)
    // A flow usually starts on the left.
    expect(defects.filter((defect) => !defect.endsWith('start at the top'))).toEqual([])
    expect((await drawStatechart(machine, { slide: true })).map(findSlideDefects)).toEqual([[]])
  },
)

test.each(takeTurns(machinesWithFlow, 2, 4))(
  'the main flow of $id fits into Details on a screen of 1,280 × 720',
  async (machine) => {
    // This height leaves Why its question and a few lines.
    const panel = { width: 491, height: 400 }
    const layout = await layoutChartForm(describeStatechart(machine), '', 'flow', panel, [])
    const { width, height } = readSvgSize(renderStatechartSvg(layout))
    expect(Math.min(panel.width / width, panel.height / height)).toBeGreaterThanOrEqual(MIN_LEGIBLE_SCALE)
  },
)

test.each(CONTROL_LOOP.nodes)('the step $title of the control loop is a real state', (step) => {
  const [machineId, state = ''] = step.id.split(':')
  expect(machines.find(({ id }) => id === machineId)?.states).toHaveProperty(state)
})

test.each(['svg', 'mermaid', 'dot', 'plantuml'] as const)(
  '%s has the main flow, or else the overview',
  async (format) => {
    expect(await drawStatechart(deployment, { format })).toContain('Scale up new')
    const overview = await drawStatechart(deployment, { format, statechart: true })
    expect(overview).toContain('rolling »')
    expect(overview).not.toContain('Scale up new')
  },
)

test('a text format collapses the same states as the SVG', async () => {
  const collapsed: (readonly string[])[] = []
  for (const format of ['svg', 'mermaid'] as const)
    await drawStatechart(getComponentMachine('scheduler'), {
      format,
      statechart: true,
      onCollapsed: (paths) => collapsed.push(paths),
    })
  expect(collapsed).toHaveLength(2)
  expect(collapsed[1]).toEqual(collapsed[0])
})

test("a built-in controller draws its work, also after provide, but a user's namesake draws itself", async () => {
  const controller = getComponentMachine('deployment-controller').provide({})
  expect(await drawStatechart(controller, { format: 'dot' })).toContain('Scale up new')
  expect(await drawStatechart(controller, { format: 'json' })).toContain('waitingForCaches')
  expect(await drawStatechart(controller, { overlay: { activeStates: 'running' } })).toContain('waitingForCaches')
  const namesake = createMachine({ id: controller.id, initial: 'mine', states: { mine: {} } })
  expect(await drawStatechart(namesake, { format: 'dot' })).toContain('mine')
})

test('with the option statechart, every built-in machine is drawn itself, by name and as a value', async () => {
  for (const { id } of builtInMachines)
    expect(JSON.parse(await drawStatechart(id, { statechart: true, format: 'json' })).id).toBe(id)
  const controller = getComponentMachine('job-controller')
  expect(await drawStatechart(controller, { statechart: true, format: 'dot' })).toMatch(/^digraph "job-controller"/)
})

test.each([
  ['deployment', 'Scale up new', 'the state is named "rolling.scalingUpNew"'],
  ['deployment', 'scale up new: within maxSurge', 'the state is named "rolling.scalingUpNew"'],
  ['node-health', 'Ready', 'the state is named "known.health.healthy"'],
  ['node-health', 'unreachable', 'Did you mean "known.health.unreachable"?'],
  ['deployment', 'Scale', 'Its states are: '],
])('in %s, the state "%s" is refused with: %s', (id, name, advice) => {
  expect(() => resolveStateNodes(getComponentMachine(id), name, 'matches')).toThrow(advice)
})

test('a caption is refused as the focus', async () => {
  await expect(drawStatechart(deployment, { focus: 'Recreate' })).rejects.toThrow(
    'the state is named "recreating.scalingDownOld"',
  )
})

/** The wording of a component's boxes, which `orrery draw` and the inspector share. */

import { type Component, type ComponentPart, findComponent } from '#machines/components'
import type { ComponentBox } from '#runtime/diagrams/component'
import type { StatechartView, StatechartViewNode } from '#runtime/diagrams/statechart/view'

export function createPartBox(component: Component, part: ComponentPart): ComponentBox {
  const box = { ...part, count: part.count === 'one' ? 'one per process' : part.count }
  // The runtimes share the machine `containerd`, but each goes by its own name.
  if (findComponent(part.machine)?.name === part.machine) return { ...box, title: component.name }
  return box
}

/** Turns the box of the main machine into that of one of its parallel regions. */
export const toRegionBox = (main: ComponentBox, path: string, purpose: string): ComponentBox => ({
  ...main,
  title: path.split('.').at(-1),
  purpose,
  count: '',
  group: 'In parallel with this flow',
})

/** The box that a controller manager has in place of a main machine. */
export const CONTROL_LOOP_BOX: ComponentBox = {
  machine: 'work-queue',
  title: 'The control loop',
  purpose: 'Most controllers follow these steps; a few compare on a timer instead',
  count: 'one for each controller',
}

/** @param id The machine and the state that the step stands for. */
const createStep = (id: string, title: string, details: string): StatechartViewNode => ({
  id,
  kind: 'state',
  parent: undefined,
  title,
  body: [details],
})
const WATCH = createStep('reflector:watching', 'Watch', 'keep a cache of the objects')
const QUEUE = createStep('work-queue:running', 'Queue', 'each affected object once')
const COMPARE = createStep('reconciler:deciding', 'Compare', 'what exists with what is desired')
const ACT = createStep('reconciler:writing', 'Act', 'create, update or delete')

/** The flow of a controller manager. It passes through three machines, so it is not the `meta.slide` of any. */
export const CONTROL_LOOP: StatechartView = {
  title: 'The control loop',
  focus: '',
  isSlide: true,
  nodes: [WATCH, QUEUE, COMPARE, ACT],
  edges: [
    { source: WATCH.id, target: QUEUE.id, labels: ['a change'], transitions: [] },
    { source: QUEUE.id, target: COMPARE.id, labels: ['next object'], transitions: [] },
    { source: COMPARE.id, target: ACT.id, labels: ['they differ'], transitions: [] },
    { source: ACT.id, target: QUEUE.id, labels: ['retry after a failure'], transitions: [] },
    { source: ACT.id, target: WATCH.id, labels: ['the result is a change'], transitions: [] },
  ],
  notes: [],
}

/** Draws a Kubernetes component from the table of components and the built-in machines. */
import type { AnyStateMachine } from 'xstate'
import { createPartBox, toRegionBox } from '#inspection/component-boxes'
import { COMPONENTS, type Component, type ComponentPart, findComponent } from '#inspection/components'
import { builtInMachines } from '#machines/catalogue'
import {
  type ComponentBox,
  type ComponentPicture,
  layoutComponentFlow,
  renderComponentSvg,
  toComponentFigure,
  toComponentView,
} from '#runtime/diagrams/component'
import { DiagramOptionsError } from '#runtime/diagrams/errors'
import { describeStatechart } from '#runtime/diagrams/statechart/model'
import { TEXT_RENDERERS } from '#runtime/diagrams/statechart/render-text'
import { checkDiagramOptions, type Drawing, type PageOptions, renderSlides } from '#runtime/diagrams/steps'

export interface DrawComponentOptions<Slide = boolean | undefined> extends PageOptions<Slide> {
  /** Default `'svg'`. `'json'` lists the machines with their purposes and numbers. `'html'` needs `slide`. */
  readonly format?: 'svg' | 'mermaid' | 'dot' | 'plantuml' | 'json' | 'html' | undefined
  /** Returns the URL of a machine's statechart, given its id. Without it, the boxes are not links. */
  readonly linkTo?: ((machineId: string) => string) | undefined
}

/**
 * Draws what a Kubernetes component does: the flow of its main machine, and a box for each of its other machines,
 * with its purpose and its number. Reflectors, API clients and event recorders are left out.
 *
 * @param name Such as `kubelet`, `kube-apiserver`, `scheduler`, `kcm` or `cri-o`, in any case.
 * @throws {DiagramOptionsError} When the name is unknown, or an option does not apply.
 * @example
 * const [svg] = await drawComponent('kubelet', { slide: true })
 */
export async function drawComponent<Slide extends boolean | undefined = undefined>(
  name: string,
  options: DrawComponentOptions<Slide> = {},
): Promise<Drawing<Slide>> {
  const component = findComponent(String(name))
  if (component === undefined)
    throw new DiagramOptionsError(
      `no component "${name}"; choose from ${COMPONENTS.map((each) => each.name).join(', ')}, or pass a machine to drawStatechart`,
    )
  checkDiagramOptions('machine', 'component', options)
  const { format = 'svg', slide } = options
  if (format === 'json') return `${JSON.stringify(component, undefined, 2)}\n` as Drawing<Slide>
  const picture = await createPicture(component, options)
  if (format !== 'svg' && format !== 'html') {
    const text = TEXT_RENDERERS[format](toComponentView(picture))
    return (slide ? [text] : text) as Drawing<Slide>
  }
  if (slide) return renderSlides([toComponentFigure(picture)], options)
  return renderComponentSvg(picture, options) as Drawing<Slide>
}

/** Returns a machine that the table of components names. */
export const getComponentMachine = (machineId: string): AnyStateMachine =>
  builtInMachines.find(({ id }) => id === machineId) as AnyStateMachine

async function createPicture(component: Component, options: DrawComponentOptions): Promise<ComponentPicture> {
  const { name, purpose, process, main, parts, regions = {} } = component
  const boxes = parts.map((part) => toBox(component, part, options))
  let note = `Each box is a state machine: orrery draw NAME --statechart. For how the process boots: orrery draw ${process} --statechart.`
  if (parts.length === 0) note = `All of this is one state machine: orrery draw ${process} --statechart.`
  const picture = { title: name, purpose, boxes, note: options.slide ? undefined : note }
  if (main === undefined) return picture
  const mainBox = toBox(component, main, options)
  for (const [path, work] of Object.entries(regions)) boxes.push(toRegionBox(mainBox, path, work))
  const flow = await layoutComponentFlow(describeStatechart(getComponentMachine(main.machine)))
  return { ...picture, main: { ...mainBox, flow } }
}

function toBox(component: Component, part: ComponentPart, { slide, linkTo }: DrawComponentOptions): ComponentBox {
  const { machine, worker } = part
  const status = worker && !slide ? `Runs ${worker.machine}, ${worker.count}` : undefined
  // Most controllers share the statechart of a work queue, so the worker's says more.
  const box = { ...createPartBox(component, part), status, href: linkTo?.(worker?.machine ?? machine) }
  if (component.main !== undefined) return box
  // Every controller of a manager runs once, so only the numbers of their workers differ.
  if (slide) return { ...box, title: machine.replace(/-controller$/, ''), count: '' }
  return { ...box, count: '', status: status ?? box.count }
}

/** The wording of a component's boxes, which `orrery draw` and the inspector share. */
import type { ComponentBox } from '#runtime/diagrams/component'
import { type Component, type ComponentPart, findComponent } from './components.ts'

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

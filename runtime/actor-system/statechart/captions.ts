/** A main flow shows captions in place of the names of states, so a reader may take one for the other. */
import type { AnyStateMachine } from 'xstate'
import { formatStatePath, listStateNodes } from './coverage.ts'

interface CaptionedState {
  readonly path: string
  readonly name: string
  readonly slide: { readonly states?: Readonly<Record<string, string>> } | undefined
}

/** Returns a clause that names the real state if `text` is a caption or its heading, in any case. */
export function explainCaption(states: readonly CaptionedState[], text: string): string | undefined {
  if (states.some(({ name }) => name === text)) return undefined
  const isMeant = (caption: string) => `${caption}: `.toLowerCase().startsWith(`${text}: `.toLowerCase())
  const paths = states.flatMap((owner) => {
    const inner = states.filter(({ path }) => owner.path === '' || path.startsWith(`${owner.path}.`))
    return Object.entries(owner.slide?.states ?? {})
      .filter(([, caption]) => isMeant(caption))
      .flatMap(([key]) => inner.find(({ path }) => path === key) ?? inner.find(({ name }) => name === key) ?? [])
      .map(({ path }) => `"${path}"`)
  })
  if (paths.length === 0) return undefined
  return `"${text}" is only a label in the diagram of the main flow; the state is named ${paths.join(' or ')}`
}

/** Applies {@link explainCaption} to the states of a machine. */
export function explainMachineCaption(machine: AnyStateMachine, text: string): string | undefined {
  const states = listStateNodes(machine).map((node) => ({
    path: node.parent === undefined ? '' : formatStatePath(node),
    name: node.key,
    slide: node.meta?.slide,
  }))
  return explainCaption(states, text)
}

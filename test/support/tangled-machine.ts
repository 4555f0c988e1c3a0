/** A machine that is slow to draw: its picture fits a screen, has crossings, and is slightly too large for a page. */

interface StateConfig {
  readonly id: string
  readonly on: Record<string, { target: string; guard?: string; actions?: string }[]>
}

const STATES = 'idle queued loading checking waiting running paused retrying draining saving failed closed'.split(' ')
const EVENTS =
  'START STOP RETRY CANCEL TIMEOUT PAYMENT_FAILED RESUME RESET APPROVE REJECT CONNECTION_LOST UPDATE'.split(' ')

/** Returns 12 states, two of them compound. Each leads to the next one, and to two that a fixed seed chooses. */
export function createTangledMachineConfig() {
  let seed = 7_920
  const draw = (limit: number): number => (seed = (seed * 48_271) % 2_147_483_647) % limit
  const pick = (names: readonly string[]): string => names[draw(names.length)] as string

  const states = STATES.map((id, i): StateConfig => {
    const on: StateConfig['on'] = {}
    for (let exit = 0; exit < 3; exit++) {
      const target = `#${exit === 0 ? STATES[(i + 1) % STATES.length] : pick(STATES)}`
      const transitions = (on[pick(EVENTS)] ??= [])
      const guard = draw(3) === 0 ? { guard: `is${pick(STATES)}` } : {}
      transitions.push({ target, ...guard, ...(draw(4) === 0 && { actions: 'notify' }) })
    }
    for (const transitions of Object.values(on))
      for (const transition of transitions.slice(0, -1)) transition.guard ??= `has${pick(STATES)}`
    return { id, on }
  })
  const group = (children: readonly StateConfig[]) => ({
    initial: children[0]?.id as string,
    states: Object.fromEntries(children.map((child) => [child.id, child])),
  })
  const nest = (parent: number) => ({
    ...(states[parent] as StateConfig),
    ...group(states.slice(parent + 1, parent + 4)),
  })
  return { id: 'tangled', ...group([...states.slice(0, 1), nest(1), nest(5), ...states.slice(9)]) }
}

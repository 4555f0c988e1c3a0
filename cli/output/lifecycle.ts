/** Writes an object's observed states as an XState machine that `conformsTo` and `orrery conform` accept. */
import type { ObservedLifecycle } from '#runtime/testing/lifecycle/observe'
import { toSanitizedJson } from './filter.ts'

export function renderLifecycleMachine({ config }: ObservedLifecycle, format: 'json' | 'ts'): string {
  const json = toSanitizedJson(config, 2)
  return format === 'json'
    ? `${json}\n`
    : `import { createMachine } from 'xstate'\n\nexport default createMachine(${json})\n`
}

/** Reconstructs an actor's context and timers from the patches in a trace. */

import type { FieldChange } from '#base/collections/field-changes'
import type { ActorContextPatch, ClusterTrace } from './trace.ts'

export interface TracedActorState {
  readonly context: unknown
  /** What the actor's latest step changed. */
  readonly changes: readonly FieldChange[]
  readonly timers: readonly { readonly key: string; readonly dueMs: number }[]
}

export function getActorState(trace: ClusterTrace, actor: number, step: number): TracedActorState {
  const root: Record<string, unknown> = {}
  const timers = new Map<string, number>()
  let changes: FieldChange[] = []
  for (const id of trace.actors[actor]?.steps ?? []) {
    if (id > step) break
    const details = trace.getDetails(id)
    changes = (details.patches ?? []).map((patch) => applyPatch(root, patch))
    for (const [key, dueMs = -1] of details.timers ?? []) timers.set(key, dueMs)
  }
  return {
    context: root.context,
    changes: changes.filter(
      ({ path, before, after }) => path !== '' && JSON.stringify(before) !== JSON.stringify(after),
    ),
    timers: [...timers].filter(([, dueMs]) => dueMs > trace.getTimeMs(step)).map(([key, dueMs]) => ({ key, dueMs })),
  }
}

function applyPatch(root: Record<string, unknown>, [path, after]: ActorContextPatch): FieldChange {
  let parent = root
  let key = 'context'
  for (const next of path) {
    const child = Object.hasOwn(parent, key) ? parent[key] : undefined
    // The recorder may have abbreviated this value; its later changes are still shown.
    if (typeof child !== 'object' || child === null) parent[key] = child === undefined ? {} : { '…': child }
    parent = parent[key] as Record<string, unknown>
    key = next
  }
  const before = Object.hasOwn(parent, key) ? parent[key] : undefined
  if (after === undefined) delete parent[key]
  else parent[key] = after
  return { path: path.join('.'), before, after }
}

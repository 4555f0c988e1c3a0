/** Converts a machine to a JSON configuration that XState's `createMachine` accepts. */
import type { AnyStateNode, AnyTransitionDefinition } from 'xstate'
import { mapValues } from '#actor-model/base/collections'
import { formatActions, formatGuard, formatInvocation } from './model.ts'

/** Guards, actions and invoked actors become names, to be supplied with `machine.provide`. Context is omitted. */
export function toMachineConfig(node: AnyStateNode): object {
  const { id, type, history, target, description, entry, exit, after = {} } = node.config
  const remaining = new Map(node.transitions)
  const take = (eventType: string) => {
    const transitions = remaining.get(eventType)
    remaining.delete(eventType)
    return transitions?.map(toTransitionConfig)
  }
  return omitEmpty({
    id,
    type,
    history,
    target,
    description,
    tags: node.tags,
    meta: selectDrawnMeta(node.meta),
    initial: node.type === 'compound' ? node.initial.target[0]?.key : undefined,
    entry: toActionConfigs(entry),
    exit: toActionConfigs(exit),
    invoke: node.invoke.map((invocation) =>
      omitEmpty({
        id: invocation.id,
        src: formatInvocation(node, invocation),
        onDone: take(`xstate.done.actor.${invocation.id}`),
        onError: take(`xstate.error.actor.${invocation.id}`),
        onSnapshot: take(`xstate.snapshot.${invocation.id}`),
      }),
    ),
    onDone: take(`xstate.done.state.${node.id}`),
    after: Object.fromEntries(Object.keys(after).map((delay) => [delay, take(`xstate.after.${delay}.${node.id}`)])),
    on: Object.fromEntries([...remaining.keys()].map((eventType) => [eventType, take(eventType)])),
    always: node.always?.map(toTransitionConfig),
    states: mapValues(node.states, (child) => toMachineConfig(child)),
  })
}

const toTransitionConfig = ({ target, guard, actions, reenter, description }: AnyTransitionDefinition): object =>
  omitEmpty({
    target: target?.map(
      ({ machine, path }) => `#${[machine.id, ...path].map((key) => key.replaceAll('.', '\\.')).join('.')}`,
    ),
    guard: typeof guard === 'function' ? formatGuard(guard) : guard,
    actions: toActionConfigs(actions),
    reenter,
    description,
  })

const toActionConfigs = (actions: unknown): unknown[] =>
  [actions ?? []]
    .flat()
    .flatMap((action): unknown[] => (typeof action === 'function' ? formatActions(action) : [action]))

const omitEmpty = (fields: Record<string, unknown>): object =>
  Object.fromEntries(
    Object.entries(fields).filter(([, value]) => value && (typeof value !== 'object' || Object.keys(value).length > 0)),
  )

/** Keeps the fields that pictures read. The others may hold functions or secrets. */
function selectDrawnMeta(
  meta: { readonly slide?: object; readonly transient?: boolean } | undefined,
): object | undefined {
  const { slide, transient } = meta ?? {}
  if (slide === undefined && transient === undefined) return undefined
  return { ...(slide && { slide }), ...(transient && { transient }) }
}

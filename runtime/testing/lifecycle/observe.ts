/** Derives a statechart from the changes of state that objects went through. */

import * as v from 'valibot'
import { type AnyStateMachine, createMachine } from 'xstate'
import { checkArguments } from '#actor-model/options/arguments'
import { formatRoundedDuration } from '#actor-model/options/duration'
import { parseOptions } from '#actor-model/options/parse'
import { closedObject, functionSchema } from '#base/schema'
import type { ApiObject } from '#protocol/objects'
import type { Cluster } from '#runtime/cluster/cluster'
import { clusterSchema } from '#runtime/cluster/create'
import type { ObjectReference } from '#runtime/cluster-state/names/object-name'
import { parseObjectQuery } from '#runtime/cluster-state/names/query-arguments'
import {
  type ListOptions,
  namespaceSchema,
  rejectTextAsOptions,
  SELECTOR_CURES,
  selectorEntries,
} from '#runtime/cluster-state/names/selection'
import type { ResourceTypes } from '#runtime/cluster-state/queries/resource-types'
import { type StateChange, StateTracker } from '#runtime/inspection/lifecycle/history'
import { ABSENT, DELETED, type StateFunction } from '#runtime/inspection/lifecycle/states'
import { omitSecretValues } from '#runtime/inspection/redaction/redact'
import { watchVersions } from './watch-cluster.ts'

/**
 * The options of `observeLifecycle` and `conformsTo`. With a selector, a change of state is considered only if the
 * object matches the selector after that change.
 */
export interface LifecycleOptions<T = ApiObject> extends ListOptions {
  /**
   * Returns the name of an object's state. For a custom resource, the default is taken from its phase or its status
   * conditions. For the defaults of other kinds, see docs/guides/lifecycles.md.
   */
  readonly state?: StateFunction<T> | undefined
}

const lifecycleOptionsSchema = closedObject(
  { state: v.optional(functionSchema<StateFunction>()), namespace: v.optional(namespaceSchema), ...selectorEntries },
  SELECTOR_CURES,
)

/** Parses a kind or the name of one object, and `LifecycleOptions`. */
export function parseLifecycleQuery(call: string, cluster: Cluster, kindOrName: unknown, options: unknown = {}) {
  rejectTextAsOptions(call, options)
  const { state, ...listOptions } = parseOptions(lifecycleOptionsSchema, options, call)
  return { state, query: parseObjectQuery(call, [kindOrName, listOptions], cluster) }
}

/** The changes from one state to another that one writer made. */
export interface ObservedTransition {
  /** The previous state, or `Absent` if the object was created. */
  readonly from: string
  readonly to: string
  /** The component, user or field manager, if known. */
  readonly writer: string | undefined
  readonly count: number
  /** The median time spent in `from` before this transition, in milliseconds, if known. */
  readonly medianMs: number | undefined
}

/** The result of `observeLifecycle`: the states and transitions that have been seen so far. */
export interface Lifecycle {
  /** The observed statechart, for `conformsTo` or `drawStatechart`. Each event is named after its target state. */
  readonly machine: AnyStateMachine
  /** The observed transitions, in the order in which they first occurred. */
  readonly transitions: readonly ObservedTransition[]
}

interface Edge {
  readonly from: string
  readonly to: string
  readonly label: string
}

type TransitionStats = Pick<ObservedTransition, 'from' | 'to' | 'writer'> & {
  count: number
  readonly durationsMs: number[]
}

export class ObservedLifecycle implements Lifecycle {
  readonly id: string
  private readonly statsByTransition = new Map<string, TransitionStats>()
  private readonly existingStates = new Set<string>()

  constructor(kind: string) {
    this.id = `${kind} lifecycle`
  }

  add(change: StateChange): void {
    const { writer, afterMs } = change
    const from = change.from?.[0] ?? (writer === undefined ? undefined : ABSENT)
    const [to] = change.to
    this.existingStates.add(from ?? to)
    if (from === undefined || from === to) return
    const key = JSON.stringify([from, to, writer])
    const stats = this.statsByTransition.getOrInsertComputed(key, () => ({
      from,
      to,
      writer,
      count: 0,
      durationsMs: [],
    }))
    stats.count++
    if (afterMs !== undefined) stats.durationsMs.push(afterMs)
  }

  get transitions(): ObservedTransition[] {
    return [...this.statsByTransition.values()].map(({ durationsMs, ...transition }) => ({
      ...transition,
      medianMs: findMedian(durationsMs),
    }))
  }

  get machine(): AnyStateMachine {
    return createMachine(this.config)
  }

  /** The argument of `createMachine`, as JSON data. */
  get config() {
    const edges = this.listEdges()
    const names = [...listReachableStates(ABSENT, edges)].sort((a, b) => Number(a === DELETED) - Number(b === DELETED))
    const states = Object.fromEntries(names.map((name) => [name, toStateConfig(name, edges)]))
    return { id: this.id, initial: ABSENT, states }
  }

  /** Lists the observed transitions, plus edges from `Absent` to states that were seen but never seen being entered. */
  private listEdges(): Edge[] {
    const edges = this.transitions.map((each) => ({ from: each.from, to: each.to, label: formatEdgeLabel(each) }))
    const countReachable = (state: string): number => listReachableStates(state, edges).size
    for (const to of [...this.existingStates].sort((a, b) => countReachable(b) - countReachable(a)))
      if (!listReachableStates(ABSENT, edges).has(to)) edges.push({ from: ABSENT, to, label: 'first seen here' })
    return edges
  }
}

function findMedian(values: readonly number[]): number | undefined {
  const sorted = values.toSorted((a, b) => a - b)
  const middle = (sorted.length - 1) / 2
  const lower = sorted[Math.floor(middle)]
  const upper = sorted[Math.ceil(middle)]
  if (lower === undefined || upper === undefined) return undefined
  return (lower + upper) / 2
}

function toStateConfig(name: string, edges: readonly Edge[]) {
  const outgoing = edges.filter(({ from }) => from === name)
  const toTransition = (to: string) => ({
    target: needsStateId(to) ? `#${toStateId(to)}` : to,
    meta: { label: outgoing.flatMap((edge) => (edge.to === to ? edge.label : [])).join('; ') },
  })
  return {
    ...(needsStateId(name) && { id: toStateId(name) }),
    ...(outgoing.length > 0 && { on: Object.fromEntries(outgoing.map(({ to }) => [to, toTransition(to)])) }),
    ...(outgoing.length === 0 && name === DELETED && { type: 'final' as const }),
  }
}

/** Whether a transition must refer to this state by ID, because XState would parse `.` or `#` in its name. */
const needsStateId = (name: string): boolean => /[.#\\]/.test(name)
const toStateId = (name: string): string => encodeURIComponent(name).replaceAll('.', '%2E')

/** For example `kubelet ×3 (median 4s in state)`. The word `after` is avoided, because it denotes a timeout in a statechart. */
function formatEdgeLabel({ writer, count, medianMs }: ObservedTransition): string {
  const prefix = count > 1 ? 'median ' : ''
  const timeInState = medianMs !== undefined && `(${prefix}${formatMedian(medianMs)} in state)`
  return [writer, `×${count}`, timeInState].filter(Boolean).join(' ')
}

/** A median of 0 becomes `<1s`, because watch logs have only whole seconds. */
function formatMedian(ms: number): string {
  if (ms === 0) return '<1s'
  return formatRoundedDuration(ms)
}

/** Lists the states that are reachable from `start`, in breadth-first order. */
function listReachableStates(start: string, edges: readonly Edge[]): Set<string> {
  const reachable = new Set([start])
  for (const state of reachable) for (const { from, to } of edges) if (from === state) reachable.add(to)
  return reachable
}

/**
 * Observes the states that the objects of a resource go through from now on. It sees every stored revision, and does
 * not affect the run. Copies of the cluster from `fork()` are not observed. If you observe Secrets, your `state`
 * function gets them with their values redacted.
 *
 * @param resource Any name that kubectl accepts, such as `pods` or `pvc`, or one object, such as `pod/web-0`.
 * @throws {UsageError} When the API does not serve the resource, or an option is invalid.
 * @example
 * const lifecycle = observeLifecycle(cluster, 'pods')
 * cluster.apply(manifests)
 * cluster.waitForReady()
 * const svg = await drawStatechart(lifecycle.machine)
 */
export function observeLifecycle<R extends keyof ResourceTypes>(
  cluster: Cluster,
  resource: R,
  options?: LifecycleOptions<ResourceTypes[R]>,
): Lifecycle
export function observeLifecycle<T extends ApiObject = ApiObject>(
  cluster: Cluster,
  resource: ObjectReference,
  options?: LifecycleOptions<T>,
): Lifecycle
export function observeLifecycle(cluster: Cluster, resource: unknown, options?: unknown): Lifecycle {
  checkArguments('observeLifecycle(cluster, resource, options)', arguments, [clusterSchema])
  const { state, query } = parseLifecycleQuery('observeLifecycle', cluster, resource, options)
  const watch = watchVersions(cluster, query)
  const tracker = new StateTracker(state)
  const lifecycle = new ObservedLifecycle(query.resource.kind)
  const update = (): void => {
    const versions = watch.take().map((version) => ({ ...version, object: omitSecretValues(version.object) }))
    for (const change of versions.flatMap((version) => tracker.add(version))) lifecycle.add(change)
  }
  update()
  cluster.clock.addObserver(update)
  return lifecycle
}

/** The table of fault kinds. To add a kind, add an entry to the file of its family in `kinds/`, and its fields to `fields.ts`. */

import * as v from 'valibot'
import { type Duration, formatElapsedTime, toMilliseconds } from '#actor-model/options/duration'
import { parseFaultFields, requireFaultKind } from '#actor-model/options/faults'
import { durationSchema } from '#actor-model/options/parse'
import { UsageError } from '#actor-model/options/usage-error'
import { closedObject } from '#base/schema'
import { getRole, resolveComponentName } from '#runtime/cluster-state/names/component-name'
import type { ClusterHosts } from '#runtime/cluster-state/topology/node-membership'
import {
  nameSchema,
  type RequestFilter,
  requestFilterSchema,
  type TableEntry,
  wholeNumberSchema,
} from './definition.ts'
import type { FaultFieldsByKind } from './fields.ts'
import { CACHE_FAULTS } from './kinds/caches.ts'
import { CLIENT_FAULTS } from './kinds/clients.ts'
import { CLOUD_FAULTS } from './kinds/cloud.ts'
import { HOST_FAULTS } from './kinds/hosts.ts'
import { checkLinkEnds, NETWORK_FAULTS } from './kinds/network.ts'
import { OBJECT_FAULTS } from './kinds/objects.ts'
import { DNS_FAULTS } from './kinds/pod-network.ts'
import { POD_FAULTS } from './kinds/pods.ts'
import { PROCESS_FAULTS } from './kinds/processes.ts'
import { RACE_FAULTS } from './kinds/races.ts'
import { REQUEST_FAULTS } from './kinds/requests.ts'
import { OPERATOR_CONTROLLER } from './senders.ts'
import { checkRequestFilter, describeRequests } from './targets.ts'

export const FAULT_TABLE = {
  ...PROCESS_FAULTS,
  ...HOST_FAULTS,
  ...POD_FAULTS,
  ...NETWORK_FAULTS,
  ...DNS_FAULTS,
  ...OBJECT_FAULTS,
  ...REQUEST_FAULTS,
  ...RACE_FAULTS,
  ...CACHE_FAULTS,
  ...CLIENT_FAULTS,
  ...CLOUD_FAULTS,
}

/** The name of a kind of fault. See docs/reference/faults.md. */
export type FaultKind = keyof typeof FAULT_TABLE
/** Every kind of fault. */
export const FAULT_KINDS = Object.keys(FAULT_TABLE) as readonly FaultKind[]

/** @internal */
export const listFaultKinds = (): typeof FAULT_KINDS => FAULT_KINDS

/** Starts a fault when a request reaches an API server or an external system, before the server handles it, or when it leaves the user's own program. */
export interface RequestTrigger {
  readonly request: RequestFilter
  /**
   * Counts only the requests of a component, such as `job-controller` or `kubelet/node-1`, or of your own program. Here
   * the suffix `-controller` is optional. `operator` is any external client.
   * A request that passes the load balancer starts the fault there.
   */
  readonly controller?: string | undefined
  /** Which matching request, counted from the injection. Default 1. */
  readonly nth?: number | undefined
  /** Drops the request that starts the fault, so that a `crash` happens just before it is sent. Default false. */
  readonly before?: boolean | undefined
  /** How long after the request the fault starts. Default 0. */
  readonly delay?: Duration | undefined
}
/** Starts a fault just before a timer of a spawned actor fires. The searches use it to crash an actor late in a wait. */
export interface TimerTrigger {
  /** The spawned actor, by its id or its address. The timers of its children count as its own. */
  readonly actor: string
  /** The timer as a failure names it: `'after 40m in renewer.valid'`, `'delayed EVENT'` or `'stub NAME'`. */
  readonly timer: string
  /** Which firing, counted from the injection. Default 1. */
  readonly nth?: number | undefined
}
/** Ties a generated fault to an action of the script, so that it stays there when shrinking changes the times. */
interface FaultAnchor {
  /** Which action, or which event of a model's path, counted from 1. The start of the script is 0. */
  readonly action: number
  /** How long after that action the fault starts. A trigger instead counts its requests or timers from the action. Default 0. */
  readonly offset?: Duration | undefined
}
export interface FaultTiming {
  /** Set by a search: the seed with which the fault chooses its target among the user's code that runs at its start. */
  readonly aim?: number | undefined
  /** Set by a search. In a test's `faults`, it takes precedence over a time in `start`, which tells what happened in a run. */
  readonly anchor?: FaultAnchor | undefined
  /** A simulated time since power-on, a delay after the injection, or a trigger. Default: now. */
  readonly start?: Duration | { readonly after: Duration } | RequestTrigger | TimerTrigger | undefined
  /** Default: until the fault is ended. Instantaneous kinds, such as `crash`, ignore it; `delete` and those with `pods` reject it. */
  readonly duration?: Duration | undefined
}

/**
 * A fault, as JSON data: its `kind`, the fields of that kind, and optionally when it starts (`start`) and how long it
 * lasts (`duration`). All kinds and their fields are listed in docs/reference/faults.md#kinds.
 *
 * @example
 * const fault: Fault = { kind: 'partition', from: 'node-1', to: 'cp-1', start: { after: '10s' }, duration: '1m' }
 */
export type Fault<K extends FaultKind = FaultKind> = {
  [Kind in K]: { readonly kind: Kind } & Readonly<FaultFieldsByKind[Kind]> & FaultTiming
}[K]

type AnyFaultDefinition = TableEntry<object, never>
export const getFaultDefinition = (kind: FaultKind): AnyFaultDefinition => FAULT_TABLE[kind] as AnyFaultDefinition

export function getFaultBehaviour(fault: Pick<Fault, 'kind'>): AnyFaultDefinition {
  const definition = getFaultDefinition(fault.kind)
  return 'pods' in fault ? (definition.inPods ?? definition) : definition
}

/** Returns the fields of a kind, with and without `pods`. */
export function getAllFaultFields(kind: FaultKind): v.ObjectEntries {
  const { fields, inPods } = getFaultDefinition(kind)
  return { ...fields, ...inPods?.fields }
}

const anchorSchema = closedObject({
  action: wholeNumberSchema(0),
  offset: v.optional(v.union([v.number(), durationSchema])),
})

const startSchema = v.lazy((start) => {
  if (typeof start !== 'object' || start === null) return durationSchema
  if ('timer' in start || 'actor' in start)
    return closedObject({ actor: nameSchema, timer: nameSchema, nth: v.optional(wholeNumberSchema(1)) })
  return 'after' in start
    ? closedObject({ after: durationSchema })
    : closedObject({
        request: requestFilterSchema,
        controller: v.optional(nameSchema),
        nth: v.optional(wholeNumberSchema(1)),
        before: v.optional(v.boolean()),
        delay: v.optional(durationSchema),
      })
})

/** @throws {UsageError} For a name such as `pod-kill`, whose nearest kind would be a misleading suggestion. */
export function rejectChaosToolName(name: unknown): void {
  if (/^(pod|container|node)-|chaos$/i.test(String(name)))
    throw new UsageError(
      `unknown fault kind "${name}"; see "Coming from Chaos Mesh or Litmus" in docs/reference/faults.md`,
    )
}

/** @throws {UsageError} When the kind is unknown. */
export function parseFaultKind(name: unknown): FaultKind {
  rejectChaosToolName(name)
  return requireFaultKind(name, FAULT_KINDS)
}

const FIELD_CURES: Readonly<Record<string, string>> = {
  code: 'an HTTP status is "status", and an exit code is "exitCode"',
  labelSelector: "write pods: { labelSelector: 'app=web' }",
  fieldSelector: "write pods: { fieldSelector: 'spec.nodeName=node-1' }",
}

/** @throws {UsageError} When the kind or a field is unknown, or a field is missing or invalid. */
export function parseFault(input: unknown): Fault {
  rejectChaosToolName((input as Partial<Fault> | undefined)?.kind)
  const getFields = (kind: FaultKind): v.ObjectEntries => ({
    ...selectFields(kind, input as Fault),
    aim: v.optional(v.number()),
    anchor: v.optional(anchorSchema),
    start: v.optional(startSchema),
    duration: v.optional(durationSchema),
  })
  return resolveComponentNames(parseFaultFields(input, FAULT_KINDS, getFields, FIELD_CURES) as Fault)
}

/** Spells components as their addresses do, so that reports and repairs see one name for each. */
function resolveComponentNames(fault: Fault): Fault {
  if (!('process' in fault) || fault.process === undefined) return fault
  const process = resolveComponentName(fault.process)
  if ('apiserver' in fault) return { ...fault, process, apiserver: resolveComponentName(fault.apiserver) }
  return { ...fault, process }
}

function selectFields(kind: FaultKind, input: Fault): v.ObjectEntries {
  const { inPods, positional } = getFaultDefinition(kind)
  const [target = ''] = positional
  if (inPods !== undefined && target in input === 'pods' in input)
    throw new UsageError(`${kind}: give either ${target} or pods${target in input ? ', not both' : ''}`)
  if (inPods !== undefined && target === 'from') checkLinkEnds(input)
  return getFaultBehaviour(input).fields
}

export const getTrigger = ({ start }: FaultTiming): RequestTrigger | undefined =>
  typeof start === 'object' && 'request' in start ? start : undefined

export const getTimerTrigger = ({ start }: FaultTiming): TimerTrigger | undefined =>
  typeof start === 'object' && 'timer' in start ? start : undefined

/** Returns the request or the timer that starts a fault, or undefined if the fault starts at a time. */
export const getAnyTrigger = (fault: FaultTiming): RequestTrigger | TimerTrigger | undefined =>
  getTrigger(fault) ?? getTimerTrigger(fault)

/** @throws {UsageError} When the fault cannot act in the cluster, or names something that the cluster does not have. */
export function checkFault(fault: Fault, cluster: ClusterHosts): void {
  const definition = getFaultBehaviour(fault)
  const rejectsDuration = definition.isInstant && ('pods' in fault || fault.kind === 'delete')
  if (rejectsDuration && toMilliseconds(fault.duration ?? 0) > 0)
    throw new UsageError(
      `${fault.kind} happens once and has no duration; to keep pods out of service for a time, use pause or fail-probe`,
    )
  const skipReason = definition.findSkipReason?.(cluster)
  if (skipReason !== undefined) throw new UsageError(skipReason)
  definition.check?.(fault, cluster)
  checkRequestFilter(getTrigger(fault)?.request ?? {}, cluster)
}

/** Describes a fault with its duration and trigger but not its start time, such as `power off node-1 for 5s`. */
export function describeFault(fault: Fault): string {
  const definition = getFaultBehaviour(fault)
  const parts = [definition.describe(fault)]
  if ('times' in fault && fault.times !== undefined) parts.push(fault.times === 1 ? 'once' : `${fault.times} times`)
  if ('skip' in fault && fault.skip) parts.push(`after skipping ${fault.skip}`)
  if (fault.duration !== undefined && !definition.isInstant)
    parts.push(`for ${formatElapsedTime(Math.round(toMilliseconds(fault.duration)))}`)
  const trigger = getAnyTrigger(fault)
  if (trigger === undefined) return parts.join(' ')
  parts.push('timer' in trigger ? describeTimerTrigger(fault, trigger) : describeRequestTrigger(fault, trigger))
  if (fault.anchor?.action) parts.push(`in step ${fault.anchor.action}`)
  return parts.join(' ')
}

function describeTimerTrigger(fault: Fault, { actor, timer, nth = 1 }: TimerTrigger): string {
  const isOwn = 'process' in fault && fault.process === actor
  const subject = isOwn ? `its timer "${timer}"` : `the timer "${timer}" of ${actor}`
  return `just before ${subject} fires${nth === 1 ? '' : ` (occurrence ${nth})`}`
}

function describeRequestTrigger(fault: Fault, trigger: RequestTrigger): string {
  const { nth = 1, request, controller } = trigger
  const parts: string[] = []
  const crashesManager =
    fault.kind === 'crash' && 'process' in fault && getRole(fault.process) === 'kube-controller-manager'
  const isFromSimulation = controller !== undefined && controller !== OPERATOR_CONTROLLER
  if (crashesManager && isFromSimulation) parts.push('(which hosts your controllers and the built-in ones)')
  const requests = describeRequests(request)
  // The sender is named below, so its user would only lengthen the line.
  const namesSender = isFromSimulation && controller !== request.user
  const ownRequests = namesSender ? describeRequests({ ...request, user: undefined }) : requests
  const affectsItsTrigger =
    ('times' in fault || fault.kind === 'downtime') && describeRequests(fault as RequestFilter) === requests
  parts.push(
    affectsItsTrigger ? `at occurrence ${nth}` : `${describeMoment(trigger)} request ${nth} of: ${ownRequests}`,
  )
  if (controller !== undefined && controller !== request.user) parts.push(`from ${controller}`)
  return parts.join(' ')
}

function describeMoment({ before, delay }: RequestTrigger): string {
  if (delay !== undefined) return `starting ${formatElapsedTime(toMilliseconds(delay))} after`
  return before ? 'before' : 'at'
}

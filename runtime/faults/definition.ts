/**
 * The types and helpers with which the files in kinds/ define each kind of fault. Start with `FaultBehaviour`. A kind
 * acts in one or more of three ways:
 * - Its `plan` returns effects. An effect changes one target, such as the power of a host, and most are reverted when
 *   the fault ends. Several faults can hold the same target: see `afterLastFault` and `toPreviousValue`.
 * - Its `interceptor` sees the matching requests, and can answer, withhold or drop them.
 * - Its `onLocalMessage` sees the messages within a process.
 *
 * `injected` is a fault's count of how often it has acted.
 */

import * as v from 'valibot'
import type { EventObject } from 'xstate'
import type { Address, Effect, Recipient } from '#actor-model/contract'
import { nameSchema } from '#actor-model/options/faults'
import { closedObject } from '#base/schema'
import type { CallFault } from '#machines/container/node-process/types'
import type { ApiRequest, ApiVerb, WatchEvents } from '#protocol/api'
import type { ExternalRequest } from '#protocol/external-system'
import type { Pod } from '#protocol/objects'
import type { EventQueueItem, ExternalOperation } from '#runtime/actor-system/actor-system'
import type { ClusterHosts } from '#runtime/cluster-state/topology/node-membership'

/** `'script'` is the user. `'generated'` is a strategy, such as random search. */
export type FaultOwner = 'script' | 'generated'

export interface FaultContext extends ClusterHosts {
  /** The ID of the fault, or 0 during a repair such as `faults.heal()`. */
  readonly faultId: number
  readonly owner: FaultOwner
  /** Whether the fault has lasted its whole duration. False when it is ended early. */
  readonly hasExpired: boolean
  /** The fault as reports describe it. Empty during a repair. */
  readonly description: string
  /** Returns whether an active fault has an effect on the target. */
  isHeld(target: string): boolean
  /** Adds up the values of the active effects on the target. */
  sumValues(target: string): number
  /** Sends a request on behalf of the fault. The response is passed to `findRejection`. */
  call(server: Address, request: EventObject): void
  /** Counts the fault as injected, for an effect with `isShownBy` that has acted without any message. */
  markInjected(): void
}

/** An effect of another active fault on the same target. */
export interface RemainingEffect {
  readonly value: FaultEffect['value']
  apply(): void
  markInjected(): void
}

/** What a fault does to one target. Forks share effects, so the functions must not capture a cluster. */
export interface FaultEffect {
  /** Such as `power node-1`. Effects on the same target compose, whatever their kinds. */
  readonly target: string
  readonly value?: string | number
  /** The affected pod, with which the effect ends. A fault ends with its last effect unless it covers future pods. */
  readonly pod?: Pod
  /** Returns whether the effect has ended. Default: whether `pod` has. */
  isOver?(cluster: ClusterHosts): boolean
  /** Returns whether a message reveals the effect. If set, the fault counts as injected only after such a message. */
  isShownBy?(item: EventQueueItem, faultId: number): boolean
  apply(context: FaultContext): void
  /** @param remaining The other effects on the target, oldest first. */
  revert?(context: FaultContext, remaining: readonly RemainingEffect[]): void
  /** The actor that forgets the effect when it restarts, and how to restore the effect then. */
  readonly keptBy?: { readonly address: Address; restore(context: FaultContext): void }
}

export interface FaultScope {
  readonly cluster: ClusterHosts
  /** The effects of the active fault. */
  readonly effects: readonly FaultEffect[]
  /** The first request that the fault has acted on. */
  readonly firstRequest?: EventObject | undefined
}

/** A call, stream or packet, as its server sees it. */
export interface Exchange<Request> {
  readonly cluster: ClusterHosts
  /** The `value` of the fault's first effect. */
  readonly value: FaultEffect['value']
  readonly request: Request
  readonly client: Address
  readonly number: number
  readonly faultId: number
  /** Performs effects as the server, such as a response. */
  perform(effects: readonly Effect[]): void
  /** Delivers a request to the server, without further faults. */
  forward(request: Request): void
  /** Withholds the current message for `ms`, and at most until the fault is ended. */
  withhold(ms?: number): void
  /** Reports that the current message is lost without notice. */
  reportLoss(): void
  /** Calls `onResponse` for each response. */
  followResponses(): void
  /** Ends the fault. */
  end(): void
  /** Ends the fault, without counting this exchange in `injected`. */
  abandon(): void
}

/** How a fault acts on requests. Each handler returns whether the message is delivered. */
export interface Interceptor<F, Request = ApiRequest> {
  /** The types of the requests. */
  readonly types: readonly ('api.request' | 'cloud.request' | 'external.request' | 'cri.request' | 'packet')[]
  matches(fault: F, request: Request, scope: FaultScope): boolean
  /** Returns whether a matching request would fail without the fault too, so that it does not count as injected. */
  failsAnyway?(fault: F, request: Request, scope: FaultScope): boolean
  /** If set, a watch does not count as injected. Each of its events counts that passes this test and is not delivered. */
  countsEvent?(event: EventObject): boolean
  onRequest(fault: F, exchange: Exchange<Request>): boolean
  onResponse?(fault: F, exchange: Exchange<Request>, response: EventObject): boolean
  /** Takes the place of both handlers for a program's outgoing request. Without it, the fault spares those. */
  onProgramCall?(fault: F, request: ExternalRequest, owner: FaultOwner): CallFault
  /** Returns whether programs cannot connect to `system`, which is a `host:port`. */
  refusesConnection?(fault: F, system: string): boolean
  /** Calls `onRequest` for the streams that are open at the start, and applies in addition to other faults. */
  readonly includesOpenStreams?: true
  /** A withheld request is never executed. When the fault ends, its connection is reset. */
  readonly losesWithheldRequests?: true
}

/** The choices of one random fault. The same label yields the same choice. */
export interface RandomChoices {
  pick<T>(label: string, options: readonly T[]): T
  /** Selects one of the user's workloads, which is chosen only when the fault starts. */
  readonly pods: { readonly random: number }
  /** A control plane host or a worker. */
  readonly host: string
  /** Any other host. */
  readonly peer: string
  readonly workers: readonly string[]
  readonly cluster: ClusterHosts
  /** Returns a Node's capacity in bytes, or 0 if it is unknown. */
  getCapacity(node: string, resource: 'memory' | 'ephemeral-storage'): number
}

/** The fields of a fault, given their schemas. */
export type Input<E extends v.ObjectEntries> = v.InferInput<v.ObjectSchema<E, undefined>>

/** What a fault does. */
export interface FaultBehaviour<F, Request = ApiRequest> {
  /** The fault happens at once, and has nothing to revert. */
  readonly isInstant?: true
  /** The fault's effects do not appear in timelines, so its start and end are reported as separate events. */
  readonly isAnnounced?: true
  /** The fault changes how pods respond. That may show only after many requests, so idle time is not skipped. */
  readonly affectsTraffic?: true
  /** Whether `inject` lets the actors react within the same instant, so that the next call finds a replacement node. */
  readonly awaitsReactions?: true
  describe(fault: F): string
  /** Whether an instant fault that starts now ends an instance that nothing restarts. */
  isLasting?(fault: F, cluster: ClusterHosts): boolean
  /** Returns why the kind cannot act in this cluster. */
  findSkipReason?(cluster: ClusterHosts): string | undefined
  /** @throws {UsageError} When the fault names something that the cluster does not have. */
  check?(fault: F, cluster: ClusterHosts): void
  /** Returns the process without which the fault would do nothing. It must be running if a script starts the fault now. */
  getRequiredProcess?(fault: F): Address
  /** Returns what the fault does if it starts now. Without effects and an interceptor, it does not fire. */
  plan?(fault: F, context: FaultContext): readonly FaultEffect[]
  /** Called when a container has been created, with the pods of the present effects. Effects on new targets are added. */
  replan?(fault: F, cluster: ClusterHosts, pods: readonly Pod[]): readonly FaultEffect[]
  readonly interceptor?: Interceptor<F, Request>
  /** Returns why a request that an effect has sent with `call` failed. Only successes count as `injected`. */
  findRejection?(response: EventObject): string | undefined
  /** Sees each message within a process before it is delivered. Returns whether the fault acted on it. */
  onLocalMessage?(fault: F, item: EventQueueItem, cluster: ClusterHosts): boolean
}

export interface FaultDefinition<F, Request = ApiRequest> extends FaultBehaviour<F, Request> {
  /** One line for help texts and the guide. */
  readonly summary: string
  /** The fields that the command line takes as arguments, in order. */
  readonly positional: readonly string[]
  /** The cluster may not recover, so random search uses the kind only if it is named. */
  readonly isDestructive?: true
  /** The `process` must be an actor from `cluster.spawn`, so the inspector offers the fault for no other. */
  readonly needsSpawnedActor?: true
  /** The entry that applies instead to a fault with `pods`, which then replaces the first positional field. */
  readonly inPods?: TableEntry<object, never>
  /** How many workers `pickRandom` needs. While the cluster has fewer, a random fault of this kind is left out. */
  readonly minRandomWorkers?: 1 | 2
  /** Returns why the kind has no random target that the cluster survives. */
  findRandomSkipReason?(cluster: ClusterHosts): string | undefined
  /** Returns undefined if these choices lead to no target. Absent if the kind needs a chosen request or client. */
  pickRandom?(random: RandomChoices): F | undefined
  /** Like `pickRandom`, for `--faults pods`. It is also used if the kind is named and has no `pickRandom`. */
  pickRandomForPods?(random: RandomChoices): F | undefined
}

/** Returns an entry of the fault table. `fields` are the schemas of everything but `kind`, `start` and `duration`. */
export const defineFault = <const E extends v.ObjectEntries, Request = ApiRequest>(
  fields: E,
  definition: NoInfer<Omit<FaultDefinition<Input<E>, Request>, 'interceptor'>> & {
    readonly interceptor?: Interceptor<NoInfer<Input<E>>, Request>
  },
): typeof definition & { readonly fields: E } => ({ fields, ...definition })

export type TableEntry<F, Request = ApiRequest> = FaultDefinition<F, Request> & { readonly fields: v.ObjectEntries }

/** Keeps the union out of the inferred declarations, where its order would depend on what the compiler has checked before. */
export interface TableEntryWithPods<A, B> extends TableEntry<A | B> {}

/** Returns an entry that acts as `inPods` if the fault has `pods`, and otherwise as `base`. */
export function orInPods<A extends object, B extends object, Request>(
  base: TableEntry<A>,
  inPods: TableEntry<B, Request>,
): TableEntryWithPods<A, B> {
  const { summary, pickRandomForPods } = inPods
  return { ...base, summary: `${base.summary} ${summary}`, inPods, pickRandomForPods } as unknown as TableEntry<A | B>
}

export const operate =
  (operation: ExternalOperation) =>
  ({ system }: ClusterHosts): void =>
    void system.operate(operation)

/**
 * Tells a running actor of a fault before any message that is sent later can arrive. The message comes from the
 * actor's own process, so it crosses no network, and no other fault can delay or drop it.
 */
export function tellActor<E extends EventObject>(
  { system }: ClusterHosts,
  actor: Recipient<E>,
  event: NoInfer<E>,
): void {
  const process = system.incarnation(actor)?.process
  if (process !== undefined) system.send<E>(actor, event, process)
}

/** Starts a further fault, with the owner of the one that is being applied or reverted. */
export function injectNested({ system, owner }: FaultContext, fault: object): void {
  const event = { type: 'inject', fault, owner, isNested: true }
  system.operate({ op: 'fault', event })
}

/** The `isShownBy` of an effect that no message reveals. Its fault counts only through `markInjected` or another effect. */
export const isNeverShown = (): boolean => false

/** Whether an event of a watch tells of a changed object, or of the end of the watch. A bookmark tells of neither. */
export const isWatchChange = (event: EventObject): boolean =>
  event.type !== 'watch.events' || (event as WatchEvents).changes.length > 0

type Action = (context: FaultContext) => void

/** Returns a `revert` for a state, which lasts until the target's last fault ends. */
export const afterLastFault =
  (recover: Action): NonNullable<FaultEffect['revert']> =>
  (context, remaining) => {
    if (remaining.length === 0) recover(context)
  }

/** Returns a `revert` for a value: that of the latest remaining fault returns, or else the normal one. */
export const toPreviousValue =
  (reset: Action): NonNullable<FaultEffect['revert']> =>
  (context, remaining) => {
    const latest = remaining.at(-1)
    if (latest === undefined) reset(context)
    else latest.apply()
  }

export { nameSchema }

export function wholeNumberSchema(min: number, max = 1e9) {
  const message = ({ received }: v.BaseIssue<unknown>) =>
    `must be a whole number from ${min} to ${max}, not ${received}`
  return v.pipe(v.number(message), v.integer(message), v.minValue(min, message), v.maxValue(max, message))
}

const VERBS: readonly ApiVerb[] = ['get', 'list', 'watch', 'create', 'update', 'patch', 'delete', 'deletecollection']

/** An optional field with a description, which makes it a flag of `orrery control fault`. */
export const describedField = <S extends v.GenericSchema>(schema: S, description: string) =>
  v.pipe(v.optional(schema), v.description(description))

export const WATCH_FILTER_FIELDS = {
  resource: describedField(nameSchema, 'affect only requests for this resource, such as pods or deploy'),
  namespace: describedField(
    v.string(),
    'affect only requests in this namespace, which excludes lists and watches of all namespaces',
  ),
  user: describedField(nameSchema, 'affect only the requests of this user'),
  userAgent: describedField(v.string(), 'affect only external clients whose User-Agent header contains this text'),
  clients: describedField(
    v.picklist(['external', 'components']),
    'affect only "external" clients, which connect to orrery serve, or only "components", which are all simulated clients except the administrator',
  ),
}
export const REQUEST_FILTER_FIELDS = {
  verb: describedField(v.picklist(VERBS), 'affect only requests with this API verb, such as create'),
  ...WATCH_FILTER_FIELDS,
  subresource: describedField(
    v.string(),
    'affect only requests for this subresource, such as status; "" means the resource itself',
  ),
  name: describedField(nameSchema, 'affect only requests for the object with this name'),
}
/** With `system`, a filter selects the calls to an external system, or those that programs make to `host:port` or answer on `:port`, instead of API requests. */
export const CALL_FILTER_FIELDS = { system: v.optional(nameSchema), call: v.optional(nameSchema) }
export const requestFilterSchema = closedObject({ ...REQUEST_FILTER_FIELDS, ...CALL_FILTER_FIELDS })
/** Selects API requests or external calls. A request must match every field that is set. */
export type RequestFilter = v.InferInput<typeof requestFilterSchema>

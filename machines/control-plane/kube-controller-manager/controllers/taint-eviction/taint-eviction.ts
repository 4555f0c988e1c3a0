/**
 * Evicts pods that do not tolerate their node's NoExecute taints (pkg/controller/tainteviction/taint_eviction.go). Pods
 * are looked up by node, and re-evaluated only when taints, tolerations or their node change.
 */
import { setup } from 'xstate'
import { SortedMap } from '#actor-model/base/sorted-map'
import { type Address, createActionHelpers, type Effect, initialContext, send, spawn } from '#actor-model/contract'
import { semanticEqual } from '#base/collections/equality'
import type { CacheDelta, ControllerInput, InformerCache, InformerCacheChanged } from '#protocol/cache'
import { type core, type Node, objectKey, type Pod } from '#protocol/objects'
import { type PodEvictionInput, podEvictionActor, type TaintEvictionEndedEvent } from './messages.ts'
import { getMinTolerationTimeMs, NO_EXECUTE } from './toleration-time.ts'

interface Context extends ControllerInput {
  readonly nodesSynced: boolean
  readonly podsSynced: boolean
  /** The NoExecute taints by node name. Nodes without any are omitted. */
  readonly taints: SortedMap<readonly core.Taint[]>
  readonly pods: SortedMap<Pod>
  readonly podsByNode: SortedMap<SortedMap<Pod>>
  /** The UIDs of the pods that have an eviction actor, by pod key. */
  readonly evictions: SortedMap<string>
}
type Events = InformerCacheChanged | TaintEvictionEndedEvent
type Decision = readonly [change: Partial<Context>, effects: readonly Effect[]]

const { update, updateWithEffects, when } = createActionHelpers<Context, Events>()

export const taintEvictionControllerMachine = setup({
  types: { context: {} as Context, events: {} as Events, input: {} as ControllerInput },
  guards: {
    'all caches synced': when(({ nodesSynced, podsSynced }) => nodesSynced && podsSynced),
    'nodes changed': when('cache.changed', (_, { resource }) => resource === 'nodes'),
  },
  actions: {
    'mark node cache synced': update('cache.changed', () => ({ nodesSynced: true })),
    'store pod cache': update('cache.changed', (_, { cache }) => ({
      podsSynced: true,
      pods: cache.objects as SortedMap<Pod>,
      podsByNode: (cache as InformerCache<Pod>).indexes.node ?? SortedMap.of<SortedMap<Pod>>(),
    })),
    'process pods on tainted nodes': updateWithEffects((context, _, { self }) => processTaintedNodes(context, self)),
    'handle node taint changes': updateWithEffects('cache.changed', (context, { deltas }, { self }) =>
      handleNodeUpdates(context, deltas as readonly CacheDelta<Node>[], self),
    ),
    'handle pod changes': updateWithEffects('cache.changed', (context, { cache, deltas }, { self }) =>
      handlePodUpdates(context, cache as InformerCache<Pod>, deltas as readonly CacheDelta<Pod>[], self),
    ),
    'remove finished eviction': updateWithEffects('eviction.ended', (context, { pod, uid }, { self }) =>
      handleEvictionEnded(context, pod, uid, self),
    ),
  },
}).createMachine({
  id: 'taint-eviction-controller',
  description: 'Spawns and cancels one eviction actor per affected pod.',
  context: initialContext((input: ControllerInput) => ({
    ...input,
    nodesSynced: false,
    podsSynced: false,
    taints: SortedMap.of<readonly core.Taint[]>(),
    pods: SortedMap.of<Pod>(),
    podsByNode: SortedMap.of<SortedMap<Pod>>(),
    evictions: SortedMap.of<string>(),
  })),
  initial: 'waitingForCaches',
  states: {
    waitingForCaches: {
      on: {
        'cache.changed': [
          { guard: 'nodes changed', actions: ['mark node cache synced', 'handle node taint changes'] },
          { actions: 'store pod cache' },
        ],
      },
      always: { guard: 'all caches synced', target: 'watching' },
    },
    watching: {
      entry: 'process pods on tainted nodes',
      on: {
        'cache.changed': [
          { guard: 'nodes changed', actions: 'handle node taint changes' },
          { actions: 'handle pod changes' },
        ],
        'eviction.ended': { actions: 'remove finished eviction' },
      },
    },
  },
})

const NO_TAINTS: readonly core.Taint[] = []
const getNoExecuteTaints = (node: Node | undefined): readonly core.Taint[] =>
  (node?.spec?.taints ?? NO_TAINTS).filter(({ effect }) => effect === NO_EXECUTE)

function handleNodeUpdates(context: Context, deltas: readonly CacheDelta<Node>[], self: Address): Decision {
  let next = context
  const effects: Effect[] = []
  for (const { key, previous, current } of deltas) {
    const taints = getNoExecuteTaints(current)
    if (semanticEqual(taints, getNoExecuteTaints(previous))) continue
    next = { ...next, taints: taints.length === 0 ? next.taints.delete(key) : next.taints.set(key, taints) }
    const [change, newEffects] = processPodsOnNode(next, key, taints, self)
    next = { ...next, ...change }
    effects.push(...newEffects)
  }
  return [{ taints: next.taints, evictions: next.evictions }, effects]
}

function processTaintedNodes(context: Context, self: Address): Decision {
  let next = context
  const effects: Effect[] = []
  context.taints.forEach((taints, node) => {
    const [change, newEffects] = processPodsOnNode(next, node, taints, self)
    next = { ...next, ...change }
    effects.push(...newEffects)
  })
  return [{ evictions: next.evictions }, effects]
}

function processPodsOnNode(context: Context, node: string, taints: readonly core.Taint[], self: Address): Decision {
  let next = context
  const effects: Effect[] = []
  context.podsByNode.get(node)?.forEach((pod) => {
    const [change, newEffects] = processPodOnNode(next, pod, taints, self)
    next = { ...next, ...change }
    effects.push(...newEffects)
  })
  return [{ evictions: next.evictions }, effects]
}

function handlePodUpdates(
  context: Context,
  cache: InformerCache<Pod>,
  deltas: readonly CacheDelta<Pod>[],
  self: Address,
): Decision {
  let next: Context = {
    ...context,
    pods: cache.objects,
    podsByNode: cache.indexes.node ?? SortedMap.of<SortedMap<Pod>>(),
  }
  const effects: Effect[] = []
  for (const { key, previous, current } of deltas) {
    const isReplaced = previous !== undefined && previous.metadata.uid !== current?.metadata.uid
    if (isReplaced && next.evictions.has(key)) effects.push(cancelEviction(self, key))
    else if (current === undefined) continue
    else if (previous === undefined || isRelevantPodUpdate(previous, current)) {
      const taints = next.taints.get(current.spec.nodeName ?? '')
      if (taints === undefined) continue
      const [change, newEffects] = processPodOnNode(next, current, taints, self)
      next = { ...next, ...change }
      effects.push(...newEffects)
    }
  }
  return [{ pods: next.pods, podsByNode: next.podsByNode, evictions: next.evictions }, effects]
}

const isRelevantPodUpdate = (previous: Pod, now: Pod): boolean =>
  previous.metadata.uid !== now.metadata.uid ||
  previous.spec.nodeName !== now.spec.nodeName ||
  !semanticEqual(previous.spec.tolerations, now.spec.tolerations)

/** Schedules, cancels or expedites the pod's eviction. */
function processPodOnNode(context: Context, pod: Pod, taints: readonly core.Taint[], self: Address): Decision {
  const { evictions } = context
  const key = objectKey(pod)
  const isScheduled = evictions.has(key)
  const afterMs =
    taints.length === 0 ? Number.POSITIVE_INFINITY : getMinTolerationTimeMs(taints, pod.spec.tolerations ?? [])
  if (afterMs === Number.POSITIVE_INFINITY) return [{}, isScheduled ? [cancelEviction(self, key)] : []]
  // A running eviction timer is never rescheduled.
  if (isScheduled) return [{}, afterMs === 0 ? [evictImmediately(self, key)] : []]
  const { apiserver, user, recorder, reflectors } = context
  const uid = pod.metadata.uid ?? ''
  const input: PodEvictionInput = { apiserver, user, recorder, reflectors, pod: key, uid, afterMs, controller: self }
  return [{ evictions: evictions.set(key, uid) }, [spawn(podEvictionActor.under(self, key), 'pod-eviction', input)]]
}

const cancelEviction = (self: Address, pod: string): Effect =>
  send(podEvictionActor.under(self, pod), { type: 'eviction.cancelled' })
const evictImmediately = (self: Address, pod: string): Effect =>
  send(podEvictionActor.under(self, pod), { type: 'toleration.ended' })

/** Removes the finished eviction and evaluates any pod that was recreated with the same name. */
function handleEvictionEnded(context: Context, key: string, uid: string, self: Address): Decision {
  const evictions = context.evictions.delete(key)
  const pod = context.pods.get(key)
  const taints = context.taints.get(pod?.spec.nodeName ?? '')
  if (pod === undefined || taints === undefined || pod.metadata.uid === uid) return [{ evictions }, []]
  const [change, effects] = processPodOnNode({ ...context, evictions }, pod, taints, self)
  return [{ evictions, ...change }, effects]
}

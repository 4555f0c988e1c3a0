/**
 * Finds the stale fields of an object: those whose controller is not running, and that disagree with what they
 * summarize. After `faults.stop('replicaset-controller')`, for example, a Deployment's `available` can be trusted until
 * one of its pods is gone.
 *
 * The pods' own status can be wrong too. Only the node lifecycle controller marks the pods of a dead node as not ready.
 * While it cannot react, a pod without a running container therefore counts as not ready. While it can, the minute that
 * it takes is ordinary behaviour, which correct tests meet. While the API is down, a pod is also compared with the
 * status that its kubelet is waiting to write.
 */

import { formatObjectId } from '#api/assumptions/assumption'
import { findResourceByAlias } from '#api/schema/schema'
import { resolveFeatures } from '#api/versions/features'
import { isPodReady } from '#client/controller/pod-utils'
import type { ApiObject, Pod } from '#protocol/objects'
import { MIRROR_POD_ANNOTATION } from '#protocol/static-pods'
import { withoutReportingReads } from '#runtime/actor-system/handles/reads'
import type { Cluster } from '#runtime/cluster/cluster'
import { findController } from '#runtime/cluster-state/names/component-instances'
import { readContext } from '#runtime/cluster-state/queries/actor-context'
import type { ObjectRead } from '#runtime/cluster-state/queries/reads'
import { listCurrentControlPlanes } from '#runtime/cluster-state/topology/control-planes'
import { listScheduledFaults } from '#runtime/faults/schedule'
import { comparePod, type FieldValues, SUMMARIZED_KINDS } from './actual-status.ts'
import { compareWithKubelet } from './unwritten-status.ts'

/** What a test has read pods from: the view of an object, as in `deployment('web').pods`, or a query for pods. */
export type PodSource = Pick<ObjectRead, 'resource' | 'namespace' | 'name'>

/** `actual` is the value that the controller would write. */
export interface StaleField extends FieldValues {
  /** Names the controller, the object and the field. */
  readonly problem: string
  /** Whether the pods of `source` can show that the field is stale. A check that reads them may be testing just that. */
  readonly isShownBy: (source: PodSource) => boolean
  /** Whether the pod's kubelet has the actual value, and cannot write it. */
  readonly isUnwritten?: boolean
}

/**
 * Whether a test that has just ended may have meant to read a stale field. Nothing beside a pod shows that its status is
 * frozen, so a test of that ends the outage, after which the status catches up.
 */
export const mayBeMeant = ({ isUnwritten }: StaleField, cluster: Cluster): boolean =>
  isUnwritten === true && cluster.reader.isServing

/** No two objects of these kinds share a pod. */
const SEPARATE_WORKLOADS = ['Deployment', 'StatefulSet', 'DaemonSet', 'Job']

const NODE_CONTROLLER = 'node-lifecycle-controller'

const CANNOT_WRITE = 'the control plane cannot write'

const CONTROLLERS = [
  NODE_CONTROLLER,
  ...new Set([...SUMMARIZED_KINDS.values()].flatMap(({ controllers }) => controllers)),
]

export const STALE_STATUS_ADVICE = {
  why: 'An object keeps its last status meanwhile, so a workload can look healthy although it is down.',
  fix: "end the fault before the check, or check the requests from traffic(…) in place of a status. To test that a workload's status is frozen, also read its pods, as in deployment('web').pods.length.",
}

/** The fields that are outside the `status` of their objects. */
const TOP_LEVEL_FIELDS = ['subsets', 'endpoints']

/** Compares objects with the present state. Time must not pass while an instance is used. */
export class StaleFields {
  private readonly cluster: Cluster
  private readonly isStopped: (controller: string) => boolean
  private readonly known = new Map<ApiObject, ReadonlyMap<string, StaleField>>()
  private knownDeadPods: ReadonlySet<string | undefined> | undefined

  /**
   * Returns undefined unless a controller is down or cannot write during a fault of the test. A random fault alone does
   * not count, because the test cannot foresee it, and it ends by itself.
   */
  static find(cluster: Cluster): StaleFields | undefined {
    const { system } = cluster
    const hasFault = listScheduledFaults(system).some(({ owner, status }) => owner === 'script' && status === 'active')
    if (!hasFault) return undefined
    const hosts = listCurrentControlPlanes(system, cluster.options)
    const { isServing } = cluster.reader
    const isWorking = (address: string): boolean => {
      const process = system.incarnation(address)?.process
      return isServing && process !== undefined && !system.internals.paused.has(process)
    }
    const isStopped = (role: string): boolean => {
      const addresses = hosts.map((host) => `${role}/${host}`)
      return !addresses.some(isWorking) && addresses.some((address) => findController(system, address))
    }
    return CONTROLLERS.some(isStopped) ? new StaleFields(cluster, isStopped) : undefined
  }

  private constructor(cluster: Cluster, isStopped: (controller: string) => boolean) {
    this.cluster = cluster
    this.isStopped = isStopped
  }

  /** Checks a field of the view of `object`, such as `available`, that has given `value`. */
  findInView(object: ApiObject, field: string, value: unknown): StaleField | undefined {
    const stale = this.list(object).get(field)
    // The view of a CronJob gives the length of its list `active`.
    const isLength = typeof value === 'number' && Array.isArray(stale?.actual)
    return isLength ? { ...stale, actual: stale.actual.length } : stale
  }

  /** Like `findInView`, for a read that only names its object. */
  findInRead({ resource, namespace, name, field, value }: ObjectRead): StaleField | undefined {
    const { reader } = this.cluster
    const object = withoutReportingReads(() => {
      const info = findResourceByAlias(reader.profile, resource)
      return info === undefined || name === undefined ? undefined : reader.find(info, name, namespace)
    })
    return object && this.findInView(object, field, value)
  }

  /**
   * Returns an API object, or a copy of it whose stale fields give the result of `read`.
   *
   * @param options.addsMissingFields Whether the copy also gets the fields that only the actual status has. The `in`
   *   operator shows them, so a copy for the test's script must not have them.
   */
  intercept(
    object: ApiObject,
    read: (stale: StaleField, stored: unknown) => unknown,
    { addsMissingFields }: { readonly addsMissingFields: boolean },
  ): ApiObject {
    const fields = this.list(object)
    if (fields.size === 0) return object
    const copy = { ...object }
    for (const [name, stale] of fields) {
      const path = TOP_LEVEL_FIELDS.includes(name) ? [name] : ['status', ...name.split('.')]
      const field = path.pop() as string
      const holder = copyAlongPath(copy, object, path)
      if (holder === undefined) continue
      if (!addsMissingFields && !(field in holder)) continue
      const stored = Reflect.get(holder, field)
      Object.defineProperty(holder, field, { get: () => read(stale, stored), enumerable: field in holder })
    }
    return copy
  }

  private list(object: ApiObject): ReadonlyMap<string, StaleField> {
    return this.known.getOrInsertComputed(
      object,
      () => new Map([...this.listUnwritten(object), ...this.compare(object)]),
    )
  }

  private listUnwritten(object: ApiObject): [string, StaleField][] {
    const { reader, system } = this.cluster
    if (object.kind !== 'Pod' || isCustomResource(object) || reader.isServing) return []
    return withoutReportingReads(() => compareWithKubelet(system, object as Pod)).map(([field, values]) => {
      const problem = describeStaleField(CANNOT_WRITE, object, field, values)
      return [field, { ...values, problem, isShownBy: () => false, isUnwritten: true }]
    })
  }

  private compare(object: ApiObject): ReadonlyMap<string, StaleField> {
    const fields = new Map<string, StaleField>()
    const isPod = object.kind === 'Pod'
    const kind = isPod ? { controllers: [], compare: comparePod } : SUMMARIZED_KINDS.get(object.kind)
    if (kind === undefined || isCustomResource(object)) return fields
    const { deadPods } = this
    const controller = kind.controllers.find(this.isStopped) ?? (deadPods.size > 0 ? NODE_CONTROLLER : undefined)
    if (controller === undefined) return fields
    const { reader, options, system } = this.cluster
    const clockMs = system.options.epochMs + system.now
    const source = { reader, features: resolveFeatures(options), clockMs, deadPods }
    const comparison = withoutReportingReads(() => kind.compare(object as never, source))
    const isShownBy = (source: PodSource): boolean => !isPod && !this.isOtherWorkload(object, source)
    const cause = reader.isServing ? `${controller} is not running` : CANNOT_WRITE
    for (const [field, values] of Object.entries(comparison)) {
      if (values.stored === values.actual) continue
      fields.set(field, { ...values, problem: describeStaleField(cause, object, field, values), isShownBy })
    }
    return fields
  }

  private get deadPods(): ReadonlySet<string | undefined> {
    const find = () => (this.isStopped(NODE_CONTROLLER) ? findDeadPods(this.cluster) : new Set<string>())
    this.knownDeadPods ??= withoutReportingReads(find)
    return this.knownDeadPods
  }

  private isOtherWorkload({ kind, metadata }: ApiObject, { resource, namespace, name }: PodSource): boolean {
    const sourceKind = findResourceByAlias(this.cluster.reader.profile, resource)?.kind ?? ''
    const isSame = sourceKind === kind && namespace === metadata.namespace && name === metadata.name
    return !isSame && SEPARATE_WORKLOADS.includes(kind) && SEPARATE_WORKLOADS.includes(sourceKind)
  }
}

function describeStaleField(cause: string, object: ApiObject, field: string, { stored, actual }: FieldValues): string {
  const isShort = typeof actual !== 'object' && actual !== undefined
  const difference = isShort ? `is ${stored}, but would be ${actual}` : 'is out of date'
  return `${cause}, so the status is stale: \`${field}\` of ${formatObjectId(object.kind, object.metadata)} ${difference}`
}

/** Returns the part of `copy` at `path`, after copying each part on the way that is still shared with `original`. */
function copyAlongPath(copy: object, original: object, [key, ...rest]: readonly string[]): object | undefined {
  if (key === undefined) return copy
  const part: object | undefined = Reflect.get(original, key)
  if (part === undefined) return undefined
  if (Reflect.get(copy, key) === part) Reflect.set(copy, key, Array.isArray(part) ? [...part] : { ...part })
  return copyAlongPath(Reflect.get(copy, key), part, rest)
}

/** Returns the UIDs of the pods that are stored as ready, although none of their containers runs. */
function findDeadPods({ system, reader }: Cluster): Set<string | undefined> {
  const running = new Set<string | undefined>()
  for (const address of system.addresses) {
    const context = system.machineId(address) === 'container' ? readContext<'container'>(system, address) : undefined
    if (context !== undefined && context.exit === undefined) running.add(context.podUid)
  }
  // The containers of a static pod have the UID of its manifest, and not that of its mirror pod.
  const isRunning = ({ metadata }: Pod): boolean =>
    running.has(metadata.annotations?.[MIRROR_POD_ANNOTATION] ?? metadata.uid)
  const dead = (reader.list('pods') as Pod[]).filter((pod) => isPodReady(pod) && !isRunning(pod))
  return new Set(dead.map(({ metadata }) => metadata.uid))
}

/** A custom resource may have a kind such as `Service` too. */
const isCustomResource = ({ apiVersion }: ApiObject): boolean =>
  apiVersion.includes('.') && !apiVersion.startsWith('discovery.k8s.io/')

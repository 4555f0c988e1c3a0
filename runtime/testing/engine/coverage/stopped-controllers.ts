/**
 * Finds the stale fields of an object: those whose controller is not running, and that disagree with what they
 * summarize. After `faults.stop('replicaset-controller')`, for example, a Deployment's `available` can be trusted until
 * one of its pods is gone. See docs/decisions/0111-a-status-is-stale-when-it-is-wrong.md.
 */

import { formatObjectId } from '#api/assumptions/assumption'
import { findResourceByAlias } from '#api/schema/schema'
import { resolveFeatures } from '#api/versions/features'
import type { ApiObject } from '#protocol/objects'
import { withoutReportingReads } from '#runtime/actor-system/handles/reads'
import type { Cluster } from '#runtime/cluster/cluster'
import { findController } from '#runtime/cluster-state/names/component-instances'
import type { ObjectRead } from '#runtime/cluster-state/queries/reads'
import { listCurrentControlPlanes } from '#runtime/cluster-state/topology/control-planes'
import { listScheduledFaults } from '#runtime/faults/schedule'
import { type FieldValues, SUMMARIZED_KINDS } from './actual-status.ts'

/** What a test has read pods from: the view of an object, as in `deployment('web').pods`, or a query for pods. */
export type PodSource = Pick<ObjectRead, 'resource' | 'namespace' | 'name'>

/** `actual` is the value that the controller would write. */
export interface StaleField extends FieldValues {
  /** Names the controller, the object and the field. */
  readonly problem: string
  /** Whether the pods of `source` can show that the field is stale. A check that reads them may be testing just that. */
  readonly isShownBy: (source: PodSource) => boolean
}

/** No two objects of these kinds share a pod. */
const SEPARATE_WORKLOADS = ['Deployment', 'StatefulSet', 'DaemonSet', 'Job']

const CONTROLLERS = [...new Set([...SUMMARIZED_KINDS.values()].flatMap(({ controllers }) => controllers))]

/** The fields that are outside the `status` of their objects. */
const TOP_LEVEL_FIELDS = ['subsets', 'endpoints']

/** Compares objects with the present state. Time must not pass while an instance is used. */
export class StaleFields {
  private readonly cluster: Cluster
  private readonly isStopped: (controller: string) => boolean
  private readonly known = new Map<ApiObject, ReadonlyMap<string, StaleField>>()

  /**
   * Returns undefined unless a controller is down during a fault of the test. A random fault alone does not count,
   * because the test cannot foresee it, and it ends by itself.
   */
  static find(cluster: Cluster): StaleFields | undefined {
    const { system } = cluster
    const hasFault = listScheduledFaults(system).some(({ owner, status }) => owner === 'script' && status === 'active')
    if (!hasFault) return undefined
    const hosts = listCurrentControlPlanes(system, cluster.options)
    const isWorking = (address: string): boolean => {
      const process = system.incarnation(address)?.process
      return process !== undefined && !system.internals.paused.has(process)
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

  /** Returns an API object, or a copy of it whose stale fields give the result of `read`. */
  intercept(object: ApiObject, read: (stale: StaleField, stored: unknown) => unknown): ApiObject {
    const fields = this.list(object)
    if (fields.size === 0) return object
    const { status } = object as { readonly status?: object }
    const copy = { ...object, ...(status && { status: { ...status } }) }
    for (const [field, stale] of fields) {
      const holder = TOP_LEVEL_FIELDS.includes(field) ? copy : copy.status
      if (holder === undefined) continue
      const stored = Reflect.get(holder, field)
      Object.defineProperty(holder, field, { get: () => read(stale, stored), enumerable: field in holder })
    }
    return copy
  }

  private list(object: ApiObject): ReadonlyMap<string, StaleField> {
    const fields = this.known.get(object) ?? this.compare(object)
    this.known.set(object, fields)
    return fields
  }

  private compare(object: ApiObject): ReadonlyMap<string, StaleField> {
    const fields = new Map<string, StaleField>()
    const kind = SUMMARIZED_KINDS.get(object.kind)
    const controller = kind?.controllers.find(this.isStopped)
    if (kind === undefined || controller === undefined || isCustomResource(object)) return fields
    const { reader, options, system } = this.cluster
    const source = { reader, features: resolveFeatures(options), clockMs: system.options.epochMs + system.now }
    const comparison = withoutReportingReads(() => kind.compare(object as never, source))
    const id = formatObjectId(object.kind, object.metadata)
    const isShownBy = (source: PodSource): boolean => !this.isOtherWorkload(object, source)
    for (const [field, values] of Object.entries(comparison)) {
      const { stored, actual } = values
      if (stored === actual) continue
      const isShort = typeof actual !== 'object' && actual !== undefined
      const difference = isShort ? `is ${stored}, but would be ${actual}` : 'is out of date'
      const problem = `${controller} is not running, so the status is stale: \`${field}\` of ${id} ${difference}`
      fields.set(field, { ...values, problem, isShownBy })
    }
    return fields
  }

  private isOtherWorkload({ kind, metadata }: ApiObject, { resource, namespace, name }: PodSource): boolean {
    const sourceKind = findResourceByAlias(this.cluster.reader.profile, resource)?.kind ?? ''
    const isSame = sourceKind === kind && namespace === metadata.namespace && name === metadata.name
    return !isSame && SEPARATE_WORKLOADS.includes(kind) && SEPARATE_WORKLOADS.includes(sourceKind)
  }
}

/** A custom resource may have a kind such as `Service` too. */
const isCustomResource = ({ apiVersion }: ApiObject): boolean =>
  apiVersion.includes('.') && !apiVersion.startsWith('discovery.k8s.io/')

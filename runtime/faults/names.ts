/**
 * Replaces the names in a fault by text, before the fault is checked and recorded. A host becomes its bare name, and
 * pods become `deployment/web` or `shop/deployment/web`, so the kinds of fault need to know only these forms.
 */

import { UsageError } from '#actor-model/options/usage-error'
import { resolveNameInCluster } from '#runtime/cluster-state/names/component-instances'
import { getClusterNamespace, getDefaultNamespace } from '#runtime/cluster-state/names/default-namespace'
import { parseNodeName, parseObjectOrNodeName } from '#runtime/cluster-state/names/node-name'
import {
  formatObjectName,
  type ObjectReference,
  parseObjectName,
  splitObjectName,
} from '#runtime/cluster-state/names/object-name'
import { isObjectReference } from '#runtime/cluster-state/names/query-arguments'
import { parseSelector } from '#runtime/cluster-state/names/selection'
import { ObjectReader } from '#runtime/cluster-state/queries/object-reader'
import type { ClusterHosts } from '#runtime/cluster-state/topology/node-membership'
import { type Fault, type FaultKind, getAllFaultFields, parseFault, parseFaultKind } from './kinds.ts'
import { getNamespace, isSelectorText, type PodSelector, type PodTarget, parsePodsName } from './pod-selector.ts'

/** The fields of a fault that name a host or an object. */
type NameField = 'host' | 'node' | 'from' | 'to' | 'pods' | 'object' | 'target'

type WithReferences<F> = { [Field in keyof F]: Field extends NameField ? F[Field] | ObjectReference : F[Field] }

/**
 * The argument of `faults.inject`. It is a {@link Fault}, except that the result of a query or a Kubernetes object may
 * be given in place of a name.
 */
export type FaultInput<K extends FaultKind = FaultKind> = WithReferences<Fault<K>>

/** A pod or a workload in any form of a name, or a selector. */
export type PodReference = ObjectReference | PodSelector

interface FaultNameContext {
  /** Begins the message of an error. */
  readonly call: string
  readonly cluster: ClusterHosts
  readonly reader: ObjectReader
  readonly fault: Readonly<Record<string, unknown>>
}

/** Returns false for a selector, and for a value that the schema of the fault refuses with a better message. */
export function isName(value: unknown): value is ObjectReference {
  if (typeof value === 'string') return value !== '' && !isSelectorText(value)
  return isObjectReference(value)
}

const isBareName = (value: unknown): value is string => typeof value === 'string' && !value.includes('/')

const toHost = (reference: ObjectReference, { call, reader }: FaultNameContext): string =>
  parseNodeName(reference, { call, profile: reader.profile })

function toPods(reference: ObjectReference, { call, reader: { profile } }: FaultNameContext): string {
  return formatObjectName(parsePodsName(reference, { call, profile }), profile)
}

/** A bare name is that of a host, or `*`, or for `reset` a `host:port`. */
function toLinkEnd(reference: ObjectReference, context: FaultNameContext): string {
  if (isBareName(reference)) return reference
  const { resource, name } = parseObjectName(reference, { call: context.call, profile: context.reader.profile })
  return resource.name === 'nodes' ? name : toPods(reference, context)
}

/** In a fault that also has a form with `from`, a host stays one, so that `checkLinkEnds` can suggest that form. */
function toSelectedPods(reference: ObjectReference, context: FaultNameContext): string {
  const isLink = 'from' in getAllFaultFields(context.fault['kind'] as FaultKind)
  const isPodName = isBareName(reference) && !context.cluster.system.hosts.includes(reference)
  return isLink && !isPodName ? toLinkEnd(reference, context) : toPods(reference, context)
}

/** The kind is checked only when the fault starts, because its CustomResourceDefinition may be applied later. */
function toObject(reference: ObjectReference, { call, cluster, reader }: FaultNameContext): string {
  const { profile } = reader
  if (!isBareName(reference)) return splitObjectName(reference, { call, profile }).text
  return formatObjectName(parseObjectOrNodeName(reference, { system: cluster.system, reader }, { call }), profile)
}

const CIDR_OR_DISK_PATTERN = /^[\da-f]*[.:][\da-f.:]*\/\d+$|^kubernetes\.io\/csi\//

/** A node becomes its bare name, and a Service `shop/service/web`. A CIDR and the name of a disk are unchanged. */
function toCloudTarget(reference: ObjectReference, { call, cluster, reader }: FaultNameContext): string {
  if (typeof reference === 'string' && (isBareName(reference) || CIDR_OR_DISK_PATTERN.test(reference))) return reference
  const defaultResource = reader.resolve('services')
  const allowedResources = [reader.resolve('nodes'), defaultResource]
  const context = { call, profile: reader.profile, defaultResource, allowedResources }
  const { resource, namespace = getDefaultNamespace(cluster.system), name } = parseObjectName(reference, context)
  return resource.namespaced ? `${namespace}/service/${name}` : name
}

const NORMALIZERS: Readonly<Record<NameField, (reference: ObjectReference, context: FaultNameContext) => string>> = {
  host: toHost,
  node: toHost,
  from: toLinkEnd,
  to: toLinkEnd,
  pods: toSelectedPods,
  object: toObject,
  target: toCloudTarget,
}

function createContext(call: string, fault: FaultNameContext['fault'], cluster: ClusterHosts): FaultNameContext {
  return { call, cluster, fault, reader: new ObjectReader(cluster.system, cluster.options) }
}

/** Returns the bare name of a host, or the name of pods, for an argument that may be either. */
export function normalizeLinkEnd(call: string, end: PodReference, cluster: ClusterHosts): PodSelector {
  return isName(end) ? toLinkEnd(end, createContext(call, {}, cluster)) : end
}

/**
 * Parses a fault whose names may have any form. It does not check that their objects exist.
 *
 * @throws {UsageError} When a field is unknown or invalid, a name or selector is malformed, or two namespaces differ.
 */
export function parseFaultInput(input: unknown, cluster: ClusterHosts): Fault {
  const fault: Record<string, unknown> = { ...(input as object) }
  const kind = parseFaultKind(fault['kind'])
  const fields = getAllFaultFields(kind)
  const context = createContext(kind, fault, cluster)
  for (const [field, normalize] of Object.entries(NORMALIZERS)) {
    const value = fault[field]
    if (field in fields && isName(value)) fault[field] = normalize(value, context)
  }
  if (typeof fault['process'] === 'string') fault['process'] = resolveNameInCluster(cluster.system, fault['process'])
  const parsed = parseFault(fault)
  if ('object' in parsed) return addContextNamespace(parsed, cluster)
  if (!('pods' in parsed) || parsed.pods === undefined) return parsed
  const target = parsed as Fault & PodTarget
  checkPods(target, 'namespace', context)
  if ('to' in target && target.to !== undefined) {
    const { toNamespace } = target as { readonly toNamespace?: string }
    checkPods({ pods: target.to, namespace: toNamespace }, 'toNamespace', context)
  }
  return addDefaultNamespace(target, cluster)
}

/** @throws {UsageError} When a selector is malformed, or the pods name another namespace than the fault's `field`. */
function checkPods(target: PodTarget, field: string, { call, reader }: FaultNameContext): void {
  const { pods, namespace } = target
  if (typeof pods === 'object' && !('random' in pods)) parseSelector(call, reader.resolve('pods'), pods)
  const own = getNamespace(target)
  if (namespace !== undefined && own !== namespace)
    throw new UsageError(
      `${call}: ${JSON.stringify(pods)} is in the namespace "${own}", but ${field} is "${namespace}". Give only one.`,
    )
}

/** The object is looked up when the fault starts, by which time `kubectl config set-context` may have run again. */
function addContextNamespace(fault: Extract<Fault, { object: string }>, { system }: ClusterHosts): Fault {
  const namespace = getDefaultNamespace(system)
  if (namespace === getClusterNamespace(system)) return fault
  const given = splitObjectName(fault.object, { call: fault.kind, namespace: fault.namespace }).namespace
  return given === undefined ? { ...fault, namespace } : fault
}

/** A recorded fault names its namespace unless that is `default`, so it can be described without its cluster. */
function addDefaultNamespace(fault: Fault & PodTarget, { system }: ClusterHosts): Fault {
  const { pods } = fault
  const namespace = getDefaultNamespace(system)
  const isRandom = typeof pods === 'object' && 'random' in pods
  const usesDefault = fault.namespace === undefined && getNamespace({ pods, namespace }) !== getNamespace({ pods })
  return usesDefault && !isRandom ? ({ ...fault, namespace } as Fault) : fault
}

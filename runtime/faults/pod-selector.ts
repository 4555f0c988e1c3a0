/** Selects the pods that a fault acts on. */

import * as v from 'valibot'
import { findSimilarName } from '#actor-model/base/nearest'
import { deriveRandom } from '#actor-model/contract'
import { findResourceByName } from '#api/schema/schema'
import { closedObject } from '#base/schema'
import { isPodTerminal } from '#client/controller/pod-utils'
import { INGRESS_NAMESPACE } from '#machines/addons/ingress/manifests'
import { objectKey, type Pod } from '#protocol/objects'
import { getDefaultNamespace } from '#runtime/cluster-state/names/default-namespace'
import { type NameContext, type ObjectName, parseObjectName } from '#runtime/cluster-state/names/object-name'
import { toPodKey } from '#runtime/cluster-state/names/pod-name'
import {
  filterBySelector,
  parseSelector,
  SELECTOR_CURES,
  type SelectorOptions,
  selectorEntries,
} from '#runtime/cluster-state/names/selection'
import { ObjectReader } from '#runtime/cluster-state/queries/object-reader'
import { assessWorkloadReadiness, WORKLOAD_RESOURCES } from '#runtime/cluster-state/queries/workloads'
import type { ClusterHosts } from '#runtime/cluster-state/topology/node-membership'
import { describedField, type FaultContext, type Input, nameSchema, wholeNumberSchema } from './definition.ts'
import { adviseOnName, findResource, PodsNotRunningError, UnknownObjectError } from './targets.ts'
import { listStandIns } from './user-code.ts'

/** Whether text is meant as a selector, such as `app=web`. No name of a host, a pod or a workload has these characters. */
export const isSelectorText = (text: string): boolean => /[=!({]/.test(text)

const SELECTOR_MESSAGE = `must be "pod/NAME", a workload such as "deployment/web", or { labelSelector: 'app=web' }`
const selectorSchema = v.union(
  [
    v.pipe(
      v.string(),
      v.check((text) => text !== '' && !isSelectorText(text), SELECTOR_MESSAGE),
    ),
    v.pipe(
      closedObject({ ...selectorEntries, namespace: v.optional(nameSchema) }, SELECTOR_CURES),
      v.check(({ labelSelector, fieldSelector }) => (labelSelector ?? fieldSelector) !== undefined, SELECTOR_MESSAGE),
    ),
    closedObject({ random: wholeNumberSchema(0, 2 ** 32) }),
  ],
  SELECTOR_MESSAGE,
)
/**
 * The name of a pod, a workload such as `'deployment/web'` or `'shop/deployment/web'`, or the pods of one namespace
 * that match `{ labelSelector, fieldSelector }`. Random faults use `{ random }`, a seed with which one running workload
 * of the user is chosen.
 */
export type PodSelector = v.InferInput<typeof selectorSchema>

const COUNT_MESSAGE = 'must be a number of pods, a percentage such as "50%", or "all"'
const countSchema = v.union(
  [wholeNumberSchema(1), v.literal('all'), v.pipe(v.string(), v.regex(/^(100|[1-9]\d?)%$/, COUNT_MESSAGE))],
  COUNT_MESSAGE,
)

export const POD_FIELDS = {
  pods: selectorSchema,
  namespace: v.optional(nameSchema),
  count: describedField(
    countSchema,
    'how many of the selected pods to affect: a number, a percentage or "all" (default: 1)',
  ),
  chosen: v.optional(v.pipe(v.array(v.string()), v.readonly())),
}

/** The fields with which a fault names pods. */
export type PodTarget = Input<typeof POD_FIELDS>

/** Returns the namespace of pods whose name `parseFaultInput` has normalized. */
export function getNamespace({ pods, namespace = 'default' }: PodTarget): string {
  if (typeof pods === 'string') return pods.split('/').at(-3) ?? namespace
  return ('random' in pods ? undefined : pods.namespace) ?? namespace
}

const omitNamespace = (name: string): string => name.split('/').slice(-2).join('/')

const SELECTABLE_RESOURCES = [...WORKLOAD_RESOURCES, 'cronjobs.batch']

/** Returns the resource of a name such as `deploy/web`, or undefined for other text, such as the address of a process. */
export function findWorkloadResource(cluster: ClusterHosts, name: string): string | undefined {
  const resource = findResource(cluster, name.split('/').at(-2) ?? '').info?.name
  return SELECTABLE_RESOURCES.find((each) => each === resource)
}

/** @throws {UsageError} When the name is malformed, or is that of neither a pod nor a workload. */
export function parsePodsName(
  reference: unknown,
  { call, profile }: Pick<NameContext, 'call' | 'profile'>,
): ObjectName {
  const allowedResources = SELECTABLE_RESOURCES.flatMap((name) => findResourceByName(profile, name) ?? [])
  const defaultResource = findResourceByName(profile, 'pods')
  return parseObjectName(reference, { call, profile, defaultResource, allowedResources })
}

/** Returns the full name, such as `shop/deployment/web`, of a pod or a workload that has the given bare name. */
export function findFullPodsName(
  { system, options }: ClusterHosts,
  name: string,
  namespace?: string,
): string | undefined {
  const objects = SELECTABLE_RESOURCES.flatMap((resource) =>
    new ObjectReader(system, options).list(resource, namespace),
  )
  const matches = objects.filter(({ metadata }) => metadata.name === name)
  const object = matches.find(({ metadata }) => metadata.namespace === getDefaultNamespace(system)) ?? matches[0]
  return object && `${object.metadata.namespace}/${object.kind.toLowerCase()}/${name}`
}

function listWorkloadsIn(reader: ObjectReader, namespace?: string) {
  const objects = SELECTABLE_RESOURCES.flatMap((resource) => reader.list(resource, namespace))
  return assessWorkloadReadiness(objects, 0)
}

function findWorkload(target: PodTarget, cluster: ClusterHosts) {
  const { pods } = target
  if (typeof pods !== 'string') return undefined
  const reader = new ObjectReader(cluster.system, cluster.options)
  const { resource, name } = parsePodsName(pods, { call: 'pods', profile: reader.profile })
  const uid = reader.find(resource, name, getNamespace(target))?.metadata.uid
  return listWorkloadsIn(reader, getNamespace(target)).find(({ object }) => object.metadata.uid === uid)
}

function listUserWorkloads({ system, options }: ClusterHosts) {
  const addOnNamespaces = ['kube-system', ...(options.ingress ? [INGRESS_NAMESPACE] : [])]
  return listWorkloadsIn(new ObjectReader(system, options)).filter(
    ({ topLevel, object }) => topLevel && !addOnNamespaces.includes(object.metadata.namespace ?? ''),
  )
}

function listPodsOfRandomWorkload(cluster: ClusterHosts, seed: number): readonly Pod[] {
  const isRunning = ({ status }: Pod) => status?.phase === 'Running'
  const standIns = new Set(listStandIns(cluster).map(({ pod }) => pod))
  const isStandIn = (pod: Pod) => standIns.has(objectKey(pod))
  const workloads = listUserWorkloads(cluster).filter(({ pods }) => pods.some(isRunning) && !pods.some(isStandIn))
  return workloads.toSorted((a, b) => deriveRandom(seed, a.id) - deriveRandom(seed, b.id))[0]?.pods ?? []
}

/** Lists the pods that the selector matches now, whatever their state. */
export function listMatchingPods(target: PodTarget, { system, options }: ClusterHosts): readonly Pod[] {
  const { pods } = target
  if (typeof pods === 'string') return findWorkload(target, { system, options })?.pods ?? []
  if ('random' in pods) return listPodsOfRandomWorkload({ system, options }, pods.random)
  const reader = new ObjectReader(system, options)
  const selector = parseSelector('pods', reader.resolve('pods'), pods)
  return filterBySelector(reader.list('pods', getNamespace(target)) as Pod[], selector)
}

const namesOnePod = ({ pods }: PodTarget): boolean => typeof pods === 'string' && omitNamespace(pods).startsWith('pod/')

/**
 * Lists the matching pods that have not finished. A terminating pod counts only if the target names it, because a fault
 * in "one pod of the Deployment" is meant for one of its replicas.
 */
export function listLivePods(target: PodTarget, cluster: ClusterHosts): readonly Pod[] {
  const unfinished = listMatchingPods(target, cluster).filter((pod) => !isPodTerminal(pod))
  return namesOnePod(target) ? unfinished : unfinished.filter(({ metadata }) => !metadata.deletionTimestamp)
}

/** Returns false while the API cannot be read. */
export function hasPodEnded({ metadata }: Pod, { system, options }: ClusterHosts): boolean {
  const reader = new ObjectReader(system, options)
  if (!reader.isServing) return false
  const pod = reader.find('pods', metadata.name, metadata.namespace) as Pod | undefined
  return pod === undefined || pod.metadata.uid !== metadata.uid || isPodTerminal(pod)
}

/** Returns `count` of the candidates, chosen by the cluster's seed. */
export function choosePods({ pods, count = 1 }: PodTarget, candidates: readonly Pod[], context: FaultContext): Pod[] {
  if (count === 'all') return [...candidates]
  const wanted = typeof count === 'number' ? count : Math.ceil((candidates.length * Number.parseInt(count, 10)) / 100)
  // The fault's ID is no part of the seed, because it changes when a schedule is shrunk.
  const { seed, now } = context.system
  const faultSeed = typeof pods === 'object' && 'random' in pods ? pods.random : deriveRandom(seed, `fault at ${now}`)
  const rank = ({ metadata }: Pod) => deriveRandom(faultSeed, metadata.name)
  return candidates.toSorted((a, b) => rank(a) - rank(b)).slice(0, wanted)
}

/**
 * @param candidates The pods that the fault can act on now. Omit them if it covers later pods.
 * @throws {UnknownObjectError} When there is no such workload or pod, or too few candidates.
 */
export function requirePods(target: PodTarget, cluster: ClusterHosts, candidates?: readonly Pod[]): void {
  if (!exists(target, cluster)) throw createSelectorError(target, cluster)
  if (candidates === undefined) return
  const description = describePods(target)
  if (candidates.length === 0)
    throw new PodsNotRunningError(`${description}: no container is running; wait until one has started`)
  if (typeof target.count === 'number' && candidates.length < target.count)
    throw new PodsNotRunningError(
      `${description}: only ${candidates.length} running; lower the fault's count, or wait until more pods are running`,
    )
}

const exists = (target: PodTarget, cluster: ClusterHosts): boolean =>
  listMatchingPods(target, cluster).length > 0 || findWorkload(target, cluster) !== undefined

function createSelectorError(target: PodTarget, cluster: ClusterHosts): Error {
  const reader = new ObjectReader(cluster.system, cluster.options)
  const selector = describeSelector(target)
  const given = typeof target.pods === 'string' ? omitNamespace(target.pods) : target.pods
  const pods = typeof given === 'string' || 'random' in given ? given : { ...given, namespace: undefined }
  const namespaces = reader.list('namespaces').map(({ metadata }) => metadata.name)
  const namespace = namespaces.find((each) => exists({ pods, namespace: each }, cluster))
  if (namespace !== undefined) {
    const meant = typeof pods === 'string' ? `${namespace}/${pods}` : { ...pods, namespace }
    return new UnknownObjectError(`there is no pod that matches "${selector}"; did you mean ${JSON.stringify(meant)}?`)
  }
  const local = listWorkloadsIn(reader, getNamespace(target)).filter(({ topLevel }) => topLevel)
  const names = (local.length > 0 ? local : listUserWorkloads(cluster)).map(({ object: { kind, metadata } }) => {
    const name = `${kind.toLowerCase()}/${metadata.name}`
    return local.length > 0 ? name : `${metadata.namespace}/${name}`
  })
  // The namespaces would make a misspelt name look unlike the one that was meant.
  const similar = typeof given === 'string' ? findSimilarName(given, names.map(omitNamespace)) : undefined
  const meant = names.find((name) => omitNamespace(name) === similar)
  const advice = adviseOnName(meant ?? selector, names)
  return new UnknownObjectError(`there is no pod that matches "${selector}"; ${advice}`)
}

const formatSelectors = ({ labelSelector, fieldSelector }: SelectorOptions): string =>
  [labelSelector, fieldSelector].filter(Boolean).join(',') || 'any labels'

function describeSelector(target: PodTarget): string {
  const { pods } = target
  if (typeof pods === 'object' && 'random' in pods) return 'a random workload'
  const selector = typeof pods === 'string' ? omitNamespace(pods) : formatSelectors(pods)
  return getNamespace(target) === 'default' ? selector : `${selector} in ${getNamespace(target)}`
}

/** Returns a text such as `1 pod of deployment/web` or `pod/db-0`. */
export function describePods(target: PodTarget): string {
  const { count = 1, chosen = [] } = target
  if (namesOnePod(target)) return describeSelector(target)
  const others = chosen.length > 3 ? ` and ${chosen.length - 3} more` : ''
  const names = chosen.length === 0 ? '' : ` (${chosen.slice(0, 3).map(toPodKey).join(', ')}${others})`
  const amount = typeof count === 'string' && count !== 'all' ? `${count} of the` : count
  return `${amount} ${count === 1 ? 'pod' : 'pods'} of ${describeSelector(target)}${names}`
}

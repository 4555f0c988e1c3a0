/**
 * Finds the GatewayClasses, Gateways, ListenerSets and HTTPRoutes whose status is out of date, and builds their new status.
 *
 * The simulated controller stands in for the controller of every class, and the user's own controller may run beside
 * it. So it signs the message of each condition, and never changes what another controller has written. The status is a
 * function of the caches, so all replicas compute the same one and need no leader.
 */

import { CRD_RESOURCE, type CustomResourceDefinition } from '#api/crd/crd'
import type { Schema } from '#api/schema/schema'
import { deepEqual } from '#base/collections/equality'
import { formatRfc3339 } from '#base/time/time'
import type { InformerCaches } from '#protocol/cache'
import { type ApiObject, objectKey } from '#protocol/objects'
import { recognizeGatewayController } from '../controllers/recognition.ts'
import type { RouteController } from '../controllers/route-controller.ts'
import {
  createCacheLister,
  findGateway,
  findListenerSetObjection,
  GATEWAY_API_RESOURCES,
  GATEWAY_CLASSES,
  GATEWAYS,
  type Gateway,
  GROUP,
  getParentKey,
  HTTP_ROUTES,
  type HttpRoute,
  LISTENER_SET_RESOURCES,
  LISTENER_SETS,
  type Listener,
  type ListenerSet,
  listEstablishedResources,
  listItems,
  OTHER_ROUTES,
  type ParentRef,
  resolveParents,
} from '../gateways/gateway-api.ts'
import { listHttpRouteServiceKeys } from '../gateways/http-matches.ts'
import { isGatewayOrClassDeleted } from '../gateways/known-gateways.ts'
import { listMergedListeners } from '../gateways/listeners.ts'
import { memoizeByRoute } from '../memoize-by-route.ts'
import {
  judgeGateway,
  judgeListener,
  judgeListenerSet,
  judgeRoute,
  listCertificateRefs,
  listSupportedKinds,
  toVerdict,
  type Verdict,
} from './gateway-conditions.ts'

/** The `controllerName` in the status of a route whose GatewayClass is not in the cluster. */
const DEFAULT_CONTROLLER_NAME = 'orrery.dev/gateway-controller'
const SIGNATURE = ' (simulated)'

interface Condition extends Verdict {
  readonly observedGeneration: number
  readonly lastTransitionTime: string
}
interface WithConditions {
  readonly conditions?: readonly Condition[]
}
interface ParentStatus extends WithConditions {
  readonly parentRef?: ParentRef
  readonly controllerName?: string
}
/** The fields of all four kinds. */
interface Status extends WithConditions {
  readonly attachedListenerSets?: number
  readonly addresses?: readonly { readonly type?: string; readonly value?: string }[]
  readonly listeners?: readonly (WithConditions & { readonly name?: string | undefined })[]
  readonly parents?: readonly ParentStatus[]
}

export interface StatusUpdate {
  readonly resource: string
  readonly object: ApiObject & { readonly status?: object }
  /** Undefined if the CRD has no status subresource. */
  readonly subresource: 'status' | undefined
}

/** Returns where the routes of a controller are reached, in the form of an Ingress's status. */
export type GetAddresses = (
  controller: Pick<RouteController, 'isCloudLoadBalancer'>,
) => readonly ({ readonly ip: string } | { readonly hostname: string })[]

interface Sync {
  readonly caches: InformerCaches
  readonly getAddresses: GetAddresses
  /** The time, in ms since the epoch. */
  readonly at: number
  /** The generation of the object that the conditions describe. */
  readonly generation: number
  /** The schema of the object's status, if its CRD has one. */
  readonly schema: Schema | undefined
}

type RouteSync = Pick<Sync, 'caches' | 'at' | 'generation'>

/** Each function returns the status that an object should have, which is `previous` if it is to be left alone. */
const STATUS_BUILDERS: Readonly<Record<string, (sync: Sync, object: ApiObject, previous: Status) => Status>> = {
  [GATEWAY_CLASSES]: buildClassStatus,
  [GATEWAYS]: buildGatewayStatus,
  [LISTENER_SETS]: buildListenerSetStatus,
  [HTTP_ROUTES]: buildRouteStatus,
}

/** Lists the resources that routes and their status depend on. Secrets are among them once a listener names one. */
export function listGatewayResources(caches: InformerCaches): string[] {
  const resources = listEstablishedResources(caches, [...GATEWAY_API_RESOURCES, ...OTHER_ROUTES])
  const namesCertificate = ({ spec }: Gateway | ListenerSet) =>
    listItems(spec?.listeners).flatMap(listCertificateRefs).length > 0
  const owners = [GATEWAYS, LISTENER_SETS].flatMap((resource) => createCacheLister(caches)(resource))
  return owners.some(namesCertificate) ? [...resources, 'secrets'] : resources
}

/** @param at The time of new transitions, in ms since the epoch. */
export function listGatewayStatusUpdates(
  caches: InformerCaches,
  getAddresses: GetAddresses,
  at: number,
): StatusUpdate[] {
  // An object in a cache that has not synced would be reported as missing.
  if (['namespaces', ...listGatewayResources(caches)].some((resource) => caches[resource] === undefined)) return []
  return Object.entries(STATUS_BUILDERS).flatMap(([resource, buildStatus]) => {
    const crd = caches[CRD_RESOURCE]?.objects.get(resource) as CustomResourceDefinition | undefined
    return createCacheLister(caches)(resource).flatMap((object): StatusUpdate[] => {
      const version = crd?.spec.versions.find(({ name }) => object.apiVersion === `${GROUP}/${name}`)
      if (version === undefined || prunesStatus(version.schema?.openAPIV3Schema)) return []
      if (resource === HTTP_ROUTES && hasCurrentStatus(caches, object)) return []
      const previous = getStatus(object)
      const { generation = 1 } = object.metadata
      const sync = { caches, getAddresses, at, generation, schema: version.schema?.openAPIV3Schema?.properties?.status }
      const status = buildStatus(sync, object, previous)
      if (deepEqual(status, previous)) return []
      if (version.subresources?.status) return [{ resource, object: { ...object, status }, subresource: 'status' }]
      // Without the subresource, the write itself increases the generation.
      const next = buildStatus({ ...sync, generation: generation + 1 }, object, previous)
      return [{ resource, object: { ...object, status: next }, subresource: undefined }]
    })
  })
}

const getStatus = (object: ApiObject): Status => (object as { readonly status?: Status }).status ?? {}

/** The time does not affect the answer. */
const hasCurrentStatus = memoizeByRoute((caches, route: HttpRoute) => {
  const { generation = 1 } = route.metadata
  return deepEqual(buildRouteStatus({ caches, at: 0, generation }, route, getStatus(route)), getStatus(route))
}, listHttpRouteServiceKeys)

/** Whether a hand-written CRD would drop the status, so that the write would be repeated for ever. */
function prunesStatus(root: Schema | undefined): boolean {
  const status = root?.properties?.status
  if (status?.properties?.conditions || status?.properties?.parents) return false
  return !(status ?? root)?.['x-kubernetes-preserve-unknown-fields']
}

/** Replaces the conditions of the verdicts' types. As in `meta.SetStatusCondition`, only a new status gets a new time. */
function setConditions(
  sync: RouteSync,
  previous: WithConditions | undefined,
  verdicts: readonly Verdict[],
): Condition[] {
  const conditions = [...listItems(previous?.conditions)]
  for (const verdict of verdicts) {
    const index = conditions.findIndex(({ type }) => type === verdict.type)
    const old = conditions[index]
    const isUnchanged = old?.status === verdict.status && isSigned(old)
    conditions[old === undefined ? conditions.length : index] = {
      ...verdict,
      message: verdict.message + SIGNATURE,
      observedGeneration: sync.generation,
      lastTransitionTime: isUnchanged ? old.lastTransitionTime : formatRfc3339(sync.at),
    }
  }
  return conditions
}

const isSigned = ({ message }: Condition): boolean => String(message).endsWith(SIGNATURE)

/** The real CRDs give a new object conditions that say "Waiting for controller", with this time. */
const isDefault = ({ lastTransitionTime }: Condition): boolean => lastTransitionTime === formatRfc3339(0)

/** Whether no controller has written anything. */
function isBlank({ conditions, ...others }: Status): boolean {
  const isEmpty = (value: unknown) => value === null || deepEqual(value, [])
  return listItems(conditions).every(isDefault) && Object.values(others).every(isEmpty)
}

/** Whether the conditions of these types are still the simulator's. Another controller may have added other types. */
const hasSignedConditions = ({ conditions }: WithConditions, types: readonly string[]): boolean =>
  types.every((type) => listItems(conditions).some((condition) => condition.type === type && isSigned(condition)))

function buildClassStatus(sync: Sync, _: ApiObject, previous: Status): Status {
  if (!isBlank(previous) && !hasSignedConditions(previous, ['Accepted'])) return previous
  return { ...previous, conditions: setConditions(sync, previous, [toVerdict('Accepted', 'The class is served')]) }
}

/** Returns the sentence with which the message of `Programmed` ends. */
function describeAddresses({ addresses }: Status): string {
  const values = listItems(addresses).map(({ value }) => value)
  return `. Addresses: ${values.join(', ') || 'none'}`
}

/** An address cannot be signed, so the message of `Programmed` repeats the addresses that the simulator has written. */
function isOwnGatewayStatus(status: Status): boolean {
  const signedAddresses = describeAddresses(status) + SIGNATURE
  return (
    hasSignedConditions(status, ['Accepted', 'Programmed']) &&
    listItems(status.conditions).some(({ message }) => String(message).endsWith(signedAddresses)) &&
    listItems(status.listeners).every((each) => hasSignedConditions(each, ['Accepted', 'Programmed', 'ResolvedRefs']))
  )
}

function buildGatewayStatus(sync: Sync, gateway: Gateway, previous: Status): Status {
  if (!isBlank(previous) && !isOwnGatewayStatus(previous)) return previous
  const { verdicts, ...fields } = isGatewayOrClassDeleted(sync.caches, objectKey(gateway))
    ? assessAbandonedGateway(gateway)
    : assessGateway(sync, gateway, previous)
  const withAddresses = verdicts.map((verdict) =>
    verdict.type === 'Programmed' ? { ...verdict, message: verdict.message + describeAddresses(fields) } : verdict,
  )
  return { ...previous, ...fields, conditions: setConditions(sync, previous, withAddresses) }
}

type Assessment = Pick<Status, 'addresses' | 'listeners' | 'attachedListenerSets'> & {
  readonly verdicts: readonly Verdict[]
}

function assessAbandonedGateway({ spec }: Gateway): Assessment {
  const message = `GatewayClass ${spec?.gatewayClassName} was deleted`
  const toPending = (type: string): Verdict => ({ type, status: 'Unknown', reason: 'Pending', message })
  return { addresses: [], listeners: [], verdicts: ['Accepted', 'Programmed'].map(toPending) }
}

function assessGateway(sync: Sync, gateway: Gateway, previous: Status): Assessment {
  const controller = recognizeGatewayController(createCacheLister(sync.caches), objectKey(gateway))
  const addresses = sync
    .getAddresses(controller)
    .map((address) =>
      'ip' in address ? { type: 'IPAddress', value: address.ip } : { type: 'Hostname', value: address.hostname },
    )
  const { listeners, verdicts } = assessListeners(sync, gateway, previous, [])
  return {
    addresses,
    listeners,
    ...countListenerSets(sync, gateway),
    verdicts: judgeGateway(verdicts, addresses.length > 0),
  }
}

/** The CRD of an older version would drop the count, so that the write would be repeated for ever. */
function countListenerSets(sync: Sync, gateway: Gateway): Pick<Status, 'attachedListenerSets'> {
  const { caches, schema } = sync
  const isDropped = schema?.properties !== undefined && !schema.properties['attachedListenerSets']
  if (isDropped || caches[LISTENER_SETS] === undefined) return {}
  const sets: ListenerSet[] = LISTENER_SET_RESOURCES.flatMap((resource) => createCacheLister(caches)(resource))
  const isAccepted = (set: ListenerSet) => assessListenerSet(sync, gateway, set, {}).verdicts[0]?.status === 'True'
  return {
    attachedListenerSets: sets.filter((set) => getParentKey(set) === objectKey(gateway) && isAccepted(set)).length,
  }
}

/** @param earlier The listeners of other objects that win a conflict. */
function assessListeners(sync: Sync, owner: Gateway | ListenerSet, previous: Status, earlier: readonly Listener[]) {
  const attachments = listAttachments(sync.caches, owner)
  const verdicts: Verdict[][] = []
  const listeners = listItems(owner.spec?.listeners).map((listener, i, all) => {
    const own = judgeListener(sync.caches, owner, listener, [...earlier, ...all.toSpliced(i, 1)])
    verdicts.push(own)
    const { name = '' } = listener
    const old = listItems(previous.listeners).find((each) => each.name === name)
    return {
      name,
      supportedKinds: listSupportedKinds(listener),
      attachedRoutes: attachments.filter((names) => names.includes(name)).length,
      conditions: setConditions(sync, old, own),
    }
  })
  return { listeners, verdicts }
}

const recallParents = memoizeByRoute((caches, route: HttpRoute) => resolveParents(createCacheLister(caches), route))

/** Lists, for each route of any kind, the names of the listeners that have accepted it. */
function listAttachments(caches: InformerCaches, owner: Gateway | ListenerSet): string[][] {
  const list = createCacheLister(caches)
  const routes: HttpRoute[] = [HTTP_ROUTES, ...OTHER_ROUTES].flatMap((resource) => list(resource))
  return routes.map((route) =>
    recallParents(caches, route)
      .flatMap((parent) => {
        const named = parent.listenerSet ?? findGateway(caches, parent.gateway)
        return parent.status === 'accepted' && named === owner ? parent.listeners : []
      })
      .map(({ name = '' }) => name),
  )
}

function assessListenerSet(sync: Sync, gateway: Gateway, set: ListenerSet, previous: Status): Assessment {
  const list = createCacheLister(sync.caches)
  const objection = findListenerSetObjection(list, gateway, set)
  if (objection !== undefined) return { listeners: [], verdicts: judgeListenerSet([], objection) }
  // The merged list lacks the listeners that have lost a conflict, so whatever conflicts with one in it has lost.
  const earlier = listMergedListeners(list, objectKey(gateway)).filter(({ listenerSet }) => listenerSet !== set)
  const { listeners, verdicts } = assessListeners(sync, set, previous, earlier)
  return { listeners, verdicts: judgeListenerSet(verdicts, undefined) }
}

function buildListenerSetStatus(sync: Sync, set: ListenerSet, previous: Status): Status {
  const gateway = findGateway(sync.caches, getParentKey(set))
  if (gateway === undefined || isGatewayOrClassDeleted(sync.caches, objectKey(gateway))) return previous
  if (!isBlank(previous) && !hasSignedConditions(previous, ['Accepted', 'Programmed'])) return previous
  const { verdicts, ...fields } = assessListenerSet(sync, gateway, set, previous)
  return { ...previous, ...fields, conditions: setConditions(sync, previous, verdicts) }
}

/** Each controller has entries of its own in `parents`. A Gateway that does not exist has no controller to write one. */
function buildRouteStatus(sync: RouteSync, route: HttpRoute, previous: Status): Status {
  const { caches } = sync
  const list = createCacheLister(caches)
  const entries = listItems(previous.parents)
  const isOwn = (entry: ParentStatus) => hasSignedConditions(entry, ['Accepted', 'ResolvedRefs'])
  // A controller that replaces the whole status with other fields would drop the entries again.
  if (previous.parents === undefined && !isBlank(previous)) return previous

  const wanted = listItems(route.spec?.parentRefs).flatMap((reference): ParentStatus[] => {
    const [parent] = resolveParents(list, { ...route, spec: { ...route.spec, parentRefs: [reference] } })
    if (parent === undefined || !hasController(caches, parent.gateway)) return []
    const parentRef = { group: GROUP, kind: 'Gateway', ...reference }
    const old = entries.find((entry) => isOwn(entry) && deepEqual(entry.parentRef, parentRef))
    const isClaimed = entries.some(
      (entry) => !isOwn(entry) && getGatewayKey(route, entry) === getGatewayKey(route, { parentRef }),
    )
    if (old === undefined && isClaimed) return []
    const conditions = setConditions(sync, old, judgeRoute(list, route, parent))
    return [{ parentRef, controllerName: findControllerName(caches, parent.gateway), conditions }]
  })

  // The order of the entries does not count, because another controller may insist on its own order.
  const own = entries.filter(isOwn)
  const isCurrent = own.length === wanted.length && wanted.every((entry) => own.some((old) => deepEqual(old, entry)))
  return isCurrent ? previous : { ...previous, parents: [...entries.filter((entry) => !isOwn(entry)), ...wanted] }
}

const hasController = (caches: InformerCaches, key: string): boolean =>
  findGateway(caches, key) !== undefined && !isGatewayOrClassDeleted(caches, key)

const getGatewayKey = ({ metadata }: HttpRoute, { parentRef }: ParentStatus): string =>
  `${parentRef?.namespace ?? metadata.namespace}/${parentRef?.name}`

/** The class is found by its name alone, because a placeholder CRD puts it into a namespace. */
function findControllerName(caches: InformerCaches, gatewayKey: string): string {
  const className = findGateway(caches, gatewayKey)?.spec?.gatewayClassName
  const gatewayClass: (ApiObject & { readonly spec?: { readonly controllerName?: string } }) | undefined =
    createCacheLister(caches)(GATEWAY_CLASSES).find(({ metadata }) => metadata.name === className)
  return gatewayClass?.spec?.controllerName ?? DEFAULT_CONTROLLER_NAME
}

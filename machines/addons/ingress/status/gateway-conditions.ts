/**
 * Decides the status conditions of Gateways, listeners and HTTPRoutes, by version 1.7 of the Gateway API. A verdict is
 * a condition without its time and generation, which `gateway-status.ts` adds.
 */
import { getTlsSecretWarnings } from '#api/warnings/certificates'
import { isIssuedForAny, listCertificates } from '#manifests/certificates'
import { getPlaceholderReason } from '#manifests/placeholders'
import type { InformerCaches } from '#protocol/cache'
import type { ApiObject } from '#protocol/objects'
import {
  type BackendRef,
  createCacheLister,
  GATEWAYS,
  type Gateway,
  GROUP,
  type HttpRoute,
  isReferencePermitted,
  LISTENER_SETS,
  type Listener,
  type ListenerSet,
  type ListObjects,
  listItems,
  type Reference,
  type ResolvedParent,
  ROUTE_KINDS,
  resolveBackend,
} from '../gateways/gateway-api.ts'
import { listRules } from '../gateways/http-matches.ts'
import { findConflict } from '../gateways/listeners.ts'

export interface Verdict {
  readonly type: string
  readonly status: 'True' | 'False' | 'Unknown'
  readonly reason: string
  readonly message: string
}
type Problem = Pick<Verdict, 'reason' | 'message'>

/** A condition that holds has its own type as its reason. */
export function toVerdict(type: string, message: string, problem?: Problem): Verdict {
  if (problem !== undefined) return { type, status: 'False', ...problem }
  return { type, status: 'True', reason: type, message }
}

export function judgeRoute(list: ListObjects, route: HttpRoute, parent: ResolvedParent): Verdict[] {
  const refusal =
    parent.status === 'refused' ? { reason: parent.reason, message: `The Gateway ${parent.message}` } : undefined
  const [backendProblem] = listRules(route)
    .flatMap(({ backendRefs }) => listItems(backendRefs))
    .flatMap((reference) => findBackendProblem(list, route, reference) ?? [])
  return [
    toVerdict('Accepted', 'The Gateway accepts the route', refusal),
    toVerdict('ResolvedRefs', 'All backends are resolved', backendProblem),
  ]
}

function findBackendProblem(list: ListObjects, route: HttpRoute, reference: BackendRef): Problem | undefined {
  const { group = '', kind = 'Service', name, port } = reference
  const { namespace, problem } = resolveBackend(list, route, reference)
  if (problem === undefined) return undefined
  if (problem === 'InvalidKind')
    return { reason: problem, message: `The kind ${kind} of the group "${group}" is not supported as a backend` }
  const service = `Service ${namespace}/${name}`
  // Without a grant, the status must not reveal whether the Service exists.
  if (!isReferencePermitted(list, route, { kind, name, namespace }))
    return { reason: 'RefNotPermitted', message: `No ReferenceGrant permits the reference to ${service}` }
  const lack = problem === 'PortNotFound' ? `has no port ${port ?? 'in its backendRef'}` : 'does not exist'
  return { reason: 'BackendNotFound', message: `${service} ${lack}` }
}

export function listSupportedKinds({ protocol = '', allowedRoutes }: Listener): Reference[] {
  const possible = ROUTE_KINDS.get(protocol) ?? []
  const wanted = listItems(allowedRoutes?.kinds)
  if (wanted.length === 0) return possible.slice(0, 1).map((kind) => ({ group: GROUP, kind }))
  return wanted.flatMap(({ group = GROUP, kind = '' }) =>
    group === GROUP && possible.includes(kind) ? { group, kind } : [],
  )
}

/** @param others The listeners with which this one must not conflict. */
export function judgeListener(
  caches: InformerCaches,
  owner: Gateway | ListenerSet,
  listener: Listener,
  others: readonly Listener[],
): Verdict[] {
  const conflict = findConflict(listener, others)
  const refusal = findProtocolProblem(listener) ?? conflict
  const [certificateProblem] = listCertificateRefs(listener).flatMap(
    (reference) => findCertificateProblem(caches, owner, reference) ?? [],
  )
  const kindProblem = findKindProblem(listener)
  const carriesNoKind = listSupportedKinds(listener).length === 0
  const defect = refusal ?? certificateProblem ?? (carriesNoKind ? kindProblem : undefined)
  return [
    toVerdict('Accepted', 'The listener is valid', refusal),
    toVerdict('Programmed', 'The listener is served', defect && { ...defect, reason: 'Invalid' }),
    toVerdict('ResolvedRefs', 'All references are resolved', certificateProblem ?? kindProblem),
    conflict === undefined
      ? { type: 'Conflicted', status: 'False', reason: 'NoConflicts', message: 'No listener conflicts with this one' }
      : { type: 'Conflicted', status: 'True', ...conflict },
  ]
}

function findProtocolProblem({ protocol = '' }: Listener): Problem | undefined {
  if (ROUTE_KINDS.has(protocol)) return undefined
  return { reason: 'UnsupportedProtocol', message: `The protocol "${protocol}" is not supported` }
}

function findKindProblem(listener: Listener): Problem | undefined {
  if (listSupportedKinds(listener).length >= listItems(listener.allowedRoutes?.kinds).length) return undefined
  return { reason: 'InvalidRouteKinds', message: `allowedRoutes has a kind that ${listener.protocol} cannot carry` }
}

export const listCertificateRefs = ({ tls }: Listener): readonly Reference[] =>
  tls?.mode === 'Passthrough' ? [] : listItems(tls?.certificateRefs)

function findCertificateProblem(caches: InformerCaches, owner: ApiObject, reference: Reference): Problem | undefined {
  const { group = '', kind = 'Secret', name = '', namespace = owner.metadata.namespace } = reference
  const list = createCacheLister(caches)
  const key = `${namespace}/${name}`
  const invalid = (message: string): Problem => ({ reason: 'InvalidCertificateRef', message })
  if (group !== '' || kind !== 'Secret') return invalid(`The kind ${kind} of the group "${group}" holds no certificate`)
  if (!isReferencePermitted(list, owner, { kind, name, namespace }))
    return { reason: 'RefNotPermitted', message: `No ReferenceGrant permits the reference to Secret ${key}` }
  const secret = caches.secrets?.objects.get(key)
  if (secret === undefined) {
    // cert-manager does not run here, but would create the Secret.
    const owners = [...list(GATEWAYS), ...list(LISTENER_SETS).map((set) => ({ ...set, kind: 'Gateway' }))]
    const isIssued = isIssuedForAny(owners.flatMap(listCertificates), { name, namespace })
    return isIssued ? undefined : invalid(`Secret ${key} does not exist`)
  }
  if (getPlaceholderReason(secret) !== undefined) return undefined
  const [defect] = getTlsSecretWarnings(secret.data ?? {})
  return defect === undefined ? undefined : invalid(`Secret ${key} is malformed: ${defect}`)
}

/** @param objection Why the Gateway does not allow the set. */
export function judgeListenerSet(listeners: readonly (readonly Verdict[])[], objection: string | undefined): Verdict[] {
  const works = (verdicts: readonly Verdict[]) =>
    verdicts.some(({ type, status }) => type === 'Programmed' && status === 'True')
  let problem: Problem | undefined
  if (objection !== undefined) problem = { reason: 'NotAllowed', message: `The Gateway ${objection}` }
  else if (!listeners.some(works)) problem = { reason: 'ListenersNotValid', message: 'No listener is valid' }
  return [
    toVerdict('Accepted', 'The Gateway allows the ListenerSet', problem),
    toVerdict('Programmed', 'The ListenerSet is served', problem),
  ]
}

/** A Gateway works as long as one of its listeners does. */
export function judgeGateway(listeners: readonly (readonly Verdict[])[], hasAddress: boolean): Verdict[] {
  const listFailures = (wanted: string) =>
    listeners.flat().filter(({ type, status }) => type === wanted && status === 'False')
  const unprogrammed = listFailures('Programmed')
  const message = unprogrammed[0]?.message ?? 'The Gateway has no listeners'
  const invalid = { reason: 'ListenersNotValid', message }

  let accepted = toVerdict('Accepted', 'The Gateway is valid')
  if (listFailures('Accepted').length === listeners.length) accepted = { ...accepted, ...invalid, status: 'False' }
  else if (unprogrammed.length > 0) accepted = { ...accepted, ...invalid }

  let problem: Problem | undefined
  if (unprogrammed.length === listeners.length) problem = { reason: 'Invalid', message }
  else if (!hasAddress)
    problem = { reason: 'AddressNotAssigned', message: "The ingress controller's Service has no address" }
  const programmed = toVerdict('Programmed', 'The Gateway is served', problem)
  return [accepted, programmed]
}

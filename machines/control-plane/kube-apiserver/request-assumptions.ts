/** Records the assumptions of requests that no stored object shows: reads, reviews and writes that may be refused. */

import type { RecordDiagnosticNoteEffect } from '#actor-model/contract'
import { formatObjectId, recordSimulatorAssumption, type SimulationGapOccurrence } from '#api/assumptions/assumption'
import { isComponentConfigMap } from '#api/assumptions/detect'
import type { ApiRequest } from '#protocol/api'
import { type PersistentVolumeClaim, toNamespacedKey } from '#protocol/objects'
import { NODES_GROUP } from './auth/authorization.ts'
import { LAST_APPLIED } from './managed-fields/last-applied.ts'
import { getResourceCache, type WatchCache } from './watch-cache/watch-cache.ts'

type Detector = (request: ApiRequest, cache: WatchCache) => SimulationGapOccurrence | undefined

/** The body has not been validated yet, so each value may have any type. */
const getSpec = ({ body }: ApiRequest): Readonly<Record<string, unknown>> =>
  (body as { spec?: Record<string, unknown> } | undefined)?.spec ?? {}
const listIncludes = (list: unknown, value: string): boolean => Array.isArray(list) && list.includes(value)
const formatTarget = (kind: string, { namespace, name, body }: ApiRequest): string => {
  const bodyName = (body as { metadata?: { name?: unknown } } | undefined)?.metadata?.name
  return `${kind}/${namespace}/${name ?? (typeof bodyName === 'string' ? bodyName : '')}`
}

/** A simulated kubelet sends only what the real authorizer allows. */
function detectNodeUser({ user, userAgent, wantsWarnings }: ApiRequest): SimulationGapOccurrence | undefined {
  // Unlike the components, the built-in kubectl asks for warnings.
  const isFromComponent = userAgent === undefined && !wantsWarnings
  if (isFromComponent || !user.groups.includes(NODES_GROUP)) return undefined
  return { feature: 'node-authorizer', object: `User/${user.name}`, field: 'groups' }
}

const detectNodeReview: Detector = (request) => {
  if (!listIncludes(getSpec(request)['groups'], NODES_GROUP)) return undefined
  return { feature: 'node-authorizer', object: 'SubjectAccessReview', field: 'spec.groups' }
}

const detectComponentConfig: Detector = (request, cache) => {
  const isMissingClusterInfo =
    request.namespace === 'kube-public' &&
    request.name === 'cluster-info' &&
    request.verb === 'get' &&
    !getResourceCache(cache, 'configmaps').objects.has('kube-public/cluster-info')
  if (!isMissingClusterInfo && !isComponentConfigMap(request)) return undefined
  return { feature: 'component-config', object: formatTarget('ConfigMap', request), field: 'data' }
}

const detectComponentRole: Detector = ({ name }) => {
  if (name !== 'system:coredns') return undefined
  return { feature: 'component-config', object: `ClusterRole/${name}`, field: 'rules' }
}

const SYSTEM_RESOURCES: ReadonlySet<string> = new Set([
  'daemonsets.apps',
  'deployments.apps',
  'endpoints',
  'endpointslices.discovery.k8s.io',
  'pods',
  'replicasets.apps',
  'services',
])
/** Matches the names of the components' objects, and the label selectors that ask for them. */
const SYSTEM_COMPONENT =
  /(?:^|[=(, ])(?:coredns|etcd|kube-(?:dns|proxy|apiserver|scheduler|controller-manager))\b|tier=+control-plane/

/** Only kubectl counts: a controller lists all pods in order to find its own. */
function detectSystemPodUse(request: ApiRequest): SimulationGapOccurrence | undefined {
  const { verb, resource, namespace, name, options } = request
  const isFromKubectl = request.userAgent?.startsWith('kubectl') ?? request.wantsWarnings
  if (!isFromKubectl || verb === 'create' || !SYSTEM_RESOURCES.has(resource)) return undefined
  // `describe node` lists the pods of one node in every namespace, but is not a search for those of the system.
  const coversSystem = namespace ? namespace === 'kube-system' : !options?.fieldSelector
  const selection = name ?? options?.labelSelector
  if (!coversSystem || (selection && !SYSTEM_COMPONENT.test(selection))) return undefined
  return { feature: 'system-pods', object: 'Namespace/kube-system', field: resource }
}

const detectBootstrapEdit: Detector = ({ verb, namespace, name, resource }) => {
  const isEdit = verb === 'update' || verb === 'patch'
  if (!isEdit || namespace !== 'default' || name !== 'kubernetes') return undefined
  return { feature: 'bootstrap-repair', object: 'Service/default/kubernetes', field: 'spec', detail: resource }
}

const detectIpFamily: Detector = (request) => {
  const { ipFamilyPolicy, ipFamilies, clusterIP } = getSpec(request)
  // A headless Service gets no address, and without a selector it is dual-stack by default.
  if (clusterIP === 'None') return undefined
  const isDualStack = ipFamilyPolicy === 'PreferDualStack' || ipFamilyPolicy === 'RequireDualStack'
  if (!isDualStack && !listIncludes(ipFamilies, 'IPv6')) return undefined
  const field = isDualStack ? 'spec.ipFamilyPolicy' : 'spec.ipFamilies'
  return { feature: 'ip-family', object: formatTarget('Service', request), field }
}

const detectUnscheduledClaim: Detector = (request, cache) => {
  const { nodeName, volumes } = getSpec(request)
  const mayCreate = request.verb === 'create' || request.patchType === 'apply'
  if (!mayCreate || !nodeName || !Array.isArray(volumes)) return undefined
  const claims = getResourceCache(cache, 'persistentvolumeclaims').objects
  const isExclusive = volumes.some((volume: { persistentVolumeClaim?: { claimName?: unknown } } | null) => {
    const name = volume?.persistentVolumeClaim?.claimName
    if (typeof name !== 'string') return false
    const claim = claims.get(`${request.namespace}/${name}`) as PersistentVolumeClaim | undefined
    return claim?.spec.accessModes?.includes('ReadWriteOncePod')
  })
  if (!isExclusive) return undefined
  return { feature: 'single-pod-volume', object: formatTarget('Pod', request), field: 'spec.nodeName' }
}

/** Only a request over HTTP has a user agent. The built-in kubectl gets the warning. */
function detectUncheckedPatch(request: ApiRequest): SimulationGapOccurrence | undefined {
  const { patchType, userAgent, options, body, resource } = request
  if (patchType !== 'json' || userAgent === undefined || options?.fieldValidation !== undefined) return undefined
  if (!Array.isArray(body) || !body.some((operation) => operation?.op === 'add')) return undefined
  return { feature: 'api-warning', object: `User/${request.user.name}`, field: resource, detail: 'a JSON patch' }
}

/** kubectl takes over the fields of `kubectl-client-side-apply`, which is no manager of an untracked object. */
const detectApplyMigration: Detector = ({ patchType, options, resource, namespace, name = '' }, cache) => {
  if (patchType !== 'apply' || options?.fieldManager !== 'kubectl' || options.dryRun) return undefined
  const stored = getResourceCache(cache, resource).objects.get(toNamespacedKey(namespace, name))
  if (stored?.metadata.annotations?.[LAST_APPLIED] === undefined || stored.metadata.managedFields) return undefined
  return {
    feature: 'apply-migration',
    object: formatObjectId(stored.kind, stored.metadata),
    field: 'metadata.managedFields',
  }
}

const DETECTORS: ReadonlyMap<string, Detector> = new Map<string, Detector>([
  ['clusterroles.rbac.authorization.k8s.io', detectComponentRole],
  ['configmaps', detectComponentConfig],
  ['endpoints', detectBootstrapEdit],
  ['endpointslices.discovery.k8s.io', detectBootstrapEdit],
  ['localsubjectaccessreviews.authorization.k8s.io', detectNodeReview],
  ['pods', detectUnscheduledClaim],
  ['services', (request, cache) => detectBootstrapEdit(request, cache) ?? detectIpFamily(request, cache)],
  ['subjectaccessreviews.authorization.k8s.io', detectNodeReview],
])

export function recordSimulationGapsInRequest(
  request: ApiRequest,
  cache: WatchCache,
): readonly RecordDiagnosticNoteEffect[] {
  const use =
    detectNodeUser(request) ??
    DETECTORS.get(request.resource)?.(request, cache) ??
    detectSystemPodUse(request) ??
    detectUncheckedPatch(request) ??
    detectApplyMigration(request, cache)
  return use === undefined ? [] : [recordSimulatorAssumption(use)]
}

const UNMODELLED_PATH =
  /^\/(?:metrics(?:\/slis)?|flagz|statusz|openid\/v1\/jwks|\.well-known\/openid-configuration)?(?=\?|$)/

/** Returns the path of a request's target if only a real server has it. */
export const findUnmodelledPath = (target: string): string | undefined => UNMODELLED_PATH.exec(target)?.[0]

export function recordSimulationGapsInPath(target: string): readonly RecordDiagnosticNoteEffect[] {
  const path = findUnmodelledPath(target)
  if (path === undefined) return []
  return [recordSimulatorAssumption({ feature: 'api-path', object: 'Service/default/kubernetes', field: path })]
}

/** Records the assumptions of requests that no stored object shows: reads, reviews and writes that may be refused. */

import { recordSimulatorAssumption, type SimulationGapOccurrence } from '#api/assumptions/assumption'
import { isComponentConfigMap } from '#api/assumptions/detect'
import type { ApiRequest } from '#protocol/api'
import type { PersistentVolumeClaim } from '#protocol/objects'
import type { RecordDiagnosticNoteEffect } from '#runtime/contract'
import { NODES_GROUP } from './auth/authorization.ts'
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

const DETECTORS: ReadonlyMap<string, Detector> = new Map<string, Detector>([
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
  const use = detectNodeUser(request) ?? DETECTORS.get(request.resource)?.(request, cache)
  return use === undefined ? [] : [recordSimulatorAssumption(use)]
}

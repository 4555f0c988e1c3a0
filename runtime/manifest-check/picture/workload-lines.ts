/** Words the lines in the box of a workload: its size, Services, volumes, budgets and downtime. */

import type { ListObjects } from '#machines/addons/ingress/gateways/gateway-api'
import { getPlaceholderReason } from '#manifests/placeholders'
import type { ApiObject, CronJob, PodDisruptionBudget, Service, StatefulSet } from '#protocol/objects'
import { getTemplatePod, selectsPod } from '#runtime/cluster-state/queries/pod-templates'
import { shorten } from '#runtime/diagrams/statechart/view'
import type { Downtime } from '../downtime/types.ts'

/** A HorizontalPodAutoscaler, or a ScaledObject of KEDA. */
interface Autoscaler extends ApiObject {
  readonly spec?: {
    readonly scaleTargetRef?: { readonly kind?: string; readonly name?: string }
    readonly minReplicas?: number
    readonly maxReplicas?: number
    readonly minReplicaCount?: number
    readonly maxReplicaCount?: number
  }
}

interface Claim extends ApiObject {
  readonly spec?: { readonly resources?: { readonly requests?: { readonly storage?: string } } }
}

const MAX_PORTS = 3
const KEDA_DEFAULTS = { min: 0, max: 100 }

const formatPods = (count: number): string => `${count} ${count === 1 ? 'pod' : 'pods'}`

/** Returns the range of replicas of a workload that an autoscaler acts on. */
export function findScaling(list: ListObjects, workload: ApiObject) {
  const { kind, metadata } = workload
  const findSpec = (resource: string) =>
    (list(resource) as Autoscaler[]).find(({ metadata: { namespace }, spec }) => {
      const { kind: targetKind = 'Deployment', name } = spec?.scaleTargetRef ?? {}
      return namespace === metadata.namespace && targetKind === kind && name === metadata.name
    })?.spec
  const keda = findSpec('scaledobjects.keda.sh')
  if (keda) return { min: keda.minReplicaCount ?? KEDA_DEFAULTS.min, max: keda.maxReplicaCount ?? KEDA_DEFAULTS.max }
  const hpa = findSpec('horizontalpodautoscalers.autoscaling')
  const { minReplicas: min = 1, maxReplicas: max = 1 } = hpa ?? {}
  // Unlike KEDA, a HorizontalPodAutoscaler leaves a workload without replicas alone.
  const isPaused = (workload as StatefulSet).spec.replicas === 0 && min > 0
  return hpa === undefined || isPaused ? undefined : { min, max }
}

export function describeSize(list: ListObjects, workload: ApiObject): string {
  const { kind } = workload
  if (kind === 'Job' || kind === 'Pod') return kind
  if (kind === 'CronJob') {
    const { schedule, suspend } = (workload as CronJob).spec
    return `CronJob, ${suspend ? 'suspended' : schedule}`
  }
  if (kind === 'DaemonSet') {
    const { nodeSelector = {}, affinity } = getTemplatePod(workload).spec
    const isLimited = Object.keys(nodeSelector).length > 0 || affinity?.nodeAffinity !== undefined
    return `DaemonSet, 1 pod per ${isLimited ? 'matching node' : 'node'}`
  }
  const { replicas = 1 } = (workload as StatefulSet).spec
  const { min = replicas, max = replicas } = findScaling(list, workload) ?? {}
  return `${kind}, ${min === max ? '' : `${min} to `}${formatPods(max)}`
}

/** Returns a text such as `ports 80, 443`. It is empty for a Service without ports. */
export function formatPorts({ spec }: Service): string {
  const numbers = (spec.ports ?? []).map(({ port }) => String(port))
  const shown = shorten(numbers, MAX_PORTS)
  return shown.length === 0 ? '' : `${shown.length === 1 ? 'port' : 'ports'} ${shown.join(', ')}`
}

/** @param title That of the box. A Service of the same name does not repeat it. */
export function describeService(service: Service, title: string): string {
  const { name } = service.metadata
  const { externalName } = service.spec
  const target = externalName === undefined ? formatPorts(service) : `alias of ${externalName}`
  return [name === title ? 'Service' : `Service ${name}`, target].filter(Boolean).join(', ')
}

export function describeVolumes(list: ListObjects, workload: ApiObject): string[] {
  const { metadata, spec } = getTemplatePod(workload)
  const describe = (name: string, claim: Claim | undefined): string => {
    // The size of a placeholder is made up.
    const size = getPlaceholderReason(claim) === undefined ? claim?.spec?.resources?.requests?.storage : undefined
    return size === undefined ? `volume ${name}` : `volume ${name}, ${size}`
  }
  const claims = list('persistentvolumeclaims').filter((claim) => claim.metadata.namespace === metadata.namespace)
  const names = (spec.volumes ?? []).flatMap(({ persistentVolumeClaim }) => persistentVolumeClaim?.claimName ?? [])
  const templates = ((workload as StatefulSet).spec.volumeClaimTemplates ?? []) as Claim[]
  const findClaim = (name: string) => claims.find((claim) => claim.metadata.name === name)
  return [
    ...names.map((name) => describe(name, findClaim(name))),
    ...templates.map((template) => describe(template.metadata.name, template)),
  ]
}

export function describeBudgets(list: ListObjects, workload: ApiObject): string[] {
  if (workload.kind.endsWith('Job')) return []
  const budgets = list('poddisruptionbudgets.policy') as PodDisruptionBudget[]
  return budgets
    .filter((budget) => selectsPod(budget, getTemplatePod(workload)))
    .flatMap(({ spec: { minAvailable, maxUnavailable } = {} }) => {
      if (minAvailable !== undefined) return `budget: ${minAvailable} must stay up`
      return maxUnavailable === undefined ? [] : `budget: ${maxUnavailable} may be down`
    })
}

export function describeNodeLoss(downtime: Downtime | undefined): string[] {
  if (downtime === undefined) return []
  if (downtime === 'until-node-returns') return ['node lost: down until it returns']
  return [downtime === 0 ? 'node lost: no downtime' : `node lost: fails for ${downtime}s`]
}

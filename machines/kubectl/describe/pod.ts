/** Describes pods and pod templates (`describePod` and `DescribePodTemplate` in kubectl/pkg/describe). */
import { formatAge } from '#api/printers/age'
import { compareStrings } from '#base/collections/compare'
import { isPodTerminal } from '#client/controller/pod-utils'
import type { core, Pod } from '#protocol/objects'
import type { Session } from '../session.ts'
import { describeContainers, describeSeccomp } from './containers.ts'
import {
  describeAnnotations,
  describeController,
  describeLabels,
  describeMetadata,
  describeName,
  describeResourceList,
  field,
  formatSelector,
  formatTime,
  indent,
  type Lines,
  listField,
  optionalField,
  optionalSection,
  section,
} from './layout.ts'
import { describeVolumes } from './volumes.ts'

export function describePod(pod: Pod, { now }: Session): Lines {
  const { spec, status = {} } = pod
  const findStatus = (wanted: string) => status.conditions?.find(({ type }) => type === wanted)?.status ?? '<none>'
  const describeConditions = (title: string, types: readonly string[] = []): Lines =>
    types.length > 0 && section(title, ['Type\tStatus', types.map((type) => `${type} \t${findStatus(type)} `)])
  return [
    describeName(pod),
    optionalField('Priority', spec.priority),
    optionalField('Priority Class Name', spec.priorityClassName),
    optionalField('Runtime Class Name', spec.runtimeClassName),
    optionalField('Service Account', spec.serviceAccountName),
    field('Node', spec.nodeName ? `${spec.nodeName}/${status.hostIP ?? ''}` : '<none>'),
    optionalField('Start Time', status.startTime && formatTime(status.startTime)),
    describeMetadata(pod),
    describePhase(pod, now),
    optionalField('Reason', status.reason),
    optionalField('Message', status.message),
    describeSeccomp(spec.securityContext?.seccompProfile),
    field('IP', status.podIP),
    section(
      'IPs',
      status.podIPs?.map(({ ip }) => field('IP', ip)),
    ),
    describeController(pod),
    optionalField('NominatedNodeName', status.nominatedNodeName),
    optionalSection('Resources', [
      describeResourceList('Limits', spec.resources?.limits),
      describeResourceList('Requests', spec.resources?.requests),
    ]),
    describeContainers('Init Containers', spec.initContainers, pod),
    describeContainers('Containers', spec.containers, pod),
    describeContainers('Ephemeral Containers', spec.ephemeralContainers, pod),
    describeConditions(
      'Readiness Gates',
      spec.readinessGates?.map(({ conditionType }) => conditionType),
    ),
    describeConditions(
      'Conditions',
      status.conditions?.map(({ type }) => type),
    ),
    describeVolumes(spec.volumes),
    field('QoS Class', status.qosClass),
    describePlacement(spec),
    describeSpread(spec),
  ]
}

function describePhase(pod: Pod, now: number): Lines {
  const { deletionTimestamp, deletionGracePeriodSeconds } = pod.metadata
  if (!deletionTimestamp || isPodTerminal(pod)) return field('Status', pod.status?.phase)
  return [
    field('Status', `Terminating (lasts ${formatAge(deletionTimestamp, now)})`),
    field('Termination Grace Period', `${deletionGracePeriodSeconds}s`),
  ]
}

export function describePodTemplate({ metadata = {}, spec = { containers: [] } }: core.PodTemplateSpec = {}): Lines {
  return [
    'Pod Template:',
    indent([
      describeLabels('Labels', metadata.labels),
      Object.keys(metadata.annotations ?? {}).length > 0 && describeAnnotations(metadata.annotations),
      optionalField('Service Account', spec.serviceAccountName),
    ]),
    describeContainers('Init Containers', spec.initContainers),
    describeContainers('Containers', spec.containers),
    describeVolumes(spec.volumes, true),
    indent([
      describeSpread(spec),
      optionalField('Priority Class Name', spec.priorityClassName),
      describePlacement(spec),
    ]),
  ]
}

const describePlacement = ({ nodeSelector, tolerations = [] }: core.PodSpec): Lines => [
  describeLabels('Node-Selectors', nodeSelector),
  listField(
    'Tolerations',
    tolerations.toSorted((a, b) => compareStrings(a.key ?? '', b.key ?? '')).map(formatToleration),
  ),
]

export const formatTaint = ({ key = '', value, effect }: core.Toleration): string =>
  `${key}${value ? `=${value}` : ''}${effect ? `:${effect}` : ''}`

function formatToleration(toleration: core.Toleration): string {
  const { operator, tolerationSeconds } = toleration
  const parts = [
    formatTaint(toleration),
    operator === 'Exists' && 'op=Exists',
    tolerationSeconds !== undefined && `for ${tolerationSeconds}s`,
  ]
  return parts.filter(Boolean).join(' ')
}

function describeSpread({ topologySpreadConstraints = [] }: core.PodSpec): Lines {
  const sorted = topologySpreadConstraints.toSorted((a, b) => compareStrings(a.topologyKey, b.topologyKey))
  const lines = sorted.map(({ topologyKey, whenUnsatisfiable, maxSkew, labelSelector }) => {
    const selector = labelSelector ? ` for selector ${formatSelector(labelSelector)}` : ''
    return `${topologyKey}:${whenUnsatisfiable} when max skew ${maxSkew} is exceeded${selector}`
  })
  return lines.length > 0 && listField('Topology Spread Constraints', lines)
}

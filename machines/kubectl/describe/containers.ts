/** Describes the containers of a pod or a template (`describeContainers` in kubectl/pkg/describe). */
import { parseMilliValue } from '#api/meta/quantity'
import { compareStrings } from '#base/collections/compare'
import { findContainerStatus } from '#client/controller/pod-utils'
import type { core, Pod } from '#protocol/objects'
import {
  describeResourceList,
  field,
  formatTime,
  indent,
  type Lines,
  optionalField,
  optionalSection,
  section,
} from './layout.ts'

/** @param pod Undefined for a template. */
export function describeContainers(title: string, containers: readonly core.Container[] = [], pod?: Pod): Lines {
  if (containers.length === 0) return undefined
  const [titleMargin, nameMargin] = pod ? ['', '  '] : ['  ', '   ']
  return [
    `${titleMargin}${title}:`,
    containers.map((container) => [
      `${nameMargin}${container.name}:`,
      indent(indent(describeContainer(container, pod))),
    ]),
  ]
}

function describeContainer(container: core.Container, pod: Pod | undefined): Lines {
  const { ports = [], resources, volumeMounts = [] } = container
  const status = pod && findContainerStatus(pod, container.name)
  const portTitle = ports.length > 1 ? 'Ports' : 'Port'
  const formatPorts = (key: 'containerPort' | 'hostPort') =>
    ports.map((port) => `${port[key] ?? 0}/${port.protocol}`).join(', ') || '<none>'
  return [
    status && field('Container ID', status.containerID),
    field('Image', container.image),
    status && field('Image ID', status.imageID),
    field(portTitle, formatPorts('containerPort')),
    field(`Host ${portTitle}`, formatPorts('hostPort')),
    describeSeccomp(container.securityContext?.seccompProfile, '  '),
    optionalSection(
      'Command',
      container.command?.map((word) => word.split('\n')),
    ),
    optionalSection(
      'Args',
      container.args?.map((word) => word.split('\n')),
    ),
    status && describeStatus(status),
    describeResourceList('Limits', resources?.limits),
    describeResourceList('Requests', resources?.requests),
    optionalField('Liveness', formatProbe(container.livenessProbe)),
    optionalField('Readiness', formatProbe(container.readinessProbe)),
    optionalField('Startup', formatProbe(container.startupProbe)),
    optionalSection('Environment Variables from', container.envFrom?.map(describeEnvSource)),
    section(
      'Environment',
      container.env?.map((variable) => describeVariable(variable, container, pod)),
    ),
    section('Mounts', volumeMounts.toSorted((a, b) => compareStrings(a.mountPath, b.mountPath)).map(describeMount)),
    optionalSection(
      'Devices',
      container.volumeDevices?.map(({ devicePath, name }) => `${devicePath} from ${name}`).sort(),
    ),
  ]
}

export const describeSeccomp = (profile: core.SeccompProfile | undefined, margin = ''): Lines => [
  optionalField('SeccompProfile', profile?.type),
  optionalField(`${margin}LocalhostProfile`, profile?.localhostProfile),
]

const describeMount = ({ mountPath, name, readOnly, subPath }: core.VolumeMount): string =>
  `${mountPath} from ${name} (${readOnly ? 'ro' : 'rw'}${subPath ? `,path="${subPath}"` : ''})`

const describeStatus = ({ state, lastState, ready, restartCount }: core.ContainerStatus): Lines => [
  describeState('State', state),
  lastState?.terminated && describeState('Last State', lastState),
  field('Ready', ready ? 'True' : 'False'),
  field('Restart Count', restartCount),
]

function describeState(title: string, { running, waiting, terminated }: core.ContainerState = {}): Lines {
  if (running) return [field(title, 'Running'), indent(field('Started', formatTime(running.startedAt)))]
  if (!terminated) return [field(title, 'Waiting'), indent(optionalField('Reason', waiting?.reason))]
  const details = [
    optionalField('Reason', terminated.reason),
    optionalField('Message', terminated.message),
    field('Exit Code', terminated.exitCode),
    optionalField('Signal', terminated.signal),
    field('Started', formatTime(terminated.startedAt)),
    field('Finished', formatTime(terminated.finishedAt)),
  ]
  return [field(title, 'Terminated'), indent(details)]
}

function formatProbe(probe: core.Probe | undefined): string | undefined {
  if (probe === undefined) return undefined
  const { exec, httpGet, tcpSocket, grpc } = probe
  const timing = `delay=${probe.initialDelaySeconds ?? 0}s timeout=${probe.timeoutSeconds}s period=${probe.periodSeconds}s #success=${probe.successThreshold} #failure=${probe.failureThreshold}`
  if (exec) return `exec [${exec.command?.join(' ')}] ${timing}`
  if (tcpSocket) return `tcp-socket ${tcpSocket.host ?? ''}:${tcpSocket.port} ${timing}`
  if (!httpGet) return `grpc <pod>:${grpc?.port} ${grpc?.service ?? ''} ${timing}`
  const path = encodeURI(httpGet.path ?? '')
    .replaceAll('?', '%3F')
    .replace(/^\/?/, '/')
  return `http-get ${httpGet.scheme?.toLowerCase()}://${httpGet.host ?? ''}:${httpGet.port}${path} ${timing}`
}

function describeEnvSource({ configMapRef, secretRef, prefix }: core.EnvFromSource): string {
  const { name, optional = false } = configMapRef ?? secretRef ?? {}
  return `${name}\t${configMapRef ? 'ConfigMap' : 'Secret'}${prefix ? ` with prefix '${prefix}'` : ''}\tOptional: ${optional}`
}

function describeVariable(
  { name, value = '', valueFrom }: core.EnvVar,
  container: core.Container,
  pod: Pod | undefined,
): Lines {
  if (valueFrom === undefined) return value.split('\n').map((line, i) => (i === 0 ? field(name, line) : `\t${line}`))
  const { fieldRef, resourceFieldRef, secretKeyRef, configMapKeyRef } = valueFrom
  if (fieldRef)
    return field(name, `${resolveField(fieldRef.fieldPath, pod) ?? ''} (${fieldRef.apiVersion}:${fieldRef.fieldPath})`)
  if (resourceFieldRef)
    return field(name, `${resolveResource(resourceFieldRef, container)} (${resourceFieldRef.resource})`)
  const source = secretKeyRef ?? configMapKeyRef
  if (source === undefined) return field(name, JSON.stringify(valueFrom))
  const place = secretKeyRef ? 'in secret' : 'of config map'
  return field(
    name,
    `<set to the key '${source.key}' ${place} '${source.name}'>\tOptional: ${source.optional ?? false}`,
  )
}

/** kubectl resolves only these two fields. */
function resolveField(path: string, pod: Pod | undefined): string | undefined {
  if (path === 'metadata.name') return pod?.metadata.name
  return path === 'metadata.namespace' ? pod?.metadata.namespace : undefined
}

function resolveResource({ resource, divisor }: core.ResourceFieldSelector, { resources }: core.Container) {
  const [list, name] = resource.split('.') as ['limits' | 'requests', string]
  const amount = Math.ceil(parseMilliValue(resources?.[list]?.[name]) / (parseMilliValue(divisor) || 1_000))
  return amount === 0 && ['limits.cpu', 'limits.memory'].includes(resource) ? 'node allocatable' : amount
}

/**
 * Explains why a workload, a pod or a Service is not ready, by following what each of them waits for.
 *
 * For example, the Deployment `web` waits for its pod, whose container cannot connect to the Service `db`, whose only
 * pod is not scheduled. `diagnoseWorkload` then calls `diagnosePod`, which calls `diagnoseService`, which calls
 * `diagnosePod` again. Each adds its blockers, which are the lines of the explanation, so the root cause comes last.
 *
 * `dependents` lists the objects that have led to the present one, so that a cycle is reported and not followed. The
 * problems that a pod's own status shows are left to `pods.ts`.
 */

import { formatObjectId } from '#api/assumptions/assumption'
import { matchesLabelSelector } from '#api/selectors/selector'
import { findNearestName } from '#base/collections/nearest'
import type { FailedConnection } from '#machines/container/network/types'
import {
  type ApiObject,
  type DaemonSet,
  type Deployment,
  isTerminating,
  type Job,
  type Pod,
  type Service,
  type StatefulSet,
} from '#protocol/objects'
import { describeNearestRecord } from '../queries/nearest-record.ts'
import { toContainerAddress } from '../queries/programs.ts'
import type { ResourceTypes } from '../queries/resource-types.ts'
import { isDeploymentRolledOut, isReady } from '../queries/views.ts'
import {
  countReplicas,
  findPodProblem,
  getContainerStatuses,
  getController,
  listBlockingContainers,
  type Workload,
} from '../queries/workloads.ts'
import {
  type Blocker,
  type BlockerReason,
  type Dependents,
  type DiagnosisReader,
  describeEvent,
  findCycle,
  formatLabels,
  formatName,
  toDetails,
} from './blocker.ts'
import { diagnoseFinalizers } from './finalizers.ts'
import {
  type ContainerStatus,
  describeRunningContainer,
  diagnosePodStatus,
  findPendingProbe,
  hasOutlastedExit,
  wasKilledByProbe,
} from './pods.ts'

/** Returns the workload's problem, followed by its cause: a pod that cannot be created, or one pod that is not ready. */
export function diagnoseWorkload(reader: DiagnosisReader, workload: Workload, dependents: Dependents = []): Blocker[] {
  const { object, problem, members, pods } = workload
  if (object.kind === 'Pod') return diagnosePod(reader, object as Pod, dependents)
  const name = formatName(object)
  const isPaused = (object as Deployment).spec.paused && !isDeploymentRolledOut(object as Deployment)
  const paused: Blocker[] = isPaused ? [{ reason: 'Paused', object, message: `${name} is paused` }] : []
  if (problem === undefined) return [...paused, ...diagnoseIdleWorkload(object)]
  const cycle = findCycle(object, dependents)
  if (cycle !== undefined) return cycle
  const path = [...dependents, object]
  const controllers = members.filter(({ kind }) => kind !== 'Pod')
  const rejection = diagnoseRejection(reader, controllers, path)
  const candidates = [...pods.filter((pod) => !isTerminating(pod)).toReversed(), ...pods.filter(isTerminating)]
  const pod = rejection.length > 0 ? undefined : findBlockingPod(candidates)
  const summary: Blocker[] = [
    ...paused,
    { reason: 'WorkloadNotReady', object, awaited: pod, message: `${name}: ${problem}` },
  ]
  if (rejection.length > 0) return [...summary, ...rejection]
  const blockers = pod === undefined ? [] : [...diagnosePod(reader, pod, path), ...diagnoseOutdatedPod(object, pod)]
  if (object.kind === 'Job' && !blockers.some(({ reason }) => reason === 'ConnectionFailed'))
    blockers.push(...diagnoseAttempts(reader, candidates, path))
  const retry = describeRetry(reader, object, candidates, pod)
  if (blockers.length > 0) return [...summary, ...retry, ...blockers]
  const wait = describeMinReadyWait(object, pods) ?? describeEvent(reader, controllers)
  return [...summary, ...retry, ...toDetails(object, wait)]
}

/** Returns what the pod's status shows, followed by the connection that holds up its container, if there is one. */
export function diagnosePod(reader: DiagnosisReader, pod: Pod, dependents: Dependents = []): Blocker[] {
  const cycle = findCycle(pod, dependents)
  if (cycle !== undefined) return cycle
  const blockers = diagnosePodStatus(reader, pod)
  const reason = blockers[0]?.reason
  if (reason === 'PodFailed') return [...blockers, ...diagnoseAttempts(reader, [pod], dependents)]
  const [status] = listBlockingContainers(pod)
  const awaitsContainer = reason === 'InitContainerRunning' || reason === 'ContainerNotReady'
  if (!awaitsContainer || status?.containerID === undefined) return blockers
  // No connection can make such a probe pass.
  const isProbeInvalid = status.state?.running && findPendingProbe(pod, status)?.undeclaredPort !== undefined
  if (isProbeInvalid) return blockers
  const container = toContainerAddress(pod, status.containerID)
  const pending = reason === 'InitContainerRunning' ? reader.findPendingConnection(container) : undefined
  const connection = pending ?? findBlockingConnection(reader, pod, status)
  if (connection === undefined) {
    if (hasOutlastedExit(status, reader.nowMs)) return blockers
    return [...blockers, ...diagnoseProbeKill(reader, pod, status, dependents)]
  }
  const client = { pod, name: status.name, isWaiting: pending !== undefined }
  return [...blockers, ...diagnoseConnection(reader, client, connection, dependents)]
}

/** Returns nothing for a Service that has a ready endpoint for each port. */
export function diagnoseService(reader: DiagnosisReader, object: Service, dependents: Dependents = []): Blocker[] {
  const { selector, type, ports = [] } = object.spec ?? {}
  const name = formatName(object)
  const block = (reason: BlockerReason, message: string): Blocker[] => [{ reason, object, message }]
  const readySlices = listEndpointSlices(reader, object).filter(({ endpoints }) =>
    endpoints?.some(({ conditions }) => conditions?.ready !== false),
  )
  const unservedPort = ports.find(
    (port) => !readySlices.some((slice) => slice.ports?.some((each) => (each.name ?? '') === (port.name ?? ''))),
  )
  const servesAllPorts = readySlices.length > 0 && unservedPort === undefined
  if (type === 'ExternalName' || servesAllPorts) return []
  if (selector === undefined)
    return block('NoSelector', `${name} has no selector, and no EndpointSlice has addresses for it`)
  const cycle = findCycle(object, dependents)
  if (cycle !== undefined) return cycle
  const path = [...dependents, object]
  // A chart's test pod often has the labels of the Service that it has failed to reach.
  const isFailedClient = (each: Pod) => each.status?.phase === 'Failed' && findCycle(each, dependents) !== undefined
  const pods = listSelectedPods(reader, object).filter((each) => !isFailedClient(each))
  const pod = findBlockingPod(pods.toReversed())
  if (pods.length === 0) return diagnoseEmptySelection(reader, object, selector, path)
  const portNames = pods
    .flatMap(({ spec }) => spec.containers.flatMap((each) => each.ports ?? []))
    .flatMap((each) => each.name ?? [])
  const targetPort = unservedPort?.targetPort
  if (typeof targetPort === 'string' && !portNames.includes(targetPort)) {
    const nearest = findNearestName(targetPort, portNames)
    const hint = nearest === undefined ? '' : `; the nearest is ${nearest}`
    return block('WrongTargetPort', `no pod of ${name} has a port named ${targetPort}, its targetPort${hint}`)
  }
  if (pods.some((each) => isReady(each) && !isTerminating(each)))
    return block('EndpointsPending', `${name} selects ready pods, but they are not its endpoints yet`)
  const blockers = pod === undefined ? [] : diagnosePod(reader, pod, path)
  return [...block('NoReadyPods', `none of the pods that ${name} selects is ready`), ...blockers]
}

/** Finds the first pod that has a problem. One that has failed, such as an evicted one, yields to its replacement. */
export function findBlockingPod(pods: readonly Pod[]): Pod | undefined {
  const unready = pods.filter((pod) => findPodProblem(pod) !== undefined)
  return unready.find((pod) => pod.status?.phase !== 'Failed' && !isTerminating(pod)) ?? unready[0]
}

/**
 * Describes a container that runs again after a recent exit, or after a pod of its Job has failed. Its pod is ready at
 * this instant, and so has no diagnosis of its own.
 */
function describeRetry(reader: DiagnosisReader, object: ApiObject, pods: readonly Pod[], blocking?: Pod): Blocker[] {
  const followsFailedPod = object.kind === 'Job' && blocking?.status?.phase === 'Failed'
  if (blocking !== undefined && !followsFailedPod) return []
  const isRetry = (status: ContainerStatus): boolean =>
    followsFailedPod || (status.restartCount > 0 && !hasOutlastedExit(status, reader.nowMs))
  for (const pod of pods.filter((each) => isReady(each) && !isTerminating(each))) {
    const status = pod.status?.containerStatuses?.find((each) => each.state?.running && isRetry(each))
    if (status !== undefined) return toDetails(pod, ...describeRunningContainer(reader, pod, status))
  }
  return []
}

/** Diagnoses a workload that counts as ready but makes no progress, such as a suspended Job. */
function diagnoseIdleWorkload(object: ApiObject): Blocker[] {
  const name = formatName(object)
  if (object.kind === 'Job' && (object as Job).spec.suspend)
    return [{ reason: 'Suspended', object, message: `${name} is suspended` }]
  if (object.kind !== 'StatefulSet' && object.kind !== 'DaemonSet') return []
  const { desired } = countReplicas(object)
  if (object.kind === 'DaemonSet' && desired === 0) {
    const message = `no node matches the node selector, affinity and tolerations of ${name}`
    return [{ reason: 'NoMatchingNode', object, message }]
  }
  const { updatedReplicas, updatedNumberScheduled } = (object as StatefulSet & DaemonSet).status ?? {}
  const isOutdated = (updatedReplicas ?? updatedNumberScheduled ?? 0) < desired
  if (!isOutdated || (object as StatefulSet).spec.updateStrategy?.type !== 'OnDelete') return []
  const message = `${name} has the update strategy OnDelete, so a pod is updated only when it is deleted`
  return [{ reason: 'OnDelete', object, message }]
}

/** A StatefulSet does not replace a pod of an earlier revision until that pod is ready. */
function diagnoseOutdatedPod(object: ApiObject, pod: Pod): Blocker[] {
  const revision = object.kind === 'StatefulSet' ? (object as StatefulSet).status?.updateRevision : undefined
  const isOutdated = revision !== undefined && revision !== pod.metadata.labels?.['controller-revision-hash']
  if (!isOutdated || isTerminating(pod)) return []
  const message = `${formatName(pod)} has an earlier template; to update it before it is ready, delete it`
  return [{ reason: 'OutdatedPod', object, awaited: pod, message }]
}

function describeMinReadyWait(object: ApiObject, pods: readonly Pod[]): string | undefined {
  const { minReadySeconds = 0 } = (object as Deployment).spec
  if (minReadySeconds === 0 || pods.length <= countReplicas(object).reported) return undefined
  return `the pods of ${formatName(object)} are ready, but are available only after minReadySeconds: ${minReadySeconds}`
}

/** The API server's error for a webhook that it could not call. */
const WEBHOOK_FAILURE = /failed calling webhook "([^"]+)"/

/** Finds the webhook that an error message of the API server names. */
export function findFailedWebhook(reader: DiagnosisReader, message: string) {
  const name = WEBHOOK_FAILURE.exec(message)?.[1]
  const configurations = [
    ...reader.list('mutatingwebhookconfigurations.admissionregistration.k8s.io'),
    ...reader.list('validatingwebhookconfigurations.admissionregistration.k8s.io'),
  ] as ResourceTypes['validatingwebhookconfigurations'][]
  for (const configuration of configurations) {
    const webhook = configuration.webhooks?.find((each) => each.name === name)
    if (webhook !== undefined) return { configuration, webhook }
  }
  return undefined
}

/** Diagnoses a pod that a controller could not create. If a webhook was unreachable, this goes on to its Service. */
function diagnoseRejection(reader: DiagnosisReader, controllers: readonly ApiObject[], path: Dependents): Blocker[] {
  const rejection = reader.findRejection(controllers)
  if (rejection === undefined) return []
  const { controller: object, message } = rejection
  const rejected: Blocker = {
    reason: 'CreationRejected',
    object,
    message: `${formatName(object)} cannot create a pod: ${message}`,
  }
  const { configuration, webhook } = findFailedWebhook(reader, message) ?? {}
  const reference = webhook?.clientConfig.service
  if (configuration === undefined || reference === undefined)
    return [rejected, ...diagnoseDeletedClaim(reader, rejection)]
  const { name, namespace } = reference
  if (reader.isHidden?.(namespace)) return [rejected]
  const service = reader.get('services', name, namespace)
  const call = `the webhook ${webhook?.name} of ${formatName(configuration)} calls Service ${namespace}/${name}`
  return [
    rejected,
    { reason: 'WebhookUnreachable', object: configuration, awaited: service, message: call },
    ...(service ? diagnoseService(reader, service, path) : [toMissingService(configuration, namespace, name)]),
  ]
}

/** A StatefulSet creates no pod while one of that pod's claims is being deleted. Only its message names the claim. */
function diagnoseDeletedClaim(
  reader: DiagnosisReader,
  rejection: { controller: ApiObject; message: string },
): Blocker[] {
  const name = /pvc (\S+) is being deleted/.exec(rejection.message)?.[1]
  const claim = reader.get('persistentvolumeclaims', name, rejection.controller.metadata.namespace)
  return claim !== undefined && isTerminating(claim) ? diagnoseFinalizers(reader, claim) : []
}

const toMissingService = (object: ApiObject, namespace: string, name: string): Blocker => ({
  reason: 'ServiceMissing',
  object,
  missingKey: `services/${namespace}/${name}`,
  message: `there is no Service ${namespace}/${name}`,
})

/** Diagnoses the connection behind the probe that has killed a container's previous run. */
export function diagnoseProbeKill(
  reader: DiagnosisReader,
  pod: Pod,
  { name, state, lastState = {} }: ContainerStatus,
  dependents: Dependents = [],
): Blocker[] {
  const containerID = state?.running && lastState.terminated?.containerID
  if (!containerID || !wasKilledByProbe(reader, pod, name)) return []
  const connection = findBlockingConnection(reader, pod, { name, containerID, lastState })
  return connection === undefined
    ? []
    : diagnoseConnection(reader, { pod, name, isEarlier: true }, connection, dependents)
}

/** The exit codes after SIGKILL and SIGTERM. */
const KILLED_EXIT_CODES = new Set([137, 143])

/** Finds the failed connection that holds up a running container, or that has ended one. */
function findBlockingConnection(
  reader: DiagnosisReader,
  pod: Pod,
  { name, containerID, state, lastState }: Pick<ContainerStatus, 'name' | 'containerID' | 'state' | 'lastState'>,
): FailedConnection | undefined {
  if (containerID === undefined) return undefined
  const connection = reader.findFailedConnection(toContainerAddress(pod, containerID))
  const exit = state?.running ? undefined : (state?.terminated ?? lastState?.terminated)
  if (connection === undefined || exit === undefined || connection.exitCode === exit.exitCode) return connection
  if (exit.reason === 'OOMKilled') return undefined
  // A killed container was still blocked by this connection. If it handles SIGTERM, its exit code hides the kill.
  const wasStopped = KILLED_EXIT_CODES.has(exit.exitCode) || wasKilledByProbe(reader, pod, name)
  return wasStopped ? connection : undefined
}

/** Diagnoses the first connection that has kept one of the pods from succeeding. A pod is ready while it tries again. */
function diagnoseAttempts(reader: DiagnosisReader, pods: readonly Pod[], dependents: Dependents): Blocker[] {
  for (const pod of pods) {
    if (pod.status?.phase === 'Succeeded' || pod.status?.reason === 'Evicted') continue
    for (const status of getContainerStatuses(pod)) {
      const { name, state, lastState = {} } = status
      if (state?.terminated?.exitCode === 0) continue
      let connection = findBlockingConnection(reader, pod, status)
      const previousId = state?.running && lastState.terminated?.containerID
      const isEarlier = connection === undefined
      if (previousId) connection ??= findBlockingConnection(reader, pod, { name, containerID: previousId, lastState })
      if (connection !== undefined) return diagnoseConnection(reader, { pod, name, isEarlier }, connection, dependents)
    }
  }
  return []
}

/** The container that has made a connection. */
interface Client {
  readonly pod: Pod
  readonly name: string
  /** Whether the container has not given up on the connection yet. */
  readonly isWaiting?: boolean
  /** Whether the container has restarted since. */
  readonly isEarlier?: boolean
}

function diagnoseConnection(
  reader: DiagnosisReader,
  { pod, name, isWaiting, isEarlier }: Client,
  connection: FailedConnection,
  dependents: Dependents,
): Blocker[] {
  const { destination, failure } = connection
  const service = findConnectedService(reader, connection)
  const target = service === undefined ? destination : `${destination} (${formatName(service)})`
  const client = `container ${name} of ${formatName(pod)}`
  const attempt = isEarlier ? 'before its restart, a connection' : 'the last connection'
  const message = isWaiting
    ? `${client} still waits for its connection to ${target}: ${failure.reason}`
    : `${attempt} of ${client} to ${destination} failed: ${failure.reason}`
  return [
    { reason: 'ConnectionFailed', object: pod, awaited: service, destination, failure, message },
    ...diagnoseDestination(reader, pod, connection, [...dependents, pod]),
    ...toDetails(pod, describeMissingRecord(reader, pod, connection)),
  ]
}

function describeMissingRecord(reader: DiagnosisReader, client: Pod, { destination, failure }: FailedConnection) {
  if (failure.hop !== 'dns' || failure.error !== 'unknown-host' || failure.faultId !== undefined) return undefined
  const host = destination.replace(/:\d+$/, '')
  // A lookup that the server could not answer says nothing about the name.
  const mayBeWrongName = !failure.isServerFailure
  return (
    describeWrongSubdomain(reader, client, host) ??
    (mayBeWrongName ? describeNearestRecord(reader, host, client.metadata.namespace) : undefined)
  )
}

/** A name such as `db-0.db` has a record only if `db` is the pod's subdomain, which a StatefulSet's `serviceName` sets. */
function describeWrongSubdomain(reader: DiagnosisReader, client: Pod, host: string) {
  const [hostname, subdomain, namespace = client.metadata.namespace] = host.split('.')
  const pod = reader.get('pods', hostname, namespace)
  if (pod === undefined || !subdomain || pod.spec.subdomain === subdomain) return undefined
  const owner = getController(pod)
  if (owner?.kind !== 'StatefulSet') return undefined
  const actual = pod.spec.subdomain ? `the serviceName ${pod.spec.subdomain}` : 'no serviceName'
  return `StatefulSet ${namespace}/${owner.name} has ${actual}, but the DNS name ${hostname}.${subdomain} needs the serviceName ${subdomain}`
}

/** Diagnoses the Service at which a connection has ended, which may be behind the dependencies of its own server. */
function diagnoseDestination(
  reader: DiagnosisReader,
  pod: Pod,
  connection: FailedConnection,
  path: Dependents,
): Blocker[] {
  const { failure } = connection
  if (failure.hop === 'network-policy' || failure.faultId !== undefined) return []
  const [kind, namespace = '', name = ''] = failure.object?.split('/') ?? []
  const service =
    kind === 'Service' ? reader.get('services', name, namespace) : findConnectedService(reader, connection)
  if (service === undefined) return kind === 'Service' ? [toMissingService(pod, namespace, name)] : []
  const endpoints = diagnoseService(reader, service, path)
  return endpoints.length > 0 ? endpoints : diagnoseRefusal(service, connection)
}

/** Finds a Service by its IP address or, if it is headless and so has no record without endpoints, by its name. */
function findConnectedService(reader: DiagnosisReader, { ip, failure }: FailedConnection): Service | undefined {
  return reader.list('services').find(({ metadata, spec }) => {
    if (failure.error !== 'unknown-host') return spec?.clusterIPs?.includes(ip)
    return spec?.clusterIP === 'None' && formatObjectId('Service', metadata) === failure.object
  })
}

function diagnoseRefusal(object: Service, { destination, failure }: FailedConnection): Blocker[] {
  const { port, targetPort } = object.spec?.ports?.find((each) => destination.endsWith(`:${each.port}`)) ?? {}
  if (failure.hop !== 'container' || failure.error !== 'refused' || port === undefined) return []
  const message = `${formatName(object)} forwards port ${port} to the targetPort ${targetPort}, which refused the connection`
  return [{ reason: 'WrongTargetPort', object, message }]
}

export const listEndpointSlices = (reader: DiagnosisReader, { metadata: { name, namespace } }: Service) =>
  reader
    .list('endpointslices.discovery.k8s.io', namespace)
    .filter(({ metadata }) => metadata.labels?.['kubernetes.io/service-name'] === name)

export const listSelectedPods = (reader: DiagnosisReader, { metadata, spec }: Service): Pod[] =>
  reader
    .list('pods', metadata.namespace)
    .filter((pod) => matchesLabelSelector({ matchLabels: spec?.selector ?? {} }, pod.metadata.labels))

/** Describes each numeric `targetPort` that differs from all declared ports. That is no blocker: a program may use any. */
export function describeUndeclaredPorts(reader: DiagnosisReader, service: Service): string[] {
  const pods = service.spec?.selector === undefined ? [] : listSelectedPods(reader, service)
  const containers = pods.flatMap(({ spec }) => [...spec.containers, ...(spec.initContainers ?? [])])
  const declared = new Set(containers.flatMap(({ ports = [] }) => ports.map(({ containerPort }) => containerPort)))
  return (service.spec?.ports ?? [])
    .filter(({ targetPort }) => typeof targetPort === 'number' && declared.size > 0 && !declared.has(targetPort))
    .map(
      ({ port, targetPort }) =>
        `${formatName(service)} forwards port ${port} to the targetPort ${targetPort}, but its pods declare only ${[...declared].join(', ')}; connections fail unless they also listen on ${targetPort}`,
    )
}

/** Finds why a Service selects no pod. */
function diagnoseEmptySelection(
  reader: DiagnosisReader,
  object: Service,
  matchLabels: Readonly<Record<string, string>>,
  path: Dependents,
): Blocker[] {
  const { namespace } = object.metadata
  const name = formatName(object)
  const backends = reader.listWorkloads(namespace).filter((each) => {
    const labels = (each.object as Partial<Deployment>).spec?.template?.metadata?.labels
    return each.topLevel && matchesLabelSelector({ matchLabels }, labels)
  })
  const unready = backends.find(({ problem }) => problem !== undefined)
  if (unready !== undefined)
    return [
      { reason: 'NoReadyPods', object, message: `no pod of ${name} exists` },
      ...diagnoseWorkload(reader, unready, path),
    ]
  const awaited = backends.find((each) => (each.object as Deployment).spec.replicas === 0)?.object
  if (awaited !== undefined)
    return [
      {
        reason: 'ScaledToZero',
        object,
        awaited,
        message: `${formatName(awaited)}, whose pods ${name} selects, is scaled to 0`,
      },
    ]
  const candidates = reader.list('pods', namespace).map(({ metadata: { labels = {} } }) => {
    const shared = Object.entries(labels).filter(([key]) => Object.hasOwn(matchLabels, key))
    return formatLabels(shared.length > 0 ? Object.fromEntries(shared) : labels)
  })
  const nearest = findNearestName(formatLabels(matchLabels), candidates.filter(Boolean))
  const hint = nearest === undefined ? '' : `; the nearest labels are ${nearest}`
  const message = `the selector ${formatLabels(matchLabels)} of ${name} matches no pod${hint}`
  return [{ reason: 'SelectorMismatch', object, message }]
}

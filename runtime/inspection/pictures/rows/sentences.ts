/**
 * Words the arrows and notes of a sequence diagram. `describeGroup` takes the events of one row, and returns a label
 * and a grey sublabel. For the starts of three pods' containers, it returns:
 *
 * ```ts
 * { label: 'start web-A1, web-A2, web-A3', sublabel: 'on node-1, node-2, node-3' }
 * ```
 *
 * The kubelets of all nodes usually share one lane, so the words name the node. They also name the container if its pod
 * has several. `web-A1` is the short name of a pod; see `names.ts`.
 */

import { uniqueBy } from '#actor-model/base/collections'
import type {
  ApiObject,
  Job,
  Lease,
  Node,
  PersistentVolumeClaim,
  Pod,
  ReplicaSet,
  VolumeAttachment,
} from '#protocol/objects'
import { findPodVersion } from '../../application/pod-versions.ts'
import { readObjects } from '../../application/workloads.ts'
import { isReleaseKey } from '../../changes/changes.ts'
import { describeWrite } from '../../changes/describe-write.ts'
import { listTaints } from '../../changes/edits.ts'
import type { Change } from '../../changes/types.ts'
import type { ClusterTrace } from '../../trace/trace.ts'
import { formatEndpointIp, formatNames, shortenNames } from './names.ts'
import {
  getName,
  getResource,
  isAboutLease,
  isAboutPod,
  isAboutSlice,
  isAboutWorkload,
  listConditions,
  readPreviousSubject,
  readSubject,
  usesRecreate,
} from './subjects.ts'
import type { EventGroup, SequenceEvent } from './types.ts'
import { MIN_WAIT_MS } from './waits.ts'

interface Sentence {
  readonly label: string
  /** The parts of the sublabel. Empty and false ones are left out. */
  readonly details: readonly (string | false | undefined)[]
}

const MAX_LISTED_DETAILS = 3
const TAINT_DOMAINS = new Set(['node.kubernetes.io', 'node.cloudprovider.kubernetes.io'])

export function describeGroup(trace: ClusterTrace, group: EventGroup): { label: string; sublabel?: string } {
  const [{ kind, topic }] = group
  const describe = kind === 'write' || topic === 'request' ? describeWrites : describeActions
  const { label, details } = describe(trace, group)
  const sublabel = shortenNames(trace, joinDetails(details))
  return { label: shortenNames(trace, label), ...(sublabel && { sublabel }) }
}

/** Words writes and requests to the API server, such as `scale ReplicaSet web-B from 1 to 2`. */
function describeWrites(trace: ClusterTrace, group: EventGroup): Sentence {
  const [first] = group
  const { topic, label, scale } = first
  const objects = formatObjects(trace, group)
  const summary = describeRelease(trace, first) ?? describeNamespaceConditions(trace, group)
  if (summary !== undefined) return summary
  const details = [...listDetails(trace, group), ...listCircumstances(trace, first)]
  if (first.isBinding) return { label: formatBindings(trace, group), details }
  if (scale !== undefined) {
    const prefix = first.isRollback ? 'rollback: ' : ''
    return { label: `${prefix}scale ${objects} from ${scale.before} to ${scale.after}`, details }
  }
  if (topic === 'create' || topic === 'delete')
    return { label: `${label} ${objects}`, details: [describeObject(trace, first), ...details] }
  const isLabelVerb = topic === 'request' || (topic === 'removal' && !first.removesFinalizers)
  if (isLabelVerb) return { label: `${label} ${objects}`, details }
  const showsTrend = first.readyCount !== undefined && (group.length > 1 || !isAboutWorkload(first))
  let predicate = showsTrend ? formatCounts(group) : label
  // A status lags behind the pods, so its count is only what the writer believes.
  if (first.readyCount !== undefined && !isAboutSlice(first))
    return { label: `report ${objects} as ${predicate}`, details }
  if (first.taints !== undefined && !first.isUserEdit) predicate = describeTaints(trace, first)
  return { label: describeClaimUpdate(trace, first) ?? `${formatSubject(trace, group)}: ${predicate}`, details }
}

/** Words what changes no API object, such as the start of a container or the new rules of a Service on a node. */
function describeActions(trace: ClusterTrace, group: EventGroup): Sentence {
  const [{ topic, label, isFailure }] = group
  const subject = formatSubject(trace, group)
  if (topic === 'rules') return describeRules(trace, group)
  if (topic === 'health-check') return describeHealthChecks(trace, group)
  if (topic === 'cri') return { label, details: [formatHosts(group)] }
  if (topic === 'start') {
    const isAgain = group.every((event) => hasRunBefore(trace, event))
    return {
      label: `start ${subject}${isAgain ? ' again' : ''}`,
      details: [formatHosts(group), ...describeStart(trace, group)],
    }
  }
  // A signal that counts as a failure is the SIGKILL at the end of the grace period.
  if (topic === 'signal' && !isFailure)
    return { label: `stop ${subject}`, details: [`${label} ${formatHosts(group)}`, describeObject(trace, group[0])] }
  if (topic === 'exit')
    return { label: `${subject}: ${label}`, details: [...listDetails(trace, group), describeObject(trace, group[0])] }
  if (topic === 'scheduling') {
    if (group.length > 1) return { label, details: [] }
    return { label: `${label} for ${subject}`, details: listDetails(trace, group) }
  }
  return { label: subject === '' ? label : `${subject}: ${label}`, details: listDetails(trace, group) }
}

/** For example `Service web: take node-1 out`. */
function describeHealthChecks(trace: ClusterTrace, group: EventGroup): Sentence {
  const [{ label, isFailure, key, node: first, step }] = group
  const nodes = formatNames(group.flatMap(({ node }) => node ?? []))
  let action = isFailure ? `take ${nodes} out` : `leave ${nodes} out`
  if (label === 'healthy') {
    const wasTakenOut = trace.activities.some(
      (each) => each.node === first && each.key === key && each.isFailure && each.step < step,
    )
    action = `take ${nodes} ${wasTakenOut ? 'back in' : 'in'}`
  }
  return { label: `${formatObjects(trace, group)}: ${action}`, details: [group.at(-1)?.reason] }
}

/** A full stop needs no semicolon after it. */
function joinDetails(details: Sentence['details']): string {
  const parts = details.flatMap((detail) => detail || [])
  return parts.map((part, i) => (i === parts.length - 1 || part.endsWith('.') ? part : `${part};`)).join(' ')
}

/**
 * Returns the name of an event's object. A pod's short name is unique, so it needs no namespace. An EndpointSlice is
 * named by its Service, as in `EndpointSlice of web`.
 */
export function formatName(trace: ClusterTrace, event: SequenceEvent): string {
  const [, namespace] = event.key.split('/')
  const prefix = !namespace || namespace === 'default' ? '' : `${namespace}/`
  const service = isAboutSlice(event) && readSubject(trace, event)?.metadata.labels?.['kubernetes.io/service-name']
  if (service) return `of ${prefix}${service}`
  const short = shortenNames(trace, getName(event))
  return isAboutPod(event) && short !== getName(event) ? short : prefix + short
}

/** For example `Pods web-A1, web-A2`. */
export function formatObjects(trace: ClusterTrace, group: Readonly<EventGroup>): string {
  const names = new Set(group.map((event) => formatName(trace, event)))
  const resource = getResource(group[0])
  const kind = trace.resources.get(resource)?.kind ?? resource
  return `${kind}${names.size > 1 ? 's' : ''} ${formatNames([...names])}`.trim()
}

/** Like {@link formatObjects}, but a pod needs no kind, and may get its container: `init container setup of web-A1`. */
function formatSubject(trace: ClusterTrace, group: EventGroup): string {
  const [first] = group
  const pod = isAboutPod(first) ? (readSubject(trace, first) as Pod | undefined) : undefined
  if (pod === undefined) return formatObjects(trace, group)
  const names = formatNames(group.map((event) => formatName(trace, event)))
  const { containers, initContainers = [], ephemeralContainers = [] } = pod.spec
  const hasSeveral = containers.length + initContainers.length + ephemeralContainers.length > 1
  const init = initContainers.find(({ name }) => name === first.container)
  const role = init?.restartPolicy === 'Always' ? 'sidecar' : 'init'
  const noun = init === undefined ? 'container' : `${role} container`
  return hasSeveral && first.container ? `${noun} ${first.container} of ${names}` : names
}

function formatHosts(group: EventGroup, preposition = 'on'): string {
  const hosts = [...new Set(group.map(({ host }) => host))]
  return hosts.length > MAX_LISTED_DETAILS
    ? `${preposition} ${hosts.length} nodes`
    : `${preposition} ${formatNames(hosts)}`
}

/** Gives the count before the first write, wherever it turned, and after the last, as in `3 → 2 → 4 ready endpoints`. */
export function formatCounts(group: readonly Pick<Change, 'label' | 'readyCount'>[]): string {
  const earlier: string[] = []
  let direction = 0
  for (const { before, after, desired } of group.flatMap(({ readyCount }) => readyCount ?? [])) {
    if (before === after || Math.sign(after - before) === direction) continue
    direction = Math.sign(after - before)
    earlier.push(desired === undefined ? `${before}` : `${before}/${desired}`)
  }
  return [...earlier, group.at(-1)?.label].join(' → ')
}

/**
 * Returns the reason that the events share, or else each distinct reason with the name of an object. Reasons that
 * differ only in the object's name or IP address count as one.
 */
function listReasons(trace: ClusterTrace, group: EventGroup): (string | undefined)[] {
  if (group.every(({ reason }) => reason === group[0].reason)) return [group[0].reason]
  const explained = group.filter(({ reason }) => reason)
  const omitIdentity = (event: SequenceEvent) => {
    const { podIP = '' } = (readSubject(trace, event) as Pod | undefined)?.status ?? {}
    return event.reason?.replaceAll(getName(event), '').replaceAll(podIP, '')
  }
  return uniqueBy(explained, omitIdentity).map((event) =>
    [formatName(trace, event), event.reason].filter(Boolean).join(': '),
  )
}

/** Names the endpoints that came and went, in order, as in `with web-B1, web-B2; without web-A1`. */
function listEndpointChanges(trace: ClusterTrace, group: EventGroup): string[] {
  const phrases: { preposition: string; names: string[] }[] = []
  const add = (preposition: string, names: readonly string[] = []): void => {
    if (names.length > 0 && phrases.at(-1)?.preposition !== preposition) phrases.push({ preposition, names: [] })
    phrases.at(-1)?.names.push(...names.map((name) => shortenNames(trace, name)))
  }
  for (const { endpoints } of group) {
    add('with', endpoints?.added)
    add('without', endpoints?.removed)
    add('on', endpoints?.ports)
  }
  return phrases.map(({ preposition, names }) => `${preposition} ${formatNames(names)}`)
}

function listDetails(trace: ClusterTrace, group: EventGroup): Sentence['details'] {
  const details = group[0].endpoints
    ? listEndpointChanges(trace, group)
    : [...new Set(group.flatMap(({ detail }) => detail || []))]
  const more = details.length - MAX_LISTED_DETAILS
  const listed = details.slice(0, MAX_LISTED_DETAILS).join('; ')
  return [...listReasons(trace, group), listed, more > 0 && `and ${more} more`]
}

function formatBindings(trace: ClusterTrace, group: EventGroup): string {
  const nodes = group.map((event) => (readSubject(trace, event) as Pod).spec.nodeName ?? '')
  if (group.length > MAX_LISTED_DETAILS || new Set(nodes).size === 1)
    return `bind ${formatSubject(trace, group)} to ${formatNames(nodes)}`
  return `bind ${group.map((event, i) => `${formatName(trace, event)} to ${nodes[i]}`).join(', ')}`
}

/** Says that a new Job is a run that its CronJob had put off, or else gives the Job's `backoffLimit`. */
function describeJob(trace: ClusterTrace, event: SequenceEvent): string {
  // A CronJob names each Job after itself and the scheduled time of the run, in minutes.
  const jobKey = event.key.replace('jobs.batch', 'cronjobs.batch')
  const hasWaited = trace.activities.some(
    ({ key, step, scheduledAtMs }) =>
      scheduledAtMs !== undefined && step < event.step && jobKey === `${key}-${scheduledAtMs / 60_000}`,
  )
  return hasWaited
    ? 'the run that had to wait'
    : `backoffLimit: ${(readSubject(trace, event) as Job).spec.backoffLimit}`
}

/** Gives the size of a workload, and what a name does not tell: a pod's template, or a VolumeAttachment's two ends. */
function describeObject(trace: ClusterTrace, event: SequenceEvent): string | undefined {
  if (getResource(event) === 'volumeattachments.storage.k8s.io') {
    const { spec } = (readSubject(trace, event) ?? {}) as Partial<VolumeAttachment>
    return spec && `${spec.source?.persistentVolumeName ?? 'a volume'} on ${spec.nodeName}`
  }
  if (isAboutWorkload(event) && event.topic === 'create') {
    if (getResource(event) === 'jobs.batch') return describeJob(trace, event)
    const { replicas } = (readSubject(trace, event) as ReplicaSet).spec
    return replicas === undefined ? undefined : `replicas: ${replicas}`
  }
  const version = findPodVersion(trace, event.key, event.step, event.podUid)
  // A short name, such as `web-B2`, already has the letter of the template.
  return version && shortenNames(trace, getName(event)) === getName(event) ? `template ${version}` : undefined
}

/** The steps that provision a volume are annotations and fields of its claim. */
function describeClaimUpdate(trace: ClusterTrace, event: SequenceEvent): string | undefined {
  if (getResource(event) !== 'persistentvolumeclaims' || event.isUserEdit) return undefined
  const before = readPreviousSubject(trace, event) as PersistentVolumeClaim | undefined
  const after = readSubject(trace, event) as PersistentVolumeClaim
  const findNew = (read: (claim: PersistentVolumeClaim) => string | undefined) => before && !read(before) && read(after)
  const claim = formatObjects(trace, [event])
  const volume = findNew(({ spec }) => spec?.volumeName)
  if (volume) return `bind ${claim} to ${volume}`
  const node = findNew(({ metadata }) => metadata.annotations?.['volume.kubernetes.io/selected-node'])
  if (node) return `select ${node} for ${claim}`
  const provisioner = findNew(({ metadata }) => metadata.annotations?.['volume.kubernetes.io/storage-provisioner'])
  return provisioner ? `assign ${claim} to the provisioner ${provisioner}` : undefined
}

/** Gives the facts about an object that explain a write, or what follows from it. */
function listCircumstances(trace: ClusterTrace, event: SequenceEvent): Sentence['details'] {
  const { topic, component, host, condition } = event
  const object = readSubject(trace, event)
  if (object === undefined || event.revision === undefined) return []
  if (topic === 'create') {
    const hook = component === 'helm' && object.metadata.annotations?.['helm.sh/hook']
    const priority = isAboutPod(event) ? ((object as Pod).spec.priority ?? 0) : 0
    return [hook && `a hook for ${hook.replaceAll(/, */g, ', ')}`, priority !== 0 && `priority ${priority}`]
  }
  if (topic === 'delete' && component === 'garbage-collector-controller')
    return (object.metadata.ownerReferences ?? []).map(({ kind, name }) => `owned by ${kind} ${name}`)
  if (topic === 'delete' && component === 'cronjob-controller') {
    const hasFinished = listConditions(object).some(({ type }) => type === 'Complete' || type === 'Failed')
    return [hasFinished && 'the history limit of its CronJob is exceeded']
  }
  if (isAboutPod(event) && event.phase === 'Succeeded' && object.metadata.deletionTimestamp)
    return ['it exited with code 0 during its deletion']
  if (event.isNewTemplate) return [usesRecreate(trace, event) && 'strategy: Recreate']
  if (isAboutWorkload(event) && condition?.type === 'Progressing') {
    const { spec, status } = object as ReplicaSet
    // The message of the condition names a ReplicaSet, whose count this is not.
    const workload = formatObjects(trace, [event])
    return status?.readyReplicas ? [`${workload} reports ${status.readyReplicas}/${spec.replicas} ready pods`] : []
  }
  if (!isAboutLease(event)) return []
  // The identity of a Kubernetes component is its host and a UUID.
  const [before, after] = [readPreviousSubject(trace, event), object].map(
    (lease) => (lease as Lease | undefined)?.spec?.holderIdentity,
  )
  const isRestart = before !== after && [before, after].every((holder) => holder?.startsWith(`${host}_`))
  return [isRestart && 'this is a new process on the same host']
}

/** Helm keeps each revision of a release in a Secret, whose labels tell its status. */
function describeRelease(trace: ClusterTrace, event: SequenceEvent): Sentence | undefined {
  if (event.component !== 'helm' || !isReleaseKey(event.key) || event.revision?.json === undefined) return undefined
  const { name, version, status } = readSubject(trace, event)?.metadata.labels ?? {}
  return { label: `release ${name}, revision ${version}: status ${status}`, details: ['recorded in a Secret'] }
}

/**
 * The namespace controller writes five conditions at once, and the first of them says nothing about the deletion. While it
 * waits for the pods, which it deletes first, none of the five reports them.
 */
function describeNamespaceConditions(trace: ClusterTrace, group: EventGroup): Sentence | undefined {
  const [first] = group
  const reportsProblem = (event: SequenceEvent): boolean =>
    listConditions(readSubject(trace, event)).some(({ status }) => status === 'True')
  if (getResource(first) !== 'namespaces' || first.condition === undefined || group.some(reportsProblem))
    return undefined
  const names = group.map(getName)
  const count = readObjects(trace, 'pods', first.step).filter(({ key }) =>
    names.includes(key.split('/')[1] ?? ''),
  ).length
  return {
    label: `${formatObjects(trace, group)}: update the status conditions`,
    details: ['none reports a problem', count > 0 && `waiting for ${count} ${count === 1 ? 'pod' : 'pods'} to end`],
  }
}

function shortenTaintKeys(node: ApiObject): Node {
  const taints = listTaints(node).map((taint) => {
    const [domain = '', key = domain] = taint.key.split('/')
    return TAINT_DOMAINS.has(domain) ? { ...taint, key } : taint
  })
  return { ...(node as Node), spec: { ...(node as Node).spec, taints } }
}

/** The taints that Kubernetes sets need no domain. */
function describeTaints(trace: ClusterTrace, event: SequenceEvent): string {
  const before = readPreviousSubject(trace, event)
  const after = readSubject(trace, event)
  return before && after ? describeWrite(shortenTaintKeys(before), shortenTaintKeys(after)).label : event.label
}

/** Words a change of the rules by which nodes route a Service's connections to its endpoints. */
function describeRules(trace: ClusterTrace, group: EventGroup): Sentence {
  const [{ endpointIps, step, reason }] = group
  const service = formatObjects(trace, group)
  const details = [reason, formatHosts(group, endpointIps?.length ? 'in the rules of' : 'on')]
  if (endpointIps === undefined) return { label: `remove the rules of ${service}`, details }
  if (endpointIps.length === 0) return { label: `${service} has no endpoints: refuse connections`, details }
  const targets = endpointIps.map((ip) => formatEndpointIp(trace, ip, step))
  return { label: `route ${service} → ${formatNames(targets)}`, details }
}

function hasRunBefore(trace: ClusterTrace, event: SequenceEvent): boolean {
  const { status } = (readSubject(trace, event) ?? {}) as Partial<Pod>
  const statuses = [...(status?.initContainerStatuses ?? []), ...(status?.containerStatuses ?? [])]
  const { state, lastState } = statuses.find(({ name }) => name === event.container) ?? {}
  return (state?.running ?? state?.terminated ?? lastState?.terminated) !== undefined
}

/** Names the claims that the containers mount, and an initial delay of their readiness probe that explains a wait. */
function describeStart(trace: ClusterTrace, group: EventGroup): string[] {
  const claims: string[] = []
  let delay = 0
  for (const event of group) {
    const { containers = [], volumes = [] } = (readSubject(trace, event) as Pod | undefined)?.spec ?? {}
    const container = containers.find(({ name }) => name === event.container)
    const mounted = volumes.filter(({ name }) => container?.volumeMounts?.some((mount) => mount.name === name))
    claims.push(...mounted.flatMap(({ persistentVolumeClaim }) => persistentVolumeClaim?.claimName ?? []))
    delay = container?.readinessProbe?.initialDelaySeconds ?? 0
  }
  return [
    claims.length > 0 ? `mounts ${formatNames(claims)}` : '',
    delay * 1_000 >= MIN_WAIT_MS ? `readiness delay: ${delay}s` : '',
  ]
}

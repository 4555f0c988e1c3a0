/**
 * Finds the references between objects that do not work, or that a change has broken. The *input* is the manifests that
 * are being checked, and the *base* is their previous version, if the user gave one.
 *
 * For example, a change renames the Service `cache`, while a variable of the Deployment `web` still says
 * `redis://cache:6379`. A connection from a pod of web succeeds in the base and fails in the input, so the result has a
 * `BadReference` with the cause `dependency`. One with an `assumption` is at most a warning.
 *
 * `listBadReferences` looks at the addresses in variables, arguments and files, the entries of `dependsOn`, the fields
 * of custom resources, and the workloads behind Services. See docs/reference/manifest-check.md#references.
 */

import { groupBy } from '#actor-model/base/collections'
import { isRecord } from '#base/collections/records'
import { findCallFailure } from '#machines/container/dependencies/rules'
import type { ResolvedDependency } from '#machines/container/dependencies/types'
import { getNotRenderedReason } from '#manifests/applications'
import type { ApiObject, Service } from '#protocol/objects'
import type { RequestOptions } from '#runtime/cluster/traffic/traffic'
import { asMeasurement } from '#runtime/cluster/traffic/traffic'
import { listConfiguration } from '#runtime/cluster-state/queries/configuration'
import {
  type Dependency,
  findAddresses,
  findDependencies,
  findServiceByHost,
  losesHost,
  mentionsHost,
} from '#runtime/cluster-state/queries/dependencies'
import { describeNearestRecord } from '#runtime/cluster-state/queries/nearest-record'
import { getId, getNamespace, getTemplatePod, selectsPod } from '#runtime/cluster-state/queries/pod-templates'
import { listDeclaredWorkloads } from '#runtime/cluster-state/queries/settings'
import type { Workload } from '#runtime/cluster-state/queries/workloads'
import { isUnknownHost } from '#runtime/lint/references/hosts'
import type { DeployedApplication } from '../deployed-application.ts'
import { getClientOptions, tryRequest } from '../observation/connectivity.ts'
import { listFailedConnections } from '../observation/denied-request.ts'
import { type BadReference, describeFailure, listFacts } from '../observation/facts.ts'
import type { Observation } from '../observation/observation.ts'
import { findDenyingPolicy, findStored } from '../queries/objects.ts'
import { listCustomObjects, listCustomResources } from '../queries/operators.ts'
import { isNeverCalled, listDeclaredDependencies } from '../queries/programs.ts'
import { listSelectedWorkloads } from '../queries/selectors.ts'
import { pairContainers } from './setting-changes.ts'

const CONNECTION_ASSUMPTION =
  'The container really connects to this address, and your cluster has no Service for it beyond those in your manifests.'
const CALL_ASSUMPTION =
  'The container really connects to this address. If it calls no Service, write dependsOn: [] in the images option.'
const POLICY_FIX = 'Allow this connection in a NetworkPolicy.'
const CONDITIONAL_POLICY_FIX =
  'If the container calls this address, allow the connection in a NetworkPolicy. If it calls no Service, write dependsOn: [] in the images option.'
export const MISSING_SERVICE_FIX =
  'Correct the name or namespace, or add the Service to your manifests. If your cluster has the host, list it under `externalHosts`.'

/** Lists the references that do not work, or that the change redirects. It connects on copies of the clusters. */
export function listBadReferences(input: DeployedApplication): BadReference[] {
  const { cluster, change, running } = input
  const pairs = new Map(pairContainers(input).map(({ before, after }) => [after.workload, before.workload]))
  const cronJobs = listDeclaredWorkloads(input).filter(({ kind }) => kind === 'CronJob')
  const clients = [...running.map(({ object }) => object), ...cronJobs]
  const unpaired = clients.filter((each) => ![...pairs.keys()].map(getId).includes(getId(each)))
  const named = [
    ...[...pairs].flatMap(([after, before]) => compareAddresses(input, after, before)),
    ...unpaired.flatMap((object) => compareAddresses(input, object)),
  ]
  const declared = running.flatMap((workload) => listBadDeclaredCalls(input, workload))
  // Of two rows for one address, the certain one is kept, or else the one that names the setting.
  const addresses = groupBy([...named, ...declared], ({ cause, workload, detail }) => `${cause} ${workload} ${detail}`)
    .map((rows) => rows.find(({ assumption }) => assumption === undefined) ?? rows[0])
    .map(nameDeniedClient)
  if (change?.base === undefined) return addresses
  const { base } = change
  // The rule `backend` resolves the references of an HTTPRoute in full.
  const custom = listCustomResources(cluster).filter(({ kind }) => kind !== 'HTTPRoute')
  const aliases = cluster.get('services').filter(({ spec }) => spec.externalName)
  return [
    ...addresses,
    ...[...pairs].flatMap(([after, before]) => findLostHosts(base, input, after, before)),
    ...[...custom, ...aliases].flatMap((object) => compareFields(base, input, object)),
    ...cluster.get('services').flatMap((service) => compareBackends(base, input, service)),
  ]
}

/** A team may accept that a policy shuts one client out. That must not also accept the next client. */
const nameDeniedClient = (row: BadReference): BadReference =>
  row.assumption === CALL_ASSUMPTION ? { ...row, detail: `${row.detail} from ${row.workload}` } : row

/** How long a container that has just started is watched for a call. */
const CALL_TIMEOUT_MS = 30_000

/** Whether a command or program of the running workload tries the address, and fails. It watches a copy of the cluster. */
function isSeenCalling({ cluster, running }: DeployedApplication, workload: string, address: string): boolean {
  const pods = running.find(({ id }) => id === workload)?.pods ?? []
  const copy = cluster.fork()
  const hasFailed = () =>
    pods.flatMap((pod) => listFailedConnections(copy, pod)).some(({ destination }) => destination === address)
  const endMs = copy.now + CALL_TIMEOUT_MS
  copy.clock.advance(() => hasFailed() || copy.now >= endMs, { every: 500 })
  return hasFailed()
}

/** Says in short what a failed lookup says with the whole search path. */
function describeMissingHost({ cluster }: DeployedApplication, client: ApiObject, host: string): string {
  const nearest = describeNearestRecord(cluster.reader, host, client.metadata.namespace)
  return ['No Service has that name', nearest].filter(Boolean).join('. ')
}

/**
 * Lists the addresses that fail for the new pods of a workload, or for its old ones until they are replaced.
 *
 * @param before The workload in the base, if it has a counterpart there.
 */
function compareAddresses(input: DeployedApplication, after: ApiObject, before?: ApiObject): BadReference[] {
  const { cluster, change, objects, settings } = input
  const base = change?.base
  const old = base && before ? findDependencies(base.cluster, { object: before }).filter(({ service }) => service) : []
  const current = findDependencies(cluster, { object: after }, old)
  const dropped = old.filter(({ address }) => !current.some((each) => each.address === address))
  const workload = getId(after)
  const hasPods = after.kind !== 'CronJob'
  // During a rollout, the old pods still use the addresses that the change has dropped.
  const hasOldPods = hasPods && before !== undefined && getId(before) === workload
  return [...current, ...(hasOldPods ? dropped : [])].flatMap((dependency) => {
    const misspelt = findMisspeltHost(input, after, dependency)
    if (misspelt !== undefined) return misspelt
    const { host, address, origin, kind, isExplicit } = dependency
    const previous = old.find((each) => each.address === address) ?? dropped.find((each) => each.host === host)
    // The Service that the address led to in the base. `service` is the one that it leads to now.
    const provider = previous?.service
    const isOfOldPods = dependency === previous
    const service = dependency.service && (findStored(cluster, dependency.service) as Service | undefined)
    const isLost = provider !== undefined && service === undefined
    const hasMoved = before?.metadata.namespace !== after.metadata.namespace
    const isUnpruned = isLost && !hasMoved && isKept(input, provider)
    if (isUnpruned) return []
    const port = Number(address.split(':')[1])
    if (service && !isServed(input, service, port)) return []
    const failures = connect(input, after, address)
    const failed = failures?.[0]
    // A host alias or a search domain may take over a short name. One with a dot might pass for an external host.
    const isConclusive = failures !== undefined && !host.includes('.')
    const seemsToWork = !failed && (!isLost || isConclusive)
    if (seemsToWork) return []
    // The server behind a Service without a selector is not simulated, and is assumed to have answered.
    const hasWorked =
      base && before && previous && (!provider?.spec.selector || connect(base, before, previous.address)?.length === 0)
    const hasNoBackends = service && !cluster.get('pods').some((pod) => selectsPod(service, pod))
    if ((hasNoBackends || isOfOldPods) && !hasWorked) return []
    const isBrokenByChange =
      hasWorked && failed && isExplicit && !isOfOldPods && !(isLost && mayBeProvided(input, provider))
    const policy = failed && findDenyingPolicy(cluster, failed.failure)
    const isCalled = policy !== undefined && isSeenCalling(input, workload, address)
    if (policy && !isCalled && isNeverCalled(cluster, after, address)) return []
    // With a base, the verdict is about the change. Otherwise, a variable that names a Service of the input must work.
    // But a policy may shut out a client on purpose, because not every address in a variable is called.
    const isOwn = service !== undefined && objects.map(getId).includes(getId(service))
    const isNeeded = policy ? isCalled : kind === 'variable'
    const mustWork = (!base || settings.failOnExisting) && isNeeded && isOwn && !isOfOldPods
    const usesHostDns = getTemplatePod(after).spec.hostNetwork && failed?.failure.hop === 'dns'
    const isCertain = hasPods && (isBrokenByChange || mustWork)
    const mayBeDeliberate = policy !== undefined && !isCertain && !isOfOldPods
    const isMissing = service === undefined && !isLost && !usesHostDns && failed?.failure.hop === 'dns'
    const assumption = mayBeDeliberate ? CALL_ASSUMPTION : CONNECTION_ASSUMPTION
    const fixes = [
      isOfOldPods &&
        'Keep the old address reachable until its clients have been released, and remove it in a later change.',
      mayBeDeliberate && CONDITIONAL_POLICY_FIX,
      policy && POLICY_FIX,
      usesHostDns && 'Set dnsPolicy: ClusterFirstWithHostNet.',
      isMissing && MISSING_SERVICE_FIX,
    ]
    return {
      cause: isOfOldPods ? 'mixed-versions' : 'dependency',
      object: policy ? getId(policy) : workload,
      workload,
      detail: address,
      message: `${isOfOldPods ? 'the old pods of ' : ''}${workload} cannot reach ${address}, which ${origin} names`,
      evidence: [
        ...(isMissing && !policy ? [describeMissingHost(input, after, host)] : []),
        ...(failed ? [describeFailure(failed)] : []),
        ...(provider ? [`Before the change, ${previous.address} led to ${getId(provider)}`] : []),
      ],
      assumption: isCertain ? undefined : assumption,
      fix: fixes.find((each) => typeof each === 'string'),
    }
  })
}

/** Reports an address whose host was changed to an unknown near miss of a host that is still provided. */
function findMisspeltHost(
  input: DeployedApplication,
  client: ApiObject,
  dependency: Dependency,
): BadReference | undefined {
  const { host, address, origin, intended, isDefault } = dependency
  if (!intended?.service || !isKept(input, intended.service) || !isMissingFromInput(input, client, dependency))
    return undefined
  const mayWork = isDefault || mayBeProvided(input, intended.service) || isUsedInBase(input, intended.service, host)
  const workload = getId(client)
  return {
    cause: 'dependency',
    object: workload,
    workload,
    detail: address,
    message: `${workload} cannot reach ${address}, which ${origin} names`,
    evidence: [
      `Nothing in your manifests has the name ${host}`,
      `Before the change, the address was ${intended.address}, and ${getId(intended.service)} still exists`,
    ],
    assumption: mayWork ? CONNECTION_ASSUMPTION : undefined,
    fix: `Correct the host to ${intended.host}. If ${host} is meant, add its Service to your manifests.`,
  }
}

/** Whether the Service, or its given port, fails for every client, which is a finding of its own. */
export const hasKnownFailure = (deployed: Pick<Observation, 'facts'>, service: Service, port?: number): boolean =>
  listFacts(deployed, 'stuck').some(({ workload }) => selectsPod(service, getTemplatePod(workload.object))) ||
  [...listFacts(deployed, 'unreachable-port'), ...listFacts(deployed, 'refusing-backend')].some(
    (each) => getId(each.service) === getId(service) && (port === undefined || each.port.port === port),
  )

/** Connects from a pod of the workload. Returns the failures, or undefined if it has no pod that can resolve names. */
function connect({ cluster, running, facts }: DeployedApplication, object: ApiObject, address: string) {
  const send = (options: RequestOptions) => tryRequest(cluster.fork(), `tcp://${address}`, options)
  // A client in the namespace stands in for a CronJob. It lacks the pod's labels, so a denial proves nothing.
  if (object.kind === 'CronJob') return send(getNamespace(object)).filter(({ failure }) => !failure.policies)
  const client = running.find(({ id }) => id === getId(object))
  if (!client || listFacts({ facts }, 'failed-lookup').some(({ workload }) => workload === client)) return undefined
  return send(getClientOptions(client))
}

/** Whether a changed operator's object or chart, which does not run here, may now create the Service or its pods. */
export const mayBeProvided = ({ cluster, change }: Observation['before'], { metadata }: Service): boolean =>
  listCustomObjects(cluster)
    .filter((each) => change?.objects.map(getId).includes(getId(each)))
    .some((each) => getNotRenderedReason(each) || [metadata.namespace, undefined].includes(each.metadata.namespace))

/** Whether a Service of the base exists after the change: it is in the input, or it is exempt from pruning. */
const isKept = ({ change }: DeployedApplication, service: Service): boolean =>
  !change?.removed.some(({ object }) => getId(object) === getId(service))

/**
 * Whether nothing in the input provides the host. A DNS lookup would not show that, because a name with a dot might
 * pass for an external host.
 */
function isMissingFromInput(input: DeployedApplication, client: ApiObject, { host, service }: Dependency): boolean {
  const { cluster, change } = input
  const kept = change?.base?.cluster.get('services').filter((each) => isKept(input, each)) ?? []
  return isUnknownHost(getTemplatePod(client), host, {
    services: service ? [service] : kept,
    otherHosts: cluster.options.externalHosts,
    listPods: () => (service === undefined || hasKnownFailure(input, service) ? undefined : cluster.get('pods')),
  })
}

/** The base is assumed to work, so a host that it uses in the Service's namespace may exist outside the input. */
function isUsedInBase({ change }: DeployedApplication, { metadata }: Service, host: string): boolean {
  const base = change?.base
  if (base === undefined) return false
  const hasNamespace = host.split('.').includes(metadata.namespace ?? '', 1)
  return listDeclaredWorkloads(base)
    .filter((each) => hasNamespace || each.metadata.namespace === metadata.namespace)
    .flatMap((object) => listConfiguration(base.cluster, { object }))
    .some((text) => mentionsHost(text, host))
}

/** Lists the entries of a running workload's `dependsOn` that cannot be called. */
function listBadDeclaredCalls(input: DeployedApplication, client: Workload): BadReference[] {
  const { cluster } = input
  const { id: workload, object } = client
  return listDeclaredDependencies(cluster, client).flatMap((dependency): BadReference | [] => {
    const { destination, target } = dependency
    const message = `${workload} cannot reach ${destination}, which its dependsOn names`
    const row = { cause: 'dependency', object: workload, workload, detail: destination, message }
    if ('problem' in target) {
      const fix = 'Correct the variable, or the entry of dependsOn.'
      return { ...row, evidence: [`The call fails because ${target.problem}`], fix }
    }
    const service = findServiceByHost(target.host, object.metadata.namespace, cluster.get('services'))
    if (service && !isServed(input, service, target.port)) return []
    const failures = connect(input, object, destination)
    if (failures === undefined) return []
    const [failed] = failures
    if (failed === undefined) {
      const reason = service && findBadResponse(input, client, dependency)
      const fix = 'Correct the path or the timeout in dependsOn, or the description of the server in the images option.'
      return reason === undefined ? [] : { ...row, evidence: [`The call fails: ${reason}`], fix }
    }
    const policy = findDenyingPolicy(cluster, failed.failure)
    const evidence = [describeFailure(failed)]
    if (policy) return { ...row, object: getId(policy), evidence, fix: POLICY_FIX }
    if (service !== undefined) return { ...row, evidence }
    const assumption = 'Your cluster has no Service for this address beyond those in your manifests.'
    return { ...row, evidence, assumption, fix: failed.failure.hop === 'dns' ? MISSING_SERVICE_FIX : undefined }
  })
}

/** Returns why a request of `dependsOn` fails at a server that it reaches: an error status, a timeout or a cycle. */
function findBadResponse(
  { cluster }: DeployedApplication,
  client: Workload,
  { destination, target, timeoutMs }: ResolvedDependency,
): string | undefined {
  if (!('path' in target)) return undefined
  const options = asMeasurement({ ...getClientOptions(client), timeout: timeoutMs })
  const failure = findCallFailure(cluster.fork().request(`http://${destination}${target.path}`, options))
  // A call that fails further down is reported for the workload that makes it.
  const isOwnFailure = failure?.dependency?.calls.some(({ workload }) => workload === client.id) ?? true
  return isOwnFailure ? failure?.reason : undefined
}

/** Whether simulated pods stand behind the Service, and no other finding says that it fails for every client. */
function isServed(input: DeployedApplication, service: Service, port: number): boolean {
  // The server behind a Service without a selector, such as an ExternalName, is not simulated.
  if (!service.spec.selector) return false
  // The clients of a headless Service connect to the ports of its pods, and not to its own.
  return !hasKnownFailure(input, service, service.spec.clusterIP === 'None' ? undefined : port)
}

/**
 * Lists the settings whose address had a host in the base and has none now, as when a template renders an empty value.
 */
function findLostHosts(base: DeployedApplication, input: DeployedApplication, after: ApiObject, before: ApiObject) {
  const old = listConfiguration(base.cluster, { object: before })
  return listConfiguration(input.cluster, { object: after })
    .filter(({ origin, text }) => old.some((each) => each.origin === origin && losesHost(each.text, text)))
    .map(({ origin, name }) => ({
      cause: 'template-debris',
      object: getId(after),
      detail: name,
      message: `${origin} has an address without a host`,
      evidence: ['Before the change, the address had a host'],
    }))
}

/**
 * A string in an object. `origin` is its path, such as `spec.secretRef.name`, and `parent` is the object that holds it.
 */
type Field = Readonly<{ keys: readonly string[]; origin: string; text: string; parent: Record<string, unknown> }>

/** Lists the strings in a value, each with the keys that lead to it and with the object that holds it. */
function listFields(value: unknown, keys: readonly string[], parent: Record<string, unknown> = {}): Field[] {
  if (Array.isArray(value)) return value.flatMap((item) => listFields(item, keys, parent))
  if (isRecord(value)) return Object.keys(value).flatMap((key) => listFields(value[key], [...keys, key], value))
  return typeof value === 'string' ? [{ keys, origin: keys.join('.'), text: value, parent }] : []
}

/** Reduces `existingSecret`, `secretKeyRef.name` or `services.name` to a word that ends in `secret` or `service`. */
const toStem = (words: string): string => words.toLowerCase().replace(/(s|name|(key)?ref){0,6}$/, '')

/** Whether a field names the object. That takes its kind, in the key or beside it, and any port beside it must exist. */
function namesObject({ keys, text, parent }: Field, owner: ApiObject, target: ApiObject): boolean {
  const { kind, metadata, spec } = target as Service
  if (metadata.name !== text || keys.at(-1) === 'namespace') return false
  const impliedKinds = { dependsOn: owner.kind, backendRefs: 'Service', scaleTargetRef: 'Deployment' }
  const namedKind = parent['kind'] ?? Object.entries(impliedKinds).find(([key]) => keys.slice(-2).includes(key))?.[1]
  const { port, namespace = owner.metadata.namespace } = parent
  const lacksPort = kind === 'Service' && typeof port === 'number' && spec?.ports?.every((each) => each.port !== port)
  if (lacksPort || ![namespace, undefined].includes(metadata.namespace)) return false
  if (namedKind) return namedKind === kind
  const lastWordOfKind = kind.replace(/.*(?=[A-Z])/, '')
  return toStem(keys.join('')).endsWith(toStem(lastWordOfKind))
}

/** Lists the fields of an object that lead to an object of the base, and lead nowhere after the change. */
function compareFields(base: DeployedApplication, input: DeployedApplication, object: ApiObject): BadReference[] {
  const removed = input.change?.removed.map((each) => each.object) ?? []
  const services = removed.filter((each): each is Service => each.kind === 'Service' && each.apiVersion === 'v1')
  // An object that leaves the input may be exempt from pruning, or be a Secret that is now generated.
  const remaining = base.objects.flatMap(
    (each) => findStored(input.cluster, each) ?? (removed.includes(each) ? [] : each),
  )
  const available = [...remaining, ...input.objects, ...input.cluster.get('secrets')]
  const listSpec = (version?: ApiObject & { readonly spec?: unknown }) => listFields(version?.spec, ['spec'])
  const old = listSpec(findStored(base.cluster, object))
  const current = listSpec(object)
  return current.flatMap((field) => {
    const { keys, text, origin } = field
    if (available.some((each) => namesObject(field, object, each))) return []
    const lacks = (all: Field[], one: Field) => !all.some((each) => each.origin === origin && each.text === one.text)
    // If the change has edited the field, the values that it has replaced show which object was meant.
    const replaced = old.filter((each) => each.origin === origin && lacks(current, each) && lacks(old, field))
    const named = base.objects.filter((target) =>
      [field, ...replaced].some((each) => namesObject(each, object, target)),
    )
    const addresses = findAddresses([{ origin, kind: 'variable', name: keys.at(-1) ?? '', text }], object, services)
    return [...named, ...addresses.flatMap(({ service }) => service ?? [])].map((target) => ({
      cause: 'deleted-reference',
      object: getId(object),
      detail: getId(target),
      message: `${origin} no longer leads to ${getId(target)}, or to any other object in your manifests`,
      evidence: [removed.includes(target) ? 'The change removes that object' : 'The name or the port does not match'],
      assumption:
        'The field is meant to name a Kubernetes object, and nothing outside your manifests creates that object.',
    }))
  })
}

/** Lists the workloads that join those behind a Service, and the ports that it still has but no longer serves. */
function compareBackends(base: DeployedApplication, input: DeployedApplication, service: Service): BadReference[] {
  const object = getId(service)
  const previous = findStored(base.cluster, service) as Service | undefined
  if (previous === undefined || !service.spec.selector || hasKnownFailure(input, service)) return []
  const old = listSelectedWorkloads(previous, base.running).map(({ id }) => id)
  const current = listSelectedWorkloads(service, input.running).map(({ id }) => id)
  const listRequests = ({ connectivity }: DeployedApplication) =>
    connectivity.requests.filter((each) => each.service === object && !each.isMetrics && each.path === undefined)
  // A workload that lacks the port has a what-if of its own, which also tries a patch.
  const known = [...old, ...listRequests(input).flatMap(({ backendsWithoutPort }) => backendsWithoutPort)]
  const isShared = current.length > old.length && current.some((id) => old.includes(id))
  const gained = current.filter((id) => isShared && !known.includes(id))
  const before = listRequests(base).map(({ port }) => port)
  const after = listRequests(input).map(({ port }) => port)
  const lost = service.spec.ports?.filter(({ port }) => before.includes(port) && !after.includes(port)) ?? []
  return [
    ...gained.map((workload) => ({
      cause: 'broad-selector',
      workload,
      detail: workload,
      message: `it now also selects the pods of ${workload}`,
      assumption: 'These workloads are not meant to share the requests.',
    })),
    ...lost.map(({ port }) => ({
      cause: 'no-longer-served',
      message: `requests to port ${port} succeed before the change, and fail after it`,
      assumption: 'The clients of the Service are not meant to lose access.',
    })),
  ].map((each) => ({ ...each, object, evidence: [`Before the change, requests reached ${old.join(', ')}`] }))
}

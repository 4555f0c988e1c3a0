/** Rules for requests that fail without any disruption. */

import { matchesLabelSet } from '#api/selectors/selector'
import { isEnabled } from '#api/versions/features'
import { type core, objectKey } from '#protocol/objects'
import { findDependencies, findServiceByHost } from '#runtime/cluster-state/queries/dependencies'
import { getId, getPodSpec, getTemplatePod, selectsPod } from '#runtime/cluster-state/queries/pod-templates'
import { describePorts, listUndeclaredPorts } from '#runtime/cluster-state/queries/undeclared-ports'
import { getUserProfile } from '#runtime/cluster-state/queries/user-profile'
import { podSelector } from '#runtime/lint/references/selectors'
import { isNamedAfter, listLabelsToAdd } from '#runtime/lint/references/suppliers'
import { mayBeProvided } from '../change/references.ts'
import { describeFailure, type FactOf, listFacts } from '../observation/facts.ts'
import { getInput, isInitialDeployment, type Observation } from '../observation/observation.ts'
import { namesTcpPort } from '../queries/network-policies.ts'
import { findDenyingPolicy } from '../queries/objects.ts'
import { findMissingOperatorAssumption, findUnrunOperatorAssumption, listCustomObjects } from '../queries/operators.ts'
import { findPortAssumption, findProgramAssumption, PROGRAM_ASSUMPTIONS } from '../queries/programs.ts'
import { findBudgetsWithoutPods } from './replica-policies.ts'
import { type Detection, defineRule, findBadReferences, type ObservationWithHarms } from './rule.ts'
import { findStuckWorkloads } from './stuck.ts'
import { findUnknownHosts } from './unknown-hosts.ts'

/** A Service that selects no pod may be waiting for a label that a program, such as an elected leader, sets itself. */
function findLabelAssumption({ after }: Observation, { service, podPatchers }: FactOf<'unreachable-port'>) {
  const { selector = {} } = service.spec
  for (const { id, object } of podPatchers) {
    const pod = getTemplatePod(object)
    const missing = listLabelsToAdd(selector, pod)
    const isSettled = pod.spec.containers.some((container) => getUserProfile(after, pod, container).labels)
    if (missing.length === 0 || isSettled) continue
    const wanted = missing.join(' ')
    return {
      assumption: `The application in ${id} does not add labels to its own pod, although it has the permission to patch pods.`,
      fix: `If the application sets the label itself, say so with the pod annotation orrery.dev/behaviour: 'labels: ${wanted}'. Otherwise correct the selector.`,
    }
  }
  return undefined
}

function describeEmptyService(observation: Observation, fact: FactOf<'unreachable-port'>): Detection {
  const { service, port } = fact
  const object = getId(service)
  const { selector } = service.spec
  // If the Service had ready pods in the base, its missing pods can be attributed only to a changed custom resource.
  const wasServed = getInput(observation).change?.base?.connectivity.requests.some((each) => each.service === object)
  const isLost = wasServed && !mayBeProvided(getInput(observation), service)
  return {
    property: 'reachable',
    object,
    message: `requests to port ${port.port} fail: the selector ${JSON.stringify(selector)} matches 0 pods`,
    evidence: [describeFailure(fact), ...(wasServed ? ['Before the change, the Service had ready pods'] : [])],
    assumption: isLost ? undefined : findMissingOperatorAssumption(observation.after, service, selector)?.assumed,
    ...findLabelAssumption(observation, fact),
  }
}

export const selectorMismatch = defineRule({
  id: 'selector-mismatch',
  summary: 'The selector of a Service or PodDisruptionBudget matches no pod.',
  severity: 'error',
  detect: (observation) => [
    ...listFacts(observation, 'unreachable-port')
      .filter(({ backend }) => backend === undefined)
      .map((fact) => describeEmptyService(observation, fact)),
    ...(isInitialDeployment(observation) ? findBudgetsWithoutPods(observation) : []),
  ],
  fix: podSelector.fix,
})

export const portNotServed = defineRule({
  id: 'port-not-served',
  summary: 'A Service forwards to a port on which its pods do not listen.',
  severity: 'error',
  supersedes: ['undeclared-port'],
  detect: (observation) =>
    listFacts(observation, 'unreachable-port').flatMap((fact) => {
      const { service, backend, port } = fact
      if (backend === undefined || fact.mistakenPolicy !== undefined) return []
      const { cluster } = getInput(observation)
      // Kubernetes resolves a port name from the pod spec, whatever the program does.
      const { containers, initContainers = [] } = getPodSpec(backend)
      const hasName = ({ ports = [] }: core.Container) => ports.some(({ name }) => name === port.targetPort)
      const isInSidecar = initContainers.some((each) => each.restartPolicy === 'Always' && hasName(each))
      const isFound =
        containers.some(hasName) || (isInSidecar && isEnabled(cluster.reader.profile.features, 'SidecarNamedPorts'))
      const lacksName = typeof port.targetPort === 'string' && !isFound
      const evidence = [describeFailure(fact), `The targetPort is ${port.targetPort}, and ${describePorts(backend)}`]
      if (lacksName && isInSidecar)
        evidence.push("Before Kubernetes 1.33, a Service finds a sidecar's port only by its number")
      const assumption = cluster.assumptions.find(
        ({ feature, object }) => object === backend.id && PROGRAM_ASSUMPTIONS.includes(feature),
      )
      return {
        property: 'reachable' as const,
        object: getId(service),
        workload: backend.id,
        detail: `${service.metadata.name}:${port.port}`,
        message: `requests to port ${port.port} fail`,
        evidence,
        assumption: lacksName ? undefined : (assumption?.assumed ?? findPortAssumption(cluster, backend)),
      }
    }),
  fix: 'Set targetPort to a port on which every selected pod listens.',
})

export const mistakenPolicyPort = defineRule({
  id: 'policy-port',
  summary:
    'A NetworkPolicy allows the port of a Service in place of its targetPort. A policy sees a connection only after the Service has translated the port, so no client reaches the pods.',
  severity: 'error',
  detect: (observation) =>
    listFacts(observation, 'unreachable-port').flatMap((fact) => {
      const { service, backend, mistakenPolicy } = fact
      if (mistakenPolicy === undefined) return []
      const { rule, podPort } = mistakenPolicy
      const { port } = fact.port
      return {
        property: 'reachable' as const,
        object: `NetworkPolicy/${objectKey(rule.policy)}`,
        workload: backend?.id,
        detail: `${service.metadata.name}:${port}`,
        message: `no client can reach ${getId(service)}: the policy allows the Service's port ${port}, but applies to the pods' port ${podPort}`,
        evidence: [describeFailure(fact)],
        fix: `In spec.ingress[${rule.index}].ports, write port: ${podPort} in place of ${port}.`,
        rule,
        port,
        podPort,
      }
    }),
  fix: 'In the NetworkPolicy, write the targetPort of the Service.',
  patches({ rule, port, podPort }) {
    const ports = rule.ports.map((each) => (namesTcpPort(each, port) ? { ...each, port: podPort } : each))
    const ingress = rule.policy.spec?.ingress?.map((each, index) => (index === rule.index ? { ...each, ports } : each))
    return [{ patch: { spec: { ingress } } }]
  },
})

export const broadSelector = defineRule({
  id: 'broad-selector',
  summary:
    'The selector of a Service also matches pods that do not listen on its port, or a change makes the selector match the pods of a second workload.',
  severity: 'error',
  detect: (observation) => [
    ...findBadReferences(observation, 'broad-selector').map((each) => ({ ...each, label: undefined })),
    ...listFacts(observation, 'refusing-backend').map(({ service, port, workload, pod, failure, servers }) => {
      const serverLabels = servers.map(({ object }) => getTemplatePod(object).metadata.labels ?? {})
      const label = Object.entries(serverLabels[0] ?? {}).find(
        ([key, value]) =>
          pod.metadata.labels?.[key] !== value && serverLabels.every((each) => matchesLabelSet({ [key]: value }, each)),
      )
      return {
        property: 'reachable' as const,
        object: getId(service),
        workload: workload.id,
        detail: workload.id,
        message: `it also selects the pods of ${workload.id}, which refuse their share of the requests to port ${port.port}`,
        evidence: [`Pod ${pod.metadata.name} is a ready endpoint, but ${failure.reason}`, describePorts(workload)],
        fix: label
          ? `Narrow the selector with ${label.join(': ')}.`
          : `Give the serving pods a label that those of ${workload.id} lack, and add it to the selector.`,
        label,
      }
    }),
  ],
  fix: 'Narrow the selector with a label that only the serving pods have.',
  patches: ({ label }) => (label ? [{ patch: { spec: { selector: Object.fromEntries([label]) } } }] : []),
})

export const undeclaredPort = defineRule({
  id: 'undeclared-port',
  summary:
    'A probe or Service uses a port that is not a containerPort of the pod, and that appears nowhere else in its configuration. The number may be a mistake.',
  severity: 'warning',
  onlyInitialDeployment: true,
  detect({ before: { cluster, running, connectivity, preExisting } }) {
    // If another selected workload declares the port, the likely mistake is the selector: see `broad-selector`.
    const isBackendWithoutPort = (service: string, workload: string) =>
      connectivity.requests.some((each) => each.service === service && each.backendsWithoutPort.includes(workload))
    return running
      .flatMap((workload) => listUndeclaredPorts(cluster, workload))
      .filter(({ object, workload }) => !preExisting.has(object) && !isBackendWithoutPort(object, workload))
      .map((port) => ({
        ...port,
        property: 'reachable' as const,
        assumption:
          'The container listens only on the ports that it declares. For its other findings, the check assumed that this port is open.',
      }))
  },
  fix: 'Correct the port, or declare it as a containerPort.',
})

export const unreachableNodePort = defineRule({
  id: 'node-port',
  summary: 'A NodePort does not answer on some nodes.',
  severity: 'warning',
  detect: (observation) =>
    listFacts(observation, 'unreachable-node-port').map(({ service, nodePort: port, backend, requests }) => {
      const isLocal = service.spec.externalTrafficPolicy === 'Local'
      return {
        property: 'reachable' as const,
        object: getId(service),
        workload: backend,
        message: `requests to NodePort ${port} fail on ${requests.length} of ${observation.after.get('nodes').length} nodes`,
        evidence: requests.map(describeFailure),
        assumption: 'Clients outside the cluster may use any node.',
        fix: isLocal
          ? 'Set externalTrafficPolicy: Cluster, or run a pod on every node.'
          : 'Allow external clients in a NetworkPolicy.',
        isLocal,
      }
    }),
  fix: 'Set externalTrafficPolicy: Cluster, and allow external clients in each NetworkPolicy.',
  patches: ({ isLocal }) => (isLocal ? [{ patch: { spec: { externalTrafficPolicy: 'Cluster' } } }] : []),
})

const GENERIC_STARTUP_RULE_IDS = ['crash', 'init-container', 'liveness-probe', 'readiness-probe', 'unfinished']

type PolicyDetection = Detection & { readonly policy: ReturnType<typeof findDenyingPolicy> }

/** Detects the workloads that do not start because a NetworkPolicy denies a request of this kind. */
const findBlockedStarts = (observation: ObservationWithHarms, kind: 'lookup' | 'connection') =>
  findStuckWorkloads(observation, () => true).flatMap(({ harm }): PolicyDetection[] => {
    const { id, cluster, workload, deniedRequest } = harm.stuck
    if (deniedRequest === undefined) return []
    const request = { url: deniedRequest.destination, failure: deniedRequest.failure }
    const isLookup = request.failure.hop === 'dns'
    if (isLookup !== (kind === 'lookup')) return []
    const policy = findDenyingPolicy(observation.after, request.failure)
    return [
      {
        harm,
        object: policy ? getId(policy) : id,
        detail: isLookup ? undefined : request.url,
        message: `${id} does not start, because it cannot ${isLookup ? 'resolve DNS names' : `reach ${request.url}`}`,
        evidence: [describeFailure(request), 'The workload started when the denying NetworkPolicies were deleted'],
        assumption: findProgramAssumption(cluster, workload),
        fix: isLookup ? undefined : 'Allow this connection in a NetworkPolicy.',
        policy,
      },
    ]
  })

export const dnsFailure = defineRule({
  id: 'dns',
  summary: 'A workload cannot resolve names, usually because a NetworkPolicy blocks its lookups.',
  severity: 'error',
  supersedes: GENERIC_STARTUP_RULE_IDS,
  detect: (observation): PolicyDetection[] => [
    ...findBlockedStarts(observation, 'lookup'),
    ...listFacts(observation, 'failed-lookup').map((fact) => {
      const { workload } = fact
      const policy = findDenyingPolicy(observation.after, fact.failure)
      const isIsolated =
        policy && !policy.spec?.egress?.length && findDependencies(observation.after, workload).length === 0
      return {
        property: 'reachable' as const,
        object: policy ? getId(policy) : workload.id,
        workload: workload.id,
        message: `${workload.id} cannot resolve DNS names`,
        evidence: [describeFailure(fact)],
        assumption: isIsolated ? 'The application makes DNS lookups.' : undefined,
        policy,
      }
    }),
  ],
  fix: 'Allow egress to port 53, over UDP and TCP.',
  patches({ policy }) {
    const ports = ['UDP', 'TCP'].map((protocol) => ({ port: 53, protocol }))
    const egress = [...(policy?.spec?.egress ?? []), { ports }]
    return policy ? [{ patch: { spec: { egress } } }] : []
  },
})

const getCalledHost = ({ failedCall }: FactOf<'stuck'>): string => failedCall?.destination.replace(/:.*/, '') ?? ''

const findCalledService = (stuck: FactOf<'stuck'>) =>
  findServiceByHost(getCalledHost(stuck), stuck.workload.object.metadata.namespace, stuck.cluster.get('services'))

function findStuckProvider(observation: Observation, stuck: FactOf<'stuck'>): FactOf<'stuck'> | undefined {
  const service = findCalledService(stuck)
  if (service === undefined || stuck.deniedRequest !== undefined) return undefined
  return listFacts(observation, 'stuck').find(({ workload }) => selectsPod(service, getTemplatePod(workload.object)))
}

function waitsForItself(observation: Observation, stuck: FactOf<'stuck'>): boolean {
  const chain = new Set<string>()
  let provider = findStuckProvider(observation, stuck)
  while (provider !== undefined && !chain.has(provider.id)) {
    chain.add(provider.id)
    provider = findStuckProvider(observation, provider)
  }
  return chain.has(stuck.id)
}

/** An operator may create the pods of the called Service, or a Service with the name of its custom resource in it. */
function findOperatorAssumption(stuck: FactOf<'stuck'>): string | undefined {
  const { cluster, workload } = stuck
  const service = findCalledService(stuck)
  if (service !== undefined) return findMissingOperatorAssumption(cluster, service, service.spec.selector)?.assumed
  const [name = '', ...domain] = getCalledHost(stuck).split('.')
  const namespaces = domain.length > 0 ? domain : [workload.object.metadata.namespace]
  const hasOwner = listCustomObjects(cluster).some(
    ({ metadata }) =>
      isNamedAfter(name, metadata.name) &&
      (metadata.namespace === undefined || namespaces.includes(metadata.namespace)),
  )
  return hasOwner ? findUnrunOperatorAssumption(cluster)?.assumed : undefined
}

/** Detects the workloads that do not start because a call of their `dependsOn` fails, although no policy denies it. */
const findFailedStartCalls = (observation: ObservationWithHarms): Detection[] =>
  findStuckWorkloads(observation, ({ deniedRequest }) => deniedRequest === undefined).flatMap(({ harm }) => {
    const { id, failedCall } = harm.stuck
    if (failedCall === undefined) return []
    const { destination: url, failure } = failedCall
    const provider = findStuckProvider(observation, harm.stuck)
    const detection = {
      harm,
      detail: url,
      message: `${id} does not start, because it cannot reach ${url}`,
      evidence: [describeFailure({ url, failure })],
    }
    if (provider === undefined) return { ...detection, assumption: findOperatorAssumption(harm.stuck) }
    // The error belongs to the workload at the end of the chain. In a cycle, there is none.
    const hasOtherCause = !waitsForItself(observation, harm.stuck)
    return { ...detection, severity: hasOtherCause ? 'warning' : 'error', fix: `First make ${provider.id} ready.` }
  })

export const unreachableDependency = defineRule({
  id: 'dependency',
  summary:
    'A workload cannot reach an address that appears in its environment variables, arguments or mounted files, or under `dependsOn` in the description of its image.',
  severity: 'error',
  supersedes: GENERIC_STARTUP_RULE_IDS,
  detect: (observation): Detection[] => [
    ...findBlockedStarts(observation, 'connection'),
    ...findFailedStartCalls(observation),
    ...findBadReferences(observation, 'dependency'),
    ...(isInitialDeployment(observation) ? findUnknownHosts(observation) : []),
  ],
  fix: 'Correct the name, namespace or port, or add the Service to your manifests.',
})

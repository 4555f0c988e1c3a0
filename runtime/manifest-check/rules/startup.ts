/**
 * The rules of the manifest check that explain why a scheduled pod does not start, become ready or keep running.
 *
 * An experiment only observes that a workload is *stuck*, and collects the reasons that its pods and Events show. Each
 * rule looks for one cause. For example, a container that exceeds its memory limit shows `OOMKilled` and
 * `CrashLoopBackOff`. Both `outOfMemory` and `containerCrash` match, and only the first is reported, because it
 * `supersedes` the second.
 *
 * The order of the rules does not matter. rule.ts describes their fields, and index.ts collects the exports of this
 * file.
 */

import { isTooLowToStart } from '#machines/container/program'
import { hasDefaultedMemoryLimit } from '#machines/control-plane/kube-apiserver/admission/limit-ranger'
import { API_SERVICE_KEY, toServiceEnvVars } from '#machines/node/kubelet/pod/service-env'
import { getDisabledVolumeError } from '#machines/node/kubelet/pod/sync-pod'
import { type core, objectKey, type Pod, type Service, type StatefulSet } from '#protocol/objects'
import { hasHitMemoryLimit } from '#runtime/cluster-state/diagnosis/container-settings'
import { createLiveReader } from '#runtime/cluster-state/diagnosis/live-reader'
import { listConfiguration } from '#runtime/cluster-state/queries/configuration'
import { findServiceByHost, listHostMentions } from '#runtime/cluster-state/queries/dependencies'
import {
  getArguments,
  getId,
  getPodSpec,
  getTemplatePod,
  listContainers,
  selectsPod,
} from '#runtime/cluster-state/queries/pod-templates'
import { adviseOnProbedDependency } from '#runtime/cluster-state/queries/probed-dependencies'
import { getUserProfile } from '#runtime/cluster-state/queries/user-profile'
import { getContainerStatuses, getController } from '#runtime/cluster-state/queries/workloads'
import { listFailedConnections } from '../observation/denied-request.ts'
import { listFacts, type StuckWorkload } from '../observation/facts.ts'
import type { Harm } from '../observation/harm.ts'
import { isDown } from '../observation/monitor.ts'
import { isInitialDeployment } from '../observation/observation.ts'
import { describeRunningInitContainers, IMAGE_PULL_REASONS, listEvidence } from '../observation/symptoms.ts'
import { findUnpublishedPeerService, listMissingConfiguration } from '../queries/dependencies.ts'
import { type ClusterView, countRestarts, supportsRollouts } from '../queries/objects.ts'
import { getProbeDelaySeconds, MAX_PROBE_DELAY_SECONDS } from '../queries/probe-delays.ts'
import { hasExitedOnCall } from '../queries/programs.ts'
import { addStartupProbe, patchPodSpec } from './patches.ts'
import { type Detection, defineRule, type ObservationWithHarms } from './rule.ts'
import {
  CAPACITY_ASSUMPTION,
  findRestartsOrEvictions,
  findStuckWorkloads,
  hasCrashed,
  hasPod,
  hasReason,
  isPatchable,
  listCrashEvidence,
  listLivePods,
  patchWorkload,
} from './stuck.ts'

/** The rules that also match, as a side effect, when a container is killed or cannot start. */
const SIDE_EFFECT_RULE_IDS = ['crash', 'restarts', 'readiness-probe', 'init-container', 'unfinished']

const isKilledAtDefaultLimit = (pod: Pod, cluster: ClusterView): boolean =>
  getContainerStatuses(pod).some(({ name, state, lastState }) => {
    const exit = state?.terminated ?? lastState?.terminated
    return (
      exit !== undefined &&
      hasDefaultedMemoryLimit(pod, name) &&
      hasHitMemoryLimit(createLiveReader(cluster), pod, exit)
    )
  })

/** Finds the containers that cannot start under their memory limit, which is nearly always a wrong unit. */
const findTinyLimits = (observation: ObservationWithHarms): Detection[] =>
  findStuckWorkloads(observation, (stuck) => hasReason(stuck, 'StartError')).flatMap(({ harm }) => {
    const limit = listLivePods(harm.stuck)
      .flatMap(({ spec }) => listContainers(spec))
      .map(({ resources }) => resources?.limits?.['memory'])
      .find(isTooLowToStart)
    if (limit === undefined) return []
    const fix = `Raise resources.limits.memory, which is ${limit}. The unit for mebibytes is Mi: m means a thousandth of a byte, and a plain number means bytes.`
    return { harm, fix }
  })

export const outOfMemory = defineRule({
  id: 'out-of-memory',
  summary: 'A container is killed because it uses more memory than its limit.',
  severity: 'error',
  supersedes: [...SIDE_EFFECT_RULE_IDS, 'liveness-probe'],
  detect: (observation): Detection[] => [
    ...findStuckWorkloads(observation, (stuck) => hasReason(stuck, 'OOMKilled')).map(({ harm }) => ({
      harm,
      fix: hasPod(harm.stuck, isKilledAtDefaultLimit)
        ? 'Give the container its own resources.limits.memory, or raise the default of the LimitRange.'
        : undefined,
    })),
    ...findTinyLimits(observation),
  ],
  fix: 'Raise resources.limits.memory.',
})

export const evictedByKubelet = defineRule({
  id: 'evicted',
  summary: 'The kubelet evicts a pod because the pod or its node has run out of memory or disk space.',
  severity: 'error',
  supersedes: SIDE_EFFECT_RULE_IDS,
  detect: (observation) => [
    ...findStuckWorkloads(observation, (stuck) => hasReason(stuck, 'Evicted', 'TerminationByKubelet')),
    ...findRestartsOrEvictions(observation, 'TerminationByKubelet').map((harm) => ({
      harm,
      assumption: CAPACITY_ASSUMPTION,
    })),
  ],
  fix: 'Raise the requests and limits of the resource that ran out.',
})

export const missingConfiguration = defineRule({
  id: 'missing-configuration',
  summary: 'A pod needs a ConfigMap or Secret, or a key of one, that does not exist.',
  severity: 'error',
  supersedes: ['runs-as-root'],
  detect: (observation) =>
    findStuckWorkloads(observation, (stuck) => hasReason(stuck, 'CreateContainerConfigError', 'FailedMount')).flatMap(
      ({ harm }) => {
        const missing = listLivePods(harm.stuck).flatMap((pod) => listMissingConfiguration(pod, harm.stuck.cluster))
        return [...new Map(missing.map((each) => [each.detail, each.nearest]))].map(([detail, nearest]) => ({
          harm,
          detail,
          evidence: [
            `There is no ${detail}${nearest === undefined ? '' : `; the nearest name is ${nearest}`}`,
            ...harm.evidence,
          ],
        }))
      },
    ),
  fix: 'Correct the name, or add the object or key to your manifests. If it is created elsewhere, add it to the option provided, or pass --assume-missing.',
})

const hasDisabledVolume = (pod: Pod, { reader }: ClusterView): boolean =>
  getDisabledVolumeError({ pod }, reader.profile.features) !== undefined

export const disabledVolume = defineRule({
  id: 'disabled-volume',
  summary: 'A pod has a gitRepo volume, which the kubelet of this Kubernetes version does not mount.',
  severity: 'error',
  detect: (observation) =>
    findStuckWorkloads(observation, (stuck) => hasReason(stuck, 'FailedMount') && hasPod(stuck, hasDisabledVolume)),
  fix: 'Replace the gitRepo volume with an emptyDir, and clone the repository in an init container. The feature gate GitRepoVolumeDriver cannot be enabled from Kubernetes 1.36 on.',
})

/** Whether a container has `runAsNonRoot`, while `runAsUser` is unset or 0. */
const mayRunAsRoot = ({ spec }: Pod): boolean =>
  listContainers(spec)
    .map(({ securityContext }) => ({ ...spec.securityContext, ...securityContext }))
    .some(({ runAsNonRoot, runAsUser = 0 }) => runAsNonRoot && runAsUser === 0)

export const runsAsRoot = defineRule({
  id: 'runs-as-root',
  summary: 'A container has runAsNonRoot, but its user is root.',
  severity: 'error',
  detect: (observation) =>
    findStuckWorkloads(
      observation,
      (stuck) => hasReason(stuck, 'CreateContainerConfigError') && hasPod(stuck, mayRunAsRoot),
    ),
  fix: 'Set securityContext.runAsUser to a non-zero ID.',
})

/** Manifests cannot show which images were loaded into the nodes, so only `preloaded: false` makes the failure certain. */
function adviseOnUnpulledImages(stuck: StuckWorkload) {
  const unpulled = listLivePods(stuck).flatMap((pod) =>
    listContainers(pod.spec)
      .filter(({ imagePullPolicy }) => imagePullPolicy === 'Never')
      .map((container) => getUserProfile(stuck.cluster, pod, container).preloaded),
  )
  if (!hasReason(stuck, 'ErrImageNeverPull') || unpulled.includes(false)) return {}
  return {
    assumption: 'The image has not been loaded into your nodes.',
    fix: 'If your nodes have the image, as after kind load, add { image: NAME, preloaded: true } to the option images in orrery.config.yaml. Otherwise set imagePullPolicy: IfNotPresent.',
  }
}

export const imagePullFailure = defineRule({
  id: 'image-pull',
  summary:
    'An image cannot be pulled. With `imagePullPolicy: Never`, the finding is a warning, because your nodes may have the image. If they do, give the image `preloaded: true` in the option `images`.',
  severity: 'error',
  detect: (observation) =>
    findStuckWorkloads(observation, (stuck) => hasReason(stuck, ...IMAGE_PULL_REASONS)).map(({ harm }) => ({
      harm,
      ...adviseOnUnpulledImages(harm.stuck),
    })),
  fix: 'Correct the image name or imagePullPolicy.',
})

/** Whether the kubelet has killed a container with a liveness or startup probe, or still waits for a startup probe. */
function failsLivenessOrStartup(pod: Pod, cluster: ClusterView): boolean {
  const wasKilled = cluster
    .events({ namespace: pod.metadata.namespace })
    .some(({ reason, involvedObject }) => reason === 'Killing' && involvedObject.uid === pod.metadata.uid)
  const isStarting = (name: string) =>
    getContainerStatuses(pod).some(
      (each) => each.name === name && each.state?.running && !each.started && each.restartCount === 0,
    )
  return listContainers(pod.spec).some(
    ({ name, livenessProbe, startupProbe }) =>
      ((livenessProbe ?? startupProbe) && wasKilled) || (startupProbe && isStarting(name)),
  )
}

/** A short report shows only the first line of the evidence, so that line names the port. */
function describeClosedPort({ stuck: { closedPort }, evidence }: Harm<'stuck'>) {
  if (closedPort === undefined) return undefined
  const { container, probe, port, openPorts, isLocal } = closedPort
  if (isLocal)
    return {
      evidence: [
        `container ${container} listens on port ${port} only at a loopback or IPv6 address, but the ${probe} probe asks the pod's IPv4 address`,
        ...evidence,
      ],
      fix: `Make the server listen on all addresses, as with "listen ${port};".`,
    }
  const instead = openPorts.length > 0 ? `; the image listens on ${openPorts.join(', ')}` : ''
  return {
    evidence: [
      `nothing listens on port ${port}, which the ${probe} probe of container ${container} asks${instead}`,
      ...evidence,
    ],
    fix: "Correct the probe's port. If the real container listens on it, list it under serves in the images option.",
  }
}

function adviseOnLivenessProbe(stuck: StuckWorkload): { readonly fix: string; readonly callsOut?: true } {
  const pods = listLivePods(stuck)
  const [advice] = pods.flatMap((pod) => adviseOnProbedDependency(stuck.cluster, pod) ?? [])
  if (advice !== undefined) return { fix: `Make that service available, and ${advice}`, callsOut: true }
  // A command that times out is killed before its connection fails, so nothing shows what it waited for.
  const probes = pods
    .flatMap(({ spec }) => listContainers(spec))
    .flatMap(({ livenessProbe, startupProbe }) => [livenessProbe ?? [], startupProbe ?? []].flat())
  if (probes.some(({ exec }) => exec === undefined))
    return { fix: "Correct the probe's port and path, or allow more time." }
  return { fix: "Correct the probe's command, or allow more time. If it calls another service, take that call out." }
}

export const failingLivenessProbe = defineRule({
  id: 'liveness-probe',
  summary: 'A liveness or startup probe fails, so the kubelet restarts the container.',
  severity: 'error',
  supersedes: [...SIDE_EFFECT_RULE_IDS, 'ordered-start', 'unpublished-peers'],
  dependsOnProgram: true,
  detect: (observation) =>
    findStuckWorkloads(
      observation,
      (stuck) => hasReason(stuck, 'Unhealthy') && hasPod(stuck, failsLivenessOrStartup),
    ).map(({ harm }) => ({ harm, ...adviseOnLivenessProbe(harm.stuck), ...describeClosedPort(harm) })),
  fix: "Correct the probe's port and path, or allow more time. If the probe calls another service, take that call out.",
  patches: (detection) =>
    detection.callsOut || detection.harm.stuck.closedPort ? [] : patchWorkload(addStartupProbe)(detection),
})

/** If the log shows the value of a Service's `NAME_PORT` variable, the program may have taken it for a setting. */
function adviseOnServiceLink({ cluster, workload, lastLog }: StuckWorkload): string | undefined {
  if (getPodSpec(workload).enableServiceLinks === false) return undefined
  const link = cluster
    .get('services', { namespace: workload.object.metadata.namespace })
    .filter((service) => objectKey(service) !== API_SERVICE_KEY)
    .flatMap((service) => toServiceEnvVars(service).map((variable) => ({ ...variable, service })))
    .find(({ key, value }) => key.endsWith('_PORT') && value.includes('://') && lastLog?.line.includes(value))
  return link && `Set enableServiceLinks: false. The kubelet sets ${link.key} to the address of ${getId(link.service)}.`
}

const adviseOnPermission = ({ lastLog }: StuckWorkload): string | undefined =>
  lastLog?.line.includes('Permission denied')
    ? "If the container writes to that path, mount a volume such as an emptyDir there, or write to /tmp. Otherwise, correct the file's mode or the container's user."
    : undefined

export const containerCrash = defineRule({
  id: 'crash',
  summary: 'A container exits with an error, or keeps exiting.',
  severity: 'error',
  supersedes: ['restarts', 'ordered-start', 'unpublished-peers', 'readiness-probe', 'init-container', 'unfinished'],
  dependsOnProgram: true,
  detect: (observation) =>
    findStuckWorkloads(observation, hasCrashed).map(({ harm }) => ({
      harm,
      evidence: listCrashEvidence(harm.stuck),
      fix: harm.stuck.startFailure?.fix ?? adviseOnServiceLink(harm.stuck) ?? adviseOnPermission(harm.stuck),
    })),
  fix: 'Correct the command. If the real container does not exit, describe its behaviour in the images option.',
  patches: ({ harm }) =>
    adviseOnServiceLink(harm.stuck) &&
    !harm.stuck.startFailure &&
    isPatchable(harm.stuck) &&
    supportsRollouts(harm.stuck.workload)
      ? [patchPodSpec({ enableServiceLinks: false })]
      : [],
})

/**
 * Reports the workloads that did become ready in the first deployment, but only after their containers had restarted.
 */
function findEarlyRestarts({ before }: ObservationWithHarms): Detection[] {
  return before.workloads.flatMap((workload) => {
    const count = workload.pods.reduce((sum, pod) => sum + countRestarts(pod), 0)
    const failedIds = [
      ...listFacts(before, 'stuck').map(({ id }) => id),
      ...listFacts(before, 'failed-hook').map(({ object }) => object),
    ]
    if (count === 0 || failedIds.includes(workload.id)) return []
    return {
      property: 'ready',
      severity: 'warning',
      object: workload.id,
      message: `became ready only after ${count} container restarts`,
      evidence: listEvidence(before.cluster, workload, 0),
      fix: 'Wait for dependencies in an init container, or give the container more time with a startupProbe.',
    }
  })
}

/**
 * Whether a long-running container exited with code 0. Only failures after a successful start count, because during
 * start-up the reason `Completed` may come from an init container.
 */
const hasServerExited = (stuck: StuckWorkload): boolean =>
  hasReason(stuck, 'Completed') &&
  ['look-ahead', 'control-run'].includes(stuck.stage) &&
  stuck.workload.object.kind !== 'Job'

/** New pods that exit until a declared dependency is back get a warning, as they do in the first deployment. */
function describeRestarts(observation: ObservationWithHarms, harm: Harm<'disturbance'>): Detection {
  const { histories, after } = observation
  const isStuck = listFacts(observation, 'stuck').some(({ id }) => id === harm.object)
  const { workload, disturbances = [] } = histories.find((each) => each.workload.id === harm.object) ?? {}
  const isNew = ({ metadata }: Pod) => !workload?.pods.some((each) => each.metadata.uid === metadata.uid)
  const restarted = disturbances.filter(({ reason }) => reason === 'Restarted').map(({ pod }) => pod)
  const hasOnlyWaitedForDependency = !isStuck && restarted.every((pod) => isNew(pod) && hasExitedOnCall(after, pod))
  if (!hasOnlyWaitedForDependency) return { harm }
  return {
    harm,
    severity: 'warning',
    fix: 'Add an init container that waits for the services that are listed in dependsOn.',
  }
}

export const containerRestarts = defineRule({
  id: 'restarts',
  summary:
    'The containers of a workload restart before they first become ready, or while another part of the cluster is disrupted.',
  severity: 'error',
  dependsOnProgram: true,
  detect: (observation) => [
    ...findRestartsOrEvictions(observation, 'Restarted').map((harm) => describeRestarts(observation, harm)),
    ...findStuckWorkloads(observation, hasServerExited).map(({ harm }) => ({
      harm,
      fix: 'Keep the main process running.',
    })),
    ...(isInitialDeployment(observation) ? findEarlyRestarts(observation) : []),
  ],
  fix: 'Make the application and its liveness probe tolerate the absence of other services.',
})

/** The commands that must succeed before the pod is ready. */
function listReadinessCommands(pod: Pod): string[] {
  const { containers, initContainers = [] } = pod.spec
  const isUnfinished = ({ name }: { readonly name: string }) =>
    getContainerStatuses(pod).some((each) => each.name === name && each.state?.terminated?.exitCode !== 0)
  return [
    ...containers.flatMap(({ readinessProbe }) => readinessProbe?.exec?.command ?? []),
    ...initContainers.filter(isUnfinished).flatMap(getArguments),
  ]
}

/** Whether the pod looks for a peer, such as `db-1.db` or `db-$i.db`, that its StatefulSet has not created yet. */
function awaitsLaterPeer(pod: Pod, { reader }: ClusterView): boolean {
  const { kind, name = '' } = getController(pod) ?? {}
  if (kind !== 'StatefulSet') return false
  const owner = reader.find('statefulsets.apps', name, pod.metadata.namespace) as StatefulSet | undefined
  const isHeldBack =
    owner?.spec.podManagementPolicy === 'OrderedReady' && (owner.status?.replicas ?? 0) < (owner.spec.replicas ?? 1)
  const peer = new RegExp(String.raw`\b${name}-(?:[1-9]\d*|\$[({]?\w+[)}]?)\.`)
  return isHeldBack && listReadinessCommands(pod).some((text) => peer.test(text))
}

const failsReadinessProbe = (stuck: StuckWorkload): boolean =>
  hasReason(stuck, 'Unhealthy') &&
  hasPod(stuck, (pod) =>
    getContainerStatuses(pod).some(({ state, started, ready }) => state?.running && started && !ready),
  )
const isWaitingForProbeOrInit = (stuck: StuckWorkload): boolean =>
  failsReadinessProbe(stuck) || hasReason(stuck, 'InitContainerRunning')

export const orderedReadyDeadlock = defineRule({
  id: 'ordered-start',
  summary: 'The first pod of an OrderedReady StatefulSet waits for a peer that is created only after it is ready.',
  severity: 'error',
  supersedes: ['readiness-probe', 'init-container'],
  dependsOnProgram: true,
  detect: (observation) =>
    findStuckWorkloads(observation, (stuck) => isWaitingForProbeOrInit(stuck) && hasPod(stuck, awaitsLaterPeer)),
  fix: 'Set podManagementPolicy: Parallel. The field is immutable, so first delete the StatefulSet with --cascade=orphan, and then apply it again.',
})

export const unpublishedPeers = defineRule({
  id: 'unpublished-peers',
  summary: 'Pods wait for each other through a headless Service that lists only ready pods.',
  severity: 'error',
  supersedes: ['ordered-start', 'readiness-probe', 'init-container'],
  detect: (observation) =>
    findStuckWorkloads(observation, isWaitingForProbeOrInit).flatMap(({ harm }) => {
      const [service] = listLivePods(harm.stuck).flatMap(
        (pod) => findUnpublishedPeerService(harm.stuck.cluster, pod, listReadinessCommands(pod)) ?? [],
      )
      return service ? { harm, object: getId(service) } : []
    }),
  fix: 'Set publishNotReadyAddresses: true, so that the pods can find each other before they are ready.',
  patches: () => [{ patch: { spec: { publishNotReadyAddresses: true } } }],
})

/** Finds the running containers that no probe has failed, because the check has not waited for the first one. */
const findDelayedProbes = (observation: ObservationWithHarms): Detection[] =>
  findStuckWorkloads(observation, (stuck) => !hasReason(stuck, 'Unhealthy')).flatMap(({ harm }) => {
    const delayed = listLivePods(harm.stuck)
      .flatMap((pod) =>
        listContainers(pod.spec).filter(({ name }) =>
          getContainerStatuses(pod).some((each) => each.name === name && each.state?.running && !each.ready),
        ),
      )
      .find((container) => getProbeDelaySeconds(container) > MAX_PROBE_DELAY_SECONDS)
    if (delayed === undefined) return []
    const fix = `A probe of container ${delayed.name} has initialDelaySeconds: ${getProbeDelaySeconds(delayed)}, which is longer than the check waits. Lower the delay, or raise check.timeout.`
    return { harm, fix }
  })

export const failingReadinessProbe = defineRule({
  id: 'readiness-probe',
  summary: 'A container runs, but its readiness probe keeps failing, or is delayed for longer than the check waits.',
  severity: 'error',
  dependsOnProgram: true,
  detect: (observation) => [
    ...findStuckWorkloads(observation, failsReadinessProbe).map(({ harm }) => ({ harm, ...describeClosedPort(harm) })),
    ...findDelayedProbes(observation),
  ],
  fix: "Correct the readiness probe's port, path or command.",
})

/** Lists the Services that the running init container names. */
function listAwaitedServices(stuck: StuckWorkload): Service[] {
  const { cluster } = stuck
  const words = listLivePods(stuck).flatMap((pod) => {
    const isRunning = ({ name }: core.Container) =>
      getContainerStatuses(pod).some((each) => each.name === name && each.state?.running)
    const containers = (pod.spec.initContainers ?? []).filter((each) => isRunning(each) && !each.restartPolicy)
    const object: Pod = { ...pod, spec: { ...pod.spec, initContainers: [], containers } }
    return listConfiguration(cluster, { object }).flatMap(listHostMentions)
  })
  const { namespace } = stuck.workload.object.metadata
  return words.flatMap(({ host }) => findServiceByHost(host, namespace, cluster.get('services')) ?? [])
}

/** Finds a Service that the running init container names, and whose pods were lost with their node. */
function findLostService({ disruption, histories }: ObservationWithHarms, stuck: StuckWorkload): Service | undefined {
  if (disruption !== 'involuntary') return undefined
  const lost = histories.filter((each) => each.workload.id !== stuck.workload.id && isDown(each))
  return listAwaitedServices(stuck).find((service) =>
    lost.some(({ workload }) => selectsPod(service, getTemplatePod(workload.object))),
  )
}

/** Points to the workload behind one of the Services, if that does not start either. Its finding is then the error. */
function blameProvider(observation: ObservationWithHarms, stuck: StuckWorkload, services: readonly Service[]) {
  const provider = listFacts(observation, 'stuck')
    .filter(({ id, stage }) => id !== stuck.id && stage === 'start')
    .find(({ workload }) => services.some((service) => selectsPod(service, getTemplatePod(workload.object))))
  if (provider === undefined) return undefined
  // Workloads that wait for each other have no other finding.
  const isWaiting = hasReason(provider, 'InitContainerRunning') || provider.failedCall !== undefined
  return { fix: `First make ${provider.id} ready.`, severity: isWaiting ? undefined : ('warning' as const) }
}

export const stuckInitContainer = defineRule({
  id: 'init-container',
  summary: 'An init container does not finish.',
  severity: 'error',
  dependsOnProgram: true,
  detect: (observation) =>
    findStuckWorkloads(observation, (stuck) => hasReason(stuck, 'InitContainerRunning')).map(({ harm }): Detection => {
      const service = findLostService(observation, harm.stuck)
      // A short report shows only the first line of the evidence, and the command says what the pod waits for.
      const command = listLivePods(harm.stuck).flatMap(describeRunningInitContainers).slice(0, 1)
      const evidence = [...new Set([...command, ...harm.evidence])]
      if (service === undefined)
        return { harm, evidence, ...blameProvider(observation, harm.stuck, listAwaitedServices(harm.stuck)) }
      // The init container does its job. The outage of the Service is judged for the workload behind it.
      const message = `a new pod waits for ${getId(service)}, which has no ready pod after ${observation.description}`
      return { harm, severity: 'info', message }
    }),
  fix: 'Add the Service, Job or other object that the init container waits for to your manifests, or correct its command.',
})

const keepsRunning = (stuck: StuckWorkload): boolean =>
  hasReason(stuck, 'DeadlineExceeded') || hasPod(stuck, ({ status }) => status?.phase === 'Running')

function adviseOnFailedConnection(observation: ObservationWithHarms, stuck: StuckWorkload) {
  const { cluster, workload } = stuck
  const [connection] = listLivePods(stuck).flatMap((pod) => listFailedConnections(cluster, pod))
  if (connection === undefined) return undefined
  const { destination } = connection
  const host = destination.replace(/:.*/, '')
  const service = findServiceByHost(host, workload.object.metadata.namespace, cluster.get('services'))
  const fix = `Make ${destination} reachable, or correct that address in the Job.`
  return blameProvider(observation, stuck, service ? [service] : []) ?? { fix }
}

export const unfinishedJob = defineRule({
  id: 'unfinished',
  summary: 'A Job never completes, because one of its containers keeps running.',
  severity: 'error',
  dependsOnProgram: true,
  detect: (observation) =>
    findStuckWorkloads(observation, (stuck) => stuck.workload.object.kind === 'Job' && keepsRunning(stuck)).map(
      ({ harm }): Detection => ({ harm, ...adviseOnFailedConnection(observation, harm.stuck) }),
    ),
  fix: 'Make every container exit; a sidecar belongs in initContainers with restartPolicy: Always. For a long Job, raise check.timeout.',
})

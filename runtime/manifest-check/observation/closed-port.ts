/**
 * Finds out whether a probe asks a port on which nothing listens. A program that starts slowly refuses connections too,
 * and a liveness probe may kill it before it listens. So a copy of the cluster runs the workload without such probes.
 */

import { uniqueBy } from '#actor-model/base/collections'
import { resolveContainerPort } from '#machines/node/kubelet/pod/start-container'
import type { core, Pod } from '#protocol/objects'
import type { Cluster } from '#runtime/cluster/cluster'
import { createCommandLine } from '#runtime/cluster/commands/kubectl-line'
import { listWorkloads } from '#runtime/cluster/waits/readiness'
import { isAboutContainer } from '#runtime/cluster-state/diagnosis/pods'
import { readContext } from '#runtime/cluster-state/queries/actor-context'
import { getPodSpec, listContainers } from '#runtime/cluster-state/queries/pod-templates'
import { toContainerAddress } from '#runtime/cluster-state/queries/programs'
import { getContainerStatuses, type Workload } from '#runtime/cluster-state/queries/workloads'

/** The five minutes that the suggested startupProbe allows, and one to replace the pods. */
const TRIAL_MS = 360_000
const POLL_INTERVAL_MS = 10_000
/** A gRPC probe redials until it times out, and so has a message of its own. */
const REFUSAL = /connect: connection refused|failed to connect service/

interface ProbedPort {
  readonly container: string
  readonly probe: 'startup' | 'liveness' | 'readiness'
  readonly port: number
}

export interface ClosedPort extends ProbedPort {
  /** The ports on which the container listens instead, as far as its image is known. */
  readonly openPorts: readonly number[]
  /** Whether the container listens on the port, but only for clients within its pod. */
  readonly isLocal: boolean
}

const findStatus = (pod: Pod, container: string) => getContainerStatuses(pod).find(({ name }) => name === container)

/** Lists the probes of unready containers whose latest Event reports a refused connection. */
function listRefusedProbes(cluster: Cluster, pod: Pod): ProbedPort[] {
  const events = cluster
    .events({ namespace: pod.metadata.namespace })
    .filter(({ reason, involvedObject }) => reason === 'Unhealthy' && involvedObject.uid === pod.metadata.uid)
  const unready = listContainers(pod.spec).filter(({ name }) => findStatus(pod, name)?.ready === false)
  return (['startup', 'liveness', 'readiness'] as const).flatMap((probe) =>
    unready.flatMap((container) => {
      const { httpGet, tcpSocket, grpc } = container[`${probe}Probe`] ?? {}
      const target = httpGet ?? tcpSocket ?? grpc
      if (target === undefined || (httpGet ?? tcpSocket)?.host) return []
      const { message = '' } =
        events.findLast(
          (each) => isAboutContainer(each, container.name) && each.message?.toLowerCase().startsWith(probe),
        ) ?? {}
      if (!REFUSAL.test(message)) return []
      return { container: container.name, probe, port: resolveContainerPort(target.port, container) }
    }),
  )
}

/** Returns the workload with a single probe, which kills nothing, and passes once the port accepts connections. */
function toTrialObject(workload: Workload, { container, port }: ProbedPort): object {
  const object = structuredClone(workload.object)
  for (const each of listContainers(getPodSpec({ ...workload, object }))) {
    const readinessProbe: core.Probe | undefined = each.name === container ? { tcpSocket: { port } } : undefined
    Object.assign(each, { startupProbe: undefined, livenessProbe: undefined, readinessProbe })
  }
  const { name, namespace, labels, annotations } = object.metadata
  return { ...object, metadata: { name, namespace, labels, annotations }, status: undefined }
}

function tryPort(original: Cluster, workload: Workload, probed: ProbedPort): ClosedPort | undefined {
  const cluster = original.fork()
  const stdin = JSON.stringify(toTrialObject(workload, probed))
  cluster.kubectl.runner.attempt(createCommandLine(['replace', '--force', '-f', '-'], stdin))
  const isNew = ({ metadata }: Pod) => !workload.pods.some((each) => each.metadata.uid === metadata.uid)
  const listNewPods = () => listWorkloads(cluster, workload.id).flatMap(({ pods }) => pods.filter(isNew))
  const hasOpened = () => listNewPods().some((pod) => findStatus(pod, probed.container)?.ready)
  const endMs = cluster.now + TRIAL_MS
  cluster.clock.advance(() => hasOpened() || cluster.now >= endMs, { every: POLL_INTERVAL_MS })
  // A container that does not run says nothing about its ports.
  const pod = listNewPods().find((each) => findStatus(each, probed.container)?.state?.running)
  if (pod === undefined || hasOpened()) return undefined
  const address = toContainerAddress(pod, findStatus(pod, probed.container)?.containerID ?? '')
  const { program } = readContext(cluster.system, address) ?? {}
  const served = program?.runs === 'behaviour' ? (program.behaviour.serves ?? []) : []
  const openPorts = new Set(served.map(({ port }) => port))
  const isLocal = program?.localPorts?.includes(probed.port) === true
  return { ...probed, isLocal, openPorts: openPorts.has(probed.port) ? [] : [...openPorts] }
}

export function findClosedPort(cluster: Cluster, workload: Workload, pod: Pod): ClosedPort | undefined {
  for (const probed of uniqueBy(listRefusedProbes(cluster, pod), ({ port }) => port)) {
    const closed = tryPort(cluster, workload, probed)
    if (closed !== undefined) return closed
  }
  return undefined
}

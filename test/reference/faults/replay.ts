/** Runs a recorded experiment on the simulator. */
import { isPodReady } from '#client/controller/pod-utils'
import type { Cluster } from '#runtime/cluster/cluster'
import { KubectlError } from '#runtime/cluster/commands/kubectl-result'
import { createCluster } from '#runtime/cluster/create'
import type { Fault } from '#runtime/faults/kinds'
import type { CommandResult, Experiment, FaultStep, Observations } from './recording.ts'
import { formatPlacement, Timeline } from './timeline.ts'
import { buildJob, buildWorkloads, SERVICE_IPS } from './workloads.ts'

const MIN_POD_COUNT = 10
const REQUESTS_PER_SECOND = 5
/** Each seed starts the experiment at another point of the pod garbage collector's period, and of the shorter ones. */
const PHASE_STEP_MS = 7_640
const PHASE_PERIOD_MS = 20_000

/** The collector's own phase is random, so the seeds cover its period evenly only if they count from its next check. */
function getTimeToCollectionMs({ system }: Cluster): number {
  const collector = system.addresses.find((address) => system.machineId(address) === 'pod-garbage-collector-controller')
  const timer = system.internals.actors.get(collector ?? '')?.timers[0]
  if (timer === undefined) throw new Error('the pod garbage collector is not waiting for its next check')
  return timer.due - system.now
}

function prepareCluster(experiment: Experiment, seed: number): Cluster {
  const { controlPlanes = 1, age = 0 } = experiment
  const cluster = createCluster({ nodes: 3, controlPlanes, kubernetesVersion: '1.34', seed })
  cluster.apply(buildWorkloads(experiment))
  cluster.runUntil(() => {
    const pods = cluster.get('pods', { namespace: 'default' })
    return pods.length >= MIN_POD_COUNT && pods.every(isPodReady)
  })
  cluster.run(age * 1_000 + ((getTimeToCollectionMs(cluster) + seed * PHASE_STEP_MS) % PHASE_PERIOD_MS))
  // This Job ends about 20 s into the experiment, while most faults are active.
  cluster.apply([buildJob(experiment, 'short', 30)])
  cluster.run('10s')
  return cluster
}

const preparedClusters = new Map<string, Cluster>()

/** Most experiments differ only in what follows the preparation. */
function forkPreparedCluster(experiment: Experiment, seed: number): Cluster {
  const key = JSON.stringify([seed, experiment.controlPlanes, experiment.age, buildWorkloads(experiment)])
  const cluster = preparedClusters.get(key) ?? prepareCluster(experiment, seed)
  preparedClusters.set(key, cluster)
  return cluster.fork()
}

function resolvePodName(cluster: Cluster, placement: string): string {
  const pod = cluster.get('pods', { namespace: 'default' }).find((each) => formatPlacement(each) === placement)
  if (pod === undefined) throw new Error(`The experiment names the pod ${placement}, which does not exist.`)
  return pod.metadata.name
}

function scheduleFault(cluster: Cluster, { at, for: seconds, pod, ...fields }: FaultStep): void {
  cluster.faults.inject({
    ...fields,
    ...(at > 0 && { start: { after: at * 1_000 } }),
    ...(seconds !== undefined && { duration: seconds * 1_000 }),
    ...(pod !== undefined && { pods: `pod/${resolvePodName(cluster, pod)}` }),
  } as Fault)
}

function runCommand(cluster: Cluster, command: string): CommandResult {
  try {
    cluster.kubectl(command.replace(/\w+@node-\d/g, (placement) => resolvePodName(cluster, placement)))
    return 'ok'
  } catch (error) {
    if (error instanceof KubectlError) return 'fails'
    throw error
  }
}

export function replayExperiment(experiment: Experiment, seed: number): Observations {
  const cluster = forkPreparedCluster(experiment, seed)
  const startMs = cluster.now
  const runTo = (seconds: number): void => {
    const remainingMs = startMs + seconds * 1_000 - cluster.now
    if (remainingMs > 0) cluster.run(remainingMs)
  }
  const { series } = new Timeline(cluster)
  const streams = Object.entries(SERVICE_IPS).map(([service, ip]) => ({
    service,
    traffic: cluster.traffic(`http://${ip}`, { from: 'pod/client', perSecond: REQUESTS_PER_SECOND }),
  }))
  // Faults are scheduled beforehand, so that they also start on time while a command such as `drain` is waiting.
  for (const step of experiment.steps) if ('kind' in step) scheduleFault(cluster, step)
  const commands: Record<string, CommandResult> = {}
  for (const { at, kubectl } of experiment.steps.filter((step) => 'kubectl' in step)) {
    runTo(at)
    commands[`${at} ${kubectl}`] = runCommand(cluster, kubectl)
  }
  runTo(experiment.seconds)
  const lost = Object.fromEntries(streams.map(({ service, traffic }) => [service, traffic.failed]))
  return { series, commands, lost }
}

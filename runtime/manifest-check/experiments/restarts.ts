/** Experiments that restart a container in changed conditions: with leftover files, an expired Job or lost data. */

import { getPodClaims } from '#api/storage/pod-claims'
import { isWithinPath } from '#machines/container/files'
import { findDataLocation } from '#machines/container/images/databases'
import type { core, Job, Pod } from '#protocol/objects'
import type { Cluster } from '#runtime/cluster/cluster'
import { listConfiguration } from '#runtime/cluster-state/queries/configuration'
import { getId, getNamespace, getPodSpec, listContainers } from '#runtime/cluster-state/queries/pod-templates'
import { listWorkloadSettings } from '#runtime/cluster-state/queries/settings'
import type { Workload } from '#runtime/cluster-state/queries/workloads'
import { isControlPlaneHost } from '#runtime/cluster-state/topology/control-planes'
import type { Stage } from '../observation/facts.ts'
import { findExpiringJob, getCommandLine, supportsRollouts, toReference } from '../queries/objects.ts'
import { CannotActError, type Experiment, type ExperimentRun } from './run.ts'

/** Deletes the workload's first pod, and returns the workload if it does not become ready again. */
function replaceFirstPod(run: ExperimentRun): Workload | undefined {
  const { object, pods } = run.workload
  run.stopped.add(run.target)
  const name = pods[0]?.metadata.name ?? ''
  run.cluster.kubectl.delete(`pod/${name}`, { ...getNamespace(object), wait: false })
  return run.settle([run.workload])[0]
}

function recordStuck(run: ExperimentRun, workload: Workload | undefined, stage: Stage): void {
  if (workload === undefined) return
  const message = `${workload.object.metadata.name} stays at ${workload.problem} after ${run.description}`
  run.facts.push({ ...run.observeStuck(workload, stage), message })
}

const REBOOT_DURATION = '10s'

/** Whether a command names a path on a volume that outlives its container. */
function usesPersistentFiles(workload: Workload): boolean {
  const spec = getPodSpec(workload)
  const isPersistent = ({ name, readOnly }: core.VolumeMount) => {
    const { configMap, secret, projected, downwardAPI, emptyDir } =
      spec.volumes?.find((each) => each.name === name) ?? {}
    return !readOnly && emptyDir?.medium !== 'Memory' && (configMap ?? secret ?? projected ?? downwardAPI) === undefined
  }
  // A script without these commands is unlikely to fail over files that it has left behind.
  const scripts = listContainers(spec).filter((each) => /\b(?:mkdir(?! +-\w*p)|mv|exit)\b/.test(getCommandLine(each)))
  return scripts.some((each) =>
    each.volumeMounts?.some((mount) => isPersistent(mount) && getCommandLine(each).includes(mount.mountPath)),
  )
}

const findWorkerNode = ({ pods }: Workload): string | undefined =>
  pods.map(({ spec }) => spec.nodeName ?? '').find((node) => !isControlPlaneHost(node))

/** Reboots a pod's node. All containers, including init containers, then run again and find their old files. */
export const reboot: Experiment = {
  plan: ({ running }) =>
    running
      .filter((each) => usesPersistentFiles(each) && findWorkerNode(each) !== undefined)
      .map((each) => ({ target: each.id, description: 'a reboot of its node', affected: [each] })),
  disrupt(run) {
    const { cluster, workload, monitor } = run
    const host = findWorkerNode(workload) ?? ''
    for (const { id, pods } of run.deployed.running)
      if (pods.some(({ spec }) => spec.nodeName === host)) run.stopped.add(id)
    // All writes survive, because a real kernel would have flushed them by now. The `power` fault would drop some.
    cluster.system.operate({ op: 'powerOff', host, survivingWrites: Number.MAX_SAFE_INTEGER })
    cluster.run(REBOOT_DURATION)
    cluster.system.operate({ op: 'powerOn', host })
    const hasRestarted = () => monitor.findHistory(workload.id)?.disturbances.length !== 0
    run.waitUntil(hasRestarted)
    recordStuck(run, run.settle([workload])[0], 'reboot')
  },
}

export const expiredJob: Experiment = {
  plan: (deployed) =>
    deployed.running.filter(supportsRollouts).flatMap((each) => {
      const job = findExpiringJob(deployed.workloads, each)
      const description = `the loss of a pod once ${job && getId(job)} has expired`
      return job === undefined ? [] : { target: each.id, description, affected: [each] }
    }),
  disrupt(run) {
    const job = findExpiringJob(run.deployed.workloads, run.workload) as Job
    // `ttlSecondsAfterFinished` can be days, so the Job is deleted now instead of waiting for the TTL controller.
    run.cluster.kubectl.delete(toReference(job), getNamespace(job))
    recordStuck(run, replaceFirstPod(run), 'expired-job')
  },
}

/** Lists the paths in a text that begin with `prefix`. */
const listMentions = (text: string, prefix: string): string[] =>
  (text.match(/[\w./-]+/g) ?? [])
    .filter((word) => word.includes(prefix))
    .map((word) => word.slice(word.indexOf(prefix)))

/** Returns undefined if the directory may be set by a ConfigMap outside the manifests. A Secret hardly ever has it. */
function locateData(cluster: Cluster, { object }: Workload, container: core.Container) {
  const { settings } =
    listWorkloadSettings(cluster, object).find((each) => each.container.name === container.name) ?? {}
  if (settings === undefined || settings.some(({ kind, name }) => kind === 'source' && name.startsWith('configmaps/')))
    return undefined
  return findDataLocation(
    container,
    (name) => settings.find((each) => each.kind === 'variable' && each.name === name)?.value,
  )
}

/** Returns the name of the emptyDir that holds a directory of the container, if the innermost mount is one. */
function findEmptyDir({ spec }: Pod, { volumeMounts = [] }: core.Container, directory: string): string | undefined {
  const [mount] = volumeMounts
    .filter(({ mountPath }) => isWithinPath(directory, mountPath.replace(/\/$/, '')))
    .sort((a, b) => b.mountPath.length - a.mountPath.length)
  return spec.volumes?.find(({ name, emptyDir }) => name === mount?.name && emptyDir)?.name
}

/**
 * Finds a well-known database whose claim is neither mounted at its data directory nor named in its configuration, or
 * that has an emptyDir in place of a claim.
 */
function findVolatileDatabase(cluster: Cluster, workload: Workload) {
  const [pod] = workload.pods
  if (pod === undefined) return undefined
  const claims = pod.spec.volumes?.filter((each) => getPodClaims({ ...pod, spec: { ...pod.spec, volumes: [each] } })[0])
  for (const container of pod.spec.containers) {
    const location = locateData(cluster, workload, container)
    const paths = (container.volumeMounts ?? [])
      .filter(({ name }) => claims?.some((each) => each.name === name))
      .map(({ mountPath }) => mountPath.replace(/\/$/, ''))
    if (location === undefined) continue
    const { directory, imageVolumes, mayBeCache } = location
    if (paths.length === 0) {
      const emptyDir = mayBeCache ? undefined : findEmptyDir(pod, container, directory)
      if (emptyDir === undefined) continue
      return { container, directory, claimPaths: paths, imageVolume: undefined, emptyDir }
    }
    // The runtime mounts a fresh directory for each volume of the image, even within a claim.
    const findHidingVolume = (file: string, path: string) =>
      imageVolumes.find((volume) => isWithinPath(volume, path) && isWithinPath(file, volume))
    const isHidden = (file: string, path: string) => findHidingVolume(file, path) !== undefined
    const isNamed = (path: string) =>
      listConfiguration(cluster, workload).some(({ text }) =>
        listMentions(text, path).some((file) => !isHidden(file, path)),
      )
    const mayHoldData = (path: string) => (isWithinPath(directory, path) && !isHidden(directory, path)) || isNamed(path)
    if (paths.some(mayHoldData)) continue
    const imageVolume = paths.map((path) => findHidingVolume(directory, path)).find(Boolean)
    return { container, directory, claimPaths: paths, imageVolume, emptyDir: undefined }
  }
  return undefined
}

export const dataLoss: Experiment = {
  plan: ({ running, cluster }) =>
    running
      .filter((each) => supportsRollouts(each) && findVolatileDatabase(cluster, each) !== undefined)
      .map((each) => ({ target: each.id, description: 'the replacement of a pod', affected: [each] })),
  disrupt(run) {
    const { cluster, workload } = run
    const database = findVolatileDatabase(cluster, workload)
    if (database === undefined) return
    const { container, directory } = database
    const file = `${directory}/orrery-data`
    const options = { ...getNamespace(workload.object), container: container.name }
    const write = ['sh', '-c', 'mkdir -p "$1" && touch "$2"', 'sh', directory, file]
    const written = cluster.exec(workload.pods[0]?.metadata.name ?? '', write, options)
    if (written.exitCode !== 0) throw new CannotActError(`${directory} is not writable`)
    if (replaceFirstPod(run) !== undefined) throw new CannotActError('its pod was not replaced')
    const pods = [...(run.monitor.findHistory(workload.id)?.pods.values() ?? [])]
    if (pods.some(({ metadata }) => cluster.exec(metadata.name, ['ls', file], options).exitCode === 0)) return
    run.facts.push({ type: 'lost-file', ...database })
  },
}

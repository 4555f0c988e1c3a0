/**
 * The experiments of the manifest check that concern all manifests at once, or their configuration:
 * - `deploy` reports on the first installation, and runs each CronJob once.
 * - `reapply` applies the same manifests again.
 * - `configChange` edits a mounted ConfigMap or Secret, and checks that the file changes in the container.
 * - `teardown` deletes all objects, and checks that they go away.
 *
 * An experiment only records facts, from which the rules in ../rules derive findings.
 */

import { groupBy } from '#actor-model/base/collections'
import { listUnrenderedApplications } from '#manifests/applications'
import { isHook } from '#manifests/hooks'
import { type ApiObject, isTerminating } from '#protocol/objects'
import { KubectlError } from '#runtime/cluster/commands/kubectl-result'
import { listSelectedExperiments } from '#runtime/cluster/config/check-settings'
import { executeHooks } from '#runtime/cluster/install/hooks'
import { installManifests } from '#runtime/cluster/install/install'
import { getId, getNamespace } from '#runtime/cluster-state/queries/pod-templates'
import { hasPodTemplate, listMountedFiles, readValue } from '#runtime/cluster-state/queries/settings'
import { findUncheckedWorkloads } from '#runtime/cluster-state/queries/workload-coverage'
import { listBadReferences } from '../change/references.ts'
import type { DeployedApplication } from '../deployed-application.ts'
import { listFacts } from '../observation/facts.ts'
import { isBlockingObject } from '../queries/blocked-sync.ts'
import { findStored, getResource, toReference } from '../queries/objects.ts'
import type { UntestedObject } from '../types.ts'
import { followLongJob, isLongJob, listCronJobs, runEachCronJobOnce } from './cron-jobs.ts'
import { install } from './install.ts'
import { CannotActError, type Experiment, type ExperimentRun } from './run.ts'
import { runLookAhead } from './undisturbed.ts'

/** Lists the workloads of the manifests that a failed hook has kept from being created. */
function listUncreatedWorkloads(deployed: DeployedApplication): Pick<UntestedObject, 'object' | 'reason'>[] {
  const [hook] = listFacts(deployed, 'failed-hook')
  if (hook === undefined) return []
  const cause = isBlockingObject(deployed.manifests, hook.object)
    ? `the sync stopped at ${hook.object}`
    : `the hook ${hook.object} failed`
  const reason = `it was never created, because ${cause}`
  const created = [hook.object, ...deployed.workloads.map(({ id }) => id)]
  return deployed.objects
    .filter((object) => hasPodTemplate(object) && object.metadata.name)
    .filter((object) => !created.includes(getId(object)) && findStored(deployed.cluster, object) === undefined)
    .map((object) => ({ object: getId(object), reason }))
}

/** The hooks of an installation that was cut short are left out, so that the check cannot pass on them alone. */
function listDeployedWorkloads(deployed: DeployedApplication): { readonly id: string }[] {
  const all = [...deployed.workloads, ...listCronJobs(deployed).map((cronJob) => ({ id: getId(cronJob) }))]
  if (listUncreatedWorkloads(deployed).length === 0) return all
  const ordinary = deployed.manifests.filter((each) => !isHook(each)).map(({ object }) => getId(object))
  return all.filter(({ id }) => ordinary.includes(id))
}

export const deploy: Experiment = {
  plan: (deployed) => [
    {
      description: 'the deployment',
      affected: listDeployedWorkloads(deployed),
    },
  ],
  disrupt(run) {
    const { cluster, deployed } = run
    const longJobs = deployed.facts.filter((fact) => isLongJob(cluster, fact))
    run.facts.push(...deployed.facts.filter((fact) => !isLongJob(cluster, fact)))
    run.facts.push(...listBadReferences(deployed).map((each) => ({ type: 'bad-reference' as const, ...each })))
    for (const { id, workload } of longJobs) followLongJob(run, id, workload)
    run.measurements.push(...deployed.connectivity.measurements)
    run.skipUntestedPorts()
    noteUntestedRoutes(run)
    for (const { object, reason } of listUnrenderedApplications(deployed.manifests)) run.skip(object, reason)
    for (const { object, reason } of listUncreatedWorkloads(deployed)) run.skip(object, reason)
    const unchecked = findUncheckedWorkloads(cluster, deployed.workloads)
    for (const { id } of deployed.workloads) if (unchecked.has(id)) run.skip(id, unchecked.get(id) as string)
    runEachCronJobOnce(run)
    runLookAhead(run)
    noteUndisruptedJobs(run)
  },
}

function noteUntestedRoutes(run: ExperimentRun): void {
  const { untested, unrepeated } = run.deployed.routes
  for (const each of untested) run.untested.push({ experiment: run.job.experiment, ...each, requestsOnly: true })
  for (const route of unrepeated)
    run.measure(route, 'not checked: whether a rollout loses its requests, because the pods answer them with an error')
}

const POD_DISRUPTIONS = ['pod-loss', 'drain', 'node-loss', 'zone-loss']

/** Says that the experiments leave Jobs out. Hooks are not mentioned, because they run only during a release. */
function noteUndisruptedJobs(run: ExperimentRun): void {
  const { settings, manifests } = run.deployed
  if (!listSelectedExperiments(settings).some((name) => POD_DISRUPTIONS.includes(name))) return
  const [first, ...others] = manifests.filter((each) => ['Job', 'CronJob'].includes(each.object.kind) && !isHook(each))
  if (first === undefined) return
  const scope = others.length > 0 ? ` (and ${others.length} more)` : ''
  run.measure(
    getId(first.object),
    `not checked${scope}: whether it survives a drain or a lost pod, because no experiment targets running Jobs`,
  )
}

export const reapply: Experiment = {
  plan: ({ running }) => [{ description: 'a second kubectl apply', affected: running }],
  traffic: 'voluntary',
  keepsPods: true,
  disrupt(run) {
    install(run, () => installManifests(run.cluster, run.deployed.manifests, {}))
    run.facts.push({ type: 'apply', cluster: run.cluster.fork() })
    // An autoscaler corrects the replica count at its next sync.
    run.cluster.run('20s')
    run.recordStuck(run.settle(), 'start')
  },
}

const listWorkloadFiles = ({ cluster, running }: DeployedApplication) =>
  running.flatMap((workload) =>
    listMountedFiles(cluster, workload).map((file) => ({ ...file, workload, sourceId: getId(file.source) })),
  )
type WorkloadFile = ReturnType<typeof listWorkloadFiles>[number]

export const configChange: Experiment = {
  plan: (deployed) =>
    groupBy(listWorkloadFiles(deployed), ({ sourceId }) => sourceId).map((files) => ({
      target: files[0].sourceId,
      description: `a change to ${files[0].sourceId}`,
      affected: [...new Set(files.map(({ workload }) => workload))],
    })),
  traffic: 'voluntary',
  keepsPods: true,
  disrupt(run) {
    const { cluster } = run
    const files = listWorkloadFiles(run.deployed).filter(({ sourceId }) => sourceId === run.target)
    const { source } = files[0] as WorkloadFile
    if (source.immutable) throw new CannotActError(`${run.target} is immutable`)
    const read = ({ workload: { object }, container, path }: WorkloadFile) =>
      cluster.exec(toReference(object), ['cat', path], { ...getNamespace(object), container })
    const before = files.map(read)
    // A trailing newline changes the file without changing its meaning.
    const data = Object.fromEntries(files.map(({ key }) => [key, `${readValue(source, key)}\n`]))
    const patch = source.kind === 'Secret' ? { stringData: data } : { data }
    cluster.kubectl.patch(toReference(source), patch, getNamespace(source))
    cluster.run('2m')
    for (const [i, file] of files.entries()) {
      const { exitCode, stdout } = read(file)
      if (exitCode !== 0) run.skip(file.workload.id, `${file.path} cannot be read`)
      else if (stdout === before[i]?.stdout) run.facts.push({ type: 'unchanged-file', ...file })
    }
  },
}

const SYSTEM_NAMESPACES = ['default', 'kube-system', 'kube-public', 'kube-node-lease']
const isSystemNamespace = ({ kind, metadata }: ApiObject) =>
  kind === 'Namespace' && SYSTEM_NAMESPACES.includes(metadata.name)
const UNRELATED_NAMESPACE = { apiVersion: 'v1', kind: 'Namespace', metadata: { name: 'orrery-unrelated' } }

export const teardown: Experiment = {
  plan: ({ workloads }) => [{ description: 'the deletion of all objects in your manifests', affected: workloads }],
  disrupt(run) {
    const { cluster, deployed } = run
    // The application must not prevent the deletion of other namespaces while it is installed.
    const { exitCode, stderr } = cluster.kubectl.attempt('create -f -', { stdin: UNRELATED_NAMESPACE })
    const note = (id: string, reason: string) => run.measure(id, `not checked: ${reason}`)
    if (exitCode === 0) deleteAll(run, [UNRELATED_NAMESPACE], note)
    else note(getId(UNRELATED_NAMESPACE), stderr.trim())
    for (const { id } of deployed.workloads) run.stopped.add(id)
    install(run, () => executeHooks(cluster, deployed.manifests, 'pre-delete'))
    const objects = deployed.objects.filter((object) => !isSystemNamespace(object))
    deleteAll(run, objects, (id, reason) => run.skip(id, reason))
  },
}

/** @param onDenied Receives the objects whose deletion a policy denies. */
function deleteAll(
  run: ExperimentRun,
  objects: readonly ApiObject[],
  onDenied: (id: string, reason: string) => void,
): void {
  const { cluster } = run
  const startMs = cluster.now
  // Controllers recreate some objects, such as the default ServiceAccount.
  const uids = new Set(objects.map((object) => findStored(cluster, object)?.metadata.uid))
  const listRemaining = () =>
    objects.flatMap((object) => findStored(cluster, object) ?? []).filter(({ metadata }) => uids.has(metadata.uid))
  const errors = new Map<string, KubectlError>()
  const requestDeletions = (): void => {
    for (const object of listRemaining().filter(({ metadata }) => !metadata.deletionTimestamp)) {
      const { name, namespace } = object.metadata
      try {
        cluster.kubectl.request({
          verb: 'delete',
          resource: getResource(cluster, object) ?? '',
          name,
          ...(namespace && { namespace }),
          options: { propagationPolicy: 'Background' },
        })
      } catch (error) {
        if (!(error instanceof KubectlError)) throw error
        errors.set(getId(object), error)
      }
    }
  }
  // A deletion that is rejected may succeed once other objects are gone.
  run.waitUntil(() => {
    requestDeletions()
    return listRemaining().length === 0
  })
  const remaining = listRemaining()
  // A terminating Namespace or CRD waits for the objects in it, so it is reported only if nothing else remains.
  const contents = remaining.filter(({ kind }) => !['Namespace', 'CustomResourceDefinition'].includes(kind))
  for (const object of contents.length > 0 ? contents : remaining) {
    const error = isTerminating(object) ? undefined : errors.get(getId(object))
    const isDenied = error !== undefined && error.result.status?.unavailableBackend === undefined
    if (isDenied) onDenied(getId(object), error.message)
    else
      run.facts.push({
        type: 'undeleted-object',
        object,
        cluster: cluster.fork(),
        elapsedMs: cluster.now - startMs,
        error: error?.message,
      })
  }
}

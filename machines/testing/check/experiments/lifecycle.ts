/** Experiments on the input as a whole, and on its configuration. */

import { planHooks, planInstall } from '#cluster/install'
import { KubectlError } from '#cluster/kubectl'
import { listWorkloads } from '#cluster/queries/readiness'
import { getObjectCondition } from '#cluster/queries/views'
import type { ApiObject, Deployment, Namespace } from '#protocol/objects'
import { checkDeclarations } from '../declarations.ts'
import { listMountedFiles, readValue } from '../dependencies.ts'
import type { ExperimentRun } from '../experiment-run.ts'
import { runInstallSteps } from '../hooks.ts'
import { formatSeconds, getId, getNamespace, getResource, toReference } from '../objects.ts'
import { checkVoluntaryDisruption } from '../properties.ts'

/** Advances time until the condition holds or the progress timeout expires. */
function waitFor(run: ExperimentRun, condition: () => boolean): void {
  for (const limitMs = run.cluster.now + run.progressTimeoutMs; run.cluster.now < limitMs && !condition(); )
    run.cluster.run('2s')
}

export function runDeploy(run: ExperimentRun): void {
  const { cluster, baseline } = run
  const cronJobs = cluster.get('cronjobs').filter(({ spec }) => !spec.suspend)
  run.description = 'the deployment'
  run.affected = [...baseline.workloads.map(({ id }) => id), ...cronJobs.map(getId)]
  run.violations.push(...baseline.violations)
  run.measurements.push(...baseline.connectivity.measurements)
  checkDeclarations(run)
  // As `kubectl create job --from`, because a schedule may not fire for days.
  for (const cronJob of cronJobs) {
    const { ttlSecondsAfterFinished, ...spec } = cronJob.spec.jobTemplate.spec ?? {}
    const job = {
      apiVersion: 'batch/v1',
      kind: 'Job',
      metadata: { name: `${cronJob.metadata.name}-check`, ...getNamespace(cronJob) },
      spec,
    }
    cluster.apply(job)
    const getView = () => cluster.job(job.metadata.name, job.metadata.namespace)
    waitFor(run, () => getView().finished)
    const object = getId(cronJob)
    for (const workload of getView().complete ? [] : listWorkloads(cluster, getId(job)))
      run.violations.push({
        ...run.diagnose(workload),
        object,
        workload: object,
        patches: [],
        property: 'ready',
        message: `its Job does not finish: ${workload.problem}`,
      })
  }
}

export function runReapply(run: ExperimentRun): void {
  run.begin('a second kubectl apply', run.running, 'voluntary')
  run.violations.push(...runInstallSteps(run.cluster, planInstall(run.cluster, run.baseline.manifests, {})))
  // An autoscaler corrects the replica count at its next sync.
  run.cluster.run('20s')
  run.reportUnsettled(run.settle(), 'ready')
  checkDeclarations(run)
  checkVoluntaryDisruption(run)
}

export function runConfigChange(run: ExperimentRun): void {
  const { cluster, job } = run
  const files = run.running.flatMap((workload) =>
    listMountedFiles(cluster, workload)
      .filter(({ source }) => getId(source) === job.target)
      .map((file) => ({ ...file, workload })),
  )
  const source = files[0]?.source
  if (source === undefined) return
  run.begin(
    `a change to ${job.target}`,
    files.map(({ workload }) => workload),
    'voluntary',
  )
  const read = ({ workload: { object }, container, path }: (typeof files)[number]) =>
    cluster.exec(toReference(object), ['cat', path], { ...getNamespace(object), container })
  const before = files.map(read)
  // A trailing newline changes the file without changing its meaning.
  const data = Object.fromEntries(files.map(({ key }) => [key, `${readValue(source, key)}\n`]))
  cluster.kubectl.patch(
    toReference(source),
    { [source.kind === 'Secret' ? 'stringData' : 'data']: data },
    getNamespace(source),
  )
  cluster.run('2m')
  for (const [i, file] of files.entries()) {
    const { workload, container, path, usesSubPath } = file
    const { exitCode, stdout } = read(file)
    if (exitCode !== 0) run.measure(workload.id, `not checked: ${path} cannot be read`)
    if (exitCode !== 0 || stdout !== before[i]?.stdout) continue
    const message = `${path} still has its old content 120s after ${run.description}`
    const annotations = {
      ...workload.object.metadata.annotations,
      ...(workload.object as Deployment).spec.template?.metadata?.annotations,
    }
    const trigger = Object.keys(annotations).find((name) => /checksum|hash|reloader/i.test(name))
    if (trigger !== undefined)
      run.measure(workload.id, `${message}; the annotation ${trigger} is assumed to cause a rollout`)
    else
      run.violations.push({
        property: 'config-follows',
        severity: 'warning',
        object: workload.id,
        cause: 'stale-file',
        message,
        evidence: [
          usesSubPath
            ? `Container ${container} mounts it with subPath, which the kubelet never updates`
            : `Container ${container} read the same content`,
        ],
        fix: 'Mount the directory without subPath, or put a checksum of the configuration in a pod annotation.',
      })
  }
  checkVoluntaryDisruption(run)
}

const SYSTEM_NAMESPACES = ['default', 'kube-system', 'kube-public', 'kube-node-lease']

export function runTeardown(run: ExperimentRun): void {
  run.affected = run.baseline.workloads.map(({ id }) => id)
  // The application must not prevent the deletion of other namespaces while it is installed.
  const unrelated = { apiVersion: 'v1', kind: 'Namespace', metadata: { name: 'orrery-unrelated' } }
  if (run.cluster.kubectl.attempt({ command: 'create', objects: run.cluster.read(unrelated) }).code === 0)
    deleteAll(run, [unrelated])
  run.violations.push(...runInstallSteps(run.cluster, planHooks(run.cluster, run.baseline.manifests, 'pre-delete')))
  deleteAll(
    run,
    run.baseline.objects.filter(
      ({ kind, metadata }) => kind !== 'Namespace' || !SYSTEM_NAMESPACES.includes(metadata.name),
    ),
  )
}

function deleteAll(run: ExperimentRun, objects: readonly ApiObject[]): void {
  const { cluster } = run
  const startMs = cluster.now
  const find = (object: ApiObject) => {
    const resource = getResource(cluster, object)
    return resource === undefined
      ? undefined
      : cluster.object(resource, object.metadata.name, object.metadata.namespace)
  }
  // Controllers recreate some objects, such as the default ServiceAccount.
  const uids = new Set(objects.map((object) => find(object)?.metadata.uid))
  const listRemaining = () =>
    objects.flatMap((object) => find(object) ?? []).filter(({ metadata }) => uids.has(metadata.uid))
  const errors = new Map<string, string>()
  waitFor(run, () => {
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
        errors.set(getId(object), error.message)
      }
    }
    return listRemaining().length === 0
  })
  const remaining = listRemaining()
  // Namespaces and CRDs only wait for their contents.
  const contents = remaining.filter(({ kind }) => !['Namespace', 'CustomResourceDefinition'].includes(kind))
  for (const object of contents.length > 0 ? contents : remaining)
    reportUndeleted(run, object, cluster.now - startMs, errors.get(getId(object)))
}

function reportUndeleted(
  { cluster, violations }: ExperimentRun,
  object: ApiObject,
  elapsedMs: number,
  error: string | undefined,
): void {
  const conditions = object.kind === 'Namespace' ? ((object as Namespace).status?.conditions ?? []) : []
  const { finalizers } = object.metadata
  const evidence = [
    ...conditions.filter(({ status }) => status === 'True').map(({ type, message }) => `${type}: ${message}`),
    ...(finalizers ? [`Finalizers: ${finalizers.join(', ')}`] : []),
    ...(error ? [error] : []),
  ]
  const common = {
    property: 'completes',
    message: `${getId(object)} still exists ${formatSeconds(elapsedMs)} after its deletion`,
    evidence,
  } as const
  const unavailable = cluster
    .get('apiservices')
    .find((service) => getObjectCondition(service, 'Available')?.status === 'False')
  if (unavailable !== undefined && getObjectCondition(object, 'NamespaceDeletionDiscoveryFailure')?.status === 'True')
    violations.push({
      ...common,
      severity: 'error',
      object: getId(unavailable),
      cause: 'unavailable-api',
      fix: 'Remove the APIService, or deploy the Service that backs it.',
    })
  else if (error !== undefined && !object.metadata.deletionTimestamp)
    violations.push({
      ...common,
      severity: 'error',
      object: getId(object),
      cause: 'deletion-rejected',
      fix: 'Delete it before the component that rejects the request.',
    })
  else
    violations.push({
      ...common,
      severity: 'warning',
      object: getId(object),
      cause: 'finalizer',
      assumption: 'No controller removes the finalizer.',
      fix: 'Delete it while its controller still runs, or remove the finalizer.',
    })
}

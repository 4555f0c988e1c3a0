/** Experiments on CronJobs and long Jobs. A schedule may not fire for days, so they create Jobs or shorten it. */

import { formatSimulatedTime } from '#actor-model/options/duration'
import { parseCron } from '#base/time/cron'
import { parseOptionalTime } from '#base/time/time'
import type { ContainerContext } from '#machines/container/container-context'
import { getProgramExit } from '#machines/container/program'
import { getNextShellWakeTime } from '#machines/container/shell/shell'
import { findNextScheduleTime } from '#machines/control-plane/kube-controller-manager/controllers/cronjob/schedule'
import { parseContainerId } from '#machines/node/kubelet/status/container-statuses'
import type { CronJob } from '#protocol/objects'
import { containerActor } from '#protocol/workload'
import type { Cluster } from '#runtime/cluster/cluster'
import { KubectlError } from '#runtime/cluster/commands/kubectl-result'
import { listWorkloads } from '#runtime/cluster/waits/readiness'
import { readContext } from '#runtime/cluster-state/queries/actor-context'
import { getId, getNamespace } from '#runtime/cluster-state/queries/pod-templates'
import { getObjectCondition } from '#runtime/cluster-state/queries/views'
import type { Workload } from '#runtime/cluster-state/queries/workloads'
import { lookAhead } from '#runtime/testing/engine/look-ahead/look-ahead'
import type { DeployedApplication } from '../deployed-application.ts'
import type { Fact, StuckWorkload } from '../observation/facts.ts'
import { observeSymptoms } from '../observation/symptoms.ts'
import { isNodeExpected } from '../queries/node-pools.ts'
import { countRestarts, formatRoundedSeconds, toReference } from '../queries/objects.ts'
import { PROGRAM_ASSUMPTIONS } from '../queries/programs.ts'
import { CannotActError, type Experiment, type ExperimentRun } from './run.ts'

/** The controller starts at most one Job per minute, so this is the time that two Jobs take to start. */
const TIME_TO_START_TWO_JOBS_MS = 130_000
const SCHEDULING_WAIT_MS = 10_000
const MAX_CONCURRENT_JOBS = 24
/** Hanging Jobs are tested only for schedules at least this frequent. Slower ones leave time to intervene. */
const MAX_PERIOD_FOR_HANG_TEST_MS = 600_000
/** How many scheduled times are sampled to find the shortest interval of a schedule. */
const SAMPLED_ACTIVATIONS = 60

const isSuspended = ({ spec }: CronJob): boolean => Boolean(spec.suspend || spec.jobTemplate.spec?.suspend)

/** Returns the minimum remaining run time of a container's program, or undefined if it may never end. */
function findRemainingMs({ program, shell, startedAt }: ContainerContext, nowMs: number): number | undefined {
  if (program.runs === 'behaviour') {
    const exit = getProgramExit(program.behaviour)
    return exit && startedAt + exit.afterMs - nowMs
  }
  const mayNeverEnd = shell.processes.some(
    ({ frames, blocked }) => blocked?.on === 'forever' || frames.some(({ is }) => is === 'loop'),
  )
  const wakeMs = getNextShellWakeTime(shell)
  return mayNeverEnd || wakeMs === undefined ? undefined : wakeMs - nowMs
}

/** Returns the minimum remaining run time of a Job, or undefined if that of any container is unknown. */
function findRemainingWorkMs({ system, now, options }: Cluster, { pods }: Workload): number | undefined {
  const times = pods
    .filter(({ status }) => status?.phase !== 'Succeeded')
    .flatMap(({ spec, status }) =>
      spec.containers.map(({ name }) => {
        const { containerID, restartCount } = status?.containerStatuses?.find((each) => each.name === name) ?? {}
        const address = containerActor.at(spec.nodeName ?? '', parseContainerId(containerID))
        const context = restartCount === 0 ? readContext(system, address) : undefined
        return context === undefined || context.exit !== undefined
          ? undefined
          : findRemainingMs(context, options.epoch + now)
      }),
    )
  return times.length > 0 && times.every((ms) => ms !== undefined) ? Math.max(...times) : undefined
}

/** Builds a Job as `kubectl create job --from` does. It is kept after it has finished. */
function buildJob(cronJob: CronJob, suffix: string) {
  const { metadata: template, spec: { ttlSecondsAfterFinished, ...spec } = {} } = cronJob.spec.jobTemplate
  const metadata = { ...template, name: `${cronJob.metadata.name}-${suffix}`, ...getNamespace(cronJob) }
  return { apiVersion: 'batch/v1', kind: 'Job', metadata, spec }
}

interface TrialJobResult {
  readonly id: string
  /** The Job and its pods, unless the Job has succeeded. */
  readonly unfinished: Workload | undefined
  readonly outcome: 'finished' | 'working' | 'stuck'
  /** How long the Job ran. If the Job is still `working`, this is a lower bound of its total duration. */
  readonly durationMs: number
}

/**
 * Creates a Job, and waits for it unless it is known to outlast the timeout.
 *
 * @throws {CannotActError} When the API rejects the Job.
 */
function runJob(run: ExperimentRun, cronJob: CronJob): TrialJobResult {
  const { cluster } = run
  const job = buildJob(cronJob, 'check')
  const { metadata } = job
  const id = getId(job)
  const { exitCode, stderr } = cluster.kubectl.attempt('create -f -', { stdin: job })
  if (exitCode !== 0) throw new CannotActError(`the API rejected a Job from its template: ${stderr.trim()}`)
  const startMs = cluster.now
  const getView = () => cluster.job(metadata.name, { namespace: metadata.namespace })
  const findWorkMs = () => listWorkloads(cluster, id).map((workload) => findRemainingWorkMs(cluster, workload))[0]
  const deadlineMs = 1_000 * (cronJob.spec.jobTemplate.spec?.activeDeadlineSeconds ?? Infinity)
  const { timeoutMs } = run.deployed
  run.waitUntil(() => getView().finished || (deadlineMs > timeoutMs && (findWorkMs() ?? 0) > timeoutMs))
  const workMs = getView().finished ? 0 : findWorkMs()
  return {
    id,
    unfinished: getView().complete ? undefined : listWorkloads(cluster, id)[0],
    outcome: getView().finished ? 'finished' : workMs === undefined ? 'stuck' : 'working',
    durationMs: Math.min(deadlineMs, cluster.now - startMs + (workMs ?? 0)),
  }
}

export const listCronJobs = ({ cluster, preExisting }: DeployedApplication): CronJob[] =>
  cluster.get('cronjobs').filter((cronJob) => !preExisting.has(getId(cronJob)))

const hasFailedAttempt = ({ pods }: Workload): boolean =>
  pods.some((pod) => pod.status?.phase === 'Failed' || countRestarts(pod) > 0)

function suspendIfAllowed({ kubectl }: Cluster, cronJob: CronJob): void {
  try {
    kubectl.patch(toReference(cronJob), { spec: { suspend: true } }, getNamespace(cronJob))
  } catch (error) {
    if (!(error instanceof KubectlError)) throw error
  }
}

/** Whether a fact is about a Job that has outlasted the timeout only because its programs are still working. */
export const isLongJob = (cluster: Cluster, fact: Fact): fact is StuckWorkload =>
  fact.type === 'stuck' &&
  fact.workload.object.kind === 'Job' &&
  findRemainingWorkMs(cluster, fact.workload) !== undefined

/**
 * Follows a Job that outlasts the timeout to its end, on a fork.
 *
 * @param id The ID under which it is reported: that of its CronJob, or else its own.
 */
export function followLongJob(run: ExperimentRun, id: string, job: Workload): void {
  const { deployed } = run
  const { name, namespace } = job.object.metadata
  const cluster = run.cluster.fork()
  // Scheduled runs would use up the steps, and the look-ahead of the deployment already covers them.
  for (const cronJob of listCronJobs(deployed)) suspendIfAllowed(cluster, cronJob)
  const hasFinished = (): boolean => cluster.job(name, { namespace }).finished === true
  lookAhead(cluster, { limit: deployed.settings.lookAhead, isDone: hasFinished })
  if (cluster.job(name, { namespace }).complete) return
  const [current = job] = listWorkloads(cluster, job.id)
  const lookAheadMs = Math.round(cluster.now - deployed.cluster.now)
  const elapsed = formatSimulatedTime(lookAheadMs)
  const subject = id === job.id ? 'it' : 'its Job'
  if (hasFinished() || hasFailedAttempt(current)) {
    const message = `${subject} has not succeeded after ${elapsed}: ${current.problem}`
    const symptoms = observeSymptoms(cluster, current, deployed.cluster.revision)
    run.facts.push({ type: 'stuck', id, stage: 'look-ahead', message, lookAheadMs, ...symptoms })
  } else
    run.measure(
      id,
      `not checked: how ${subject} ends, because the check stopped waiting after ${elapsed} of simulated time`,
    )
}

export function runEachCronJobOnce(run: ExperimentRun): void {
  const longJobs = new Map<string, Workload>()
  for (const cronJob of listCronJobs(run.deployed)) {
    const object = getId(cronJob)
    try {
      if (isSuspended(cronJob)) throw new CannotActError('it is suspended')
      const { unfinished, outcome } = runJob(run, cronJob)
      if (unfinished === undefined) continue
      if (outcome === 'working') longJobs.set(object, unfinished)
      else
        run.facts.push({
          ...run.observeStuck(unfinished, 'start'),
          id: object,
          message: `its Job does not finish: ${unfinished.problem}`,
        })
    } catch (error) {
      if (!(error instanceof CannotActError)) throw error
      run.skip(object, error.message)
    }
  }
  for (const [id, job] of longJobs) followLongJob(run, id, job)
}

/** Returns the shortest interval between two scheduled times of the CronJob. */
function getPeriodMs({ metadata, spec }: CronJob): number {
  const { schedule } = parseCron(spec.schedule, spec.timeZone)
  let periodMs = Infinity
  let previous = findNextScheduleTime(schedule, parseOptionalTime(metadata.creationTimestamp))
  for (let i = 0; i < SAMPLED_ACTIVATIONS && previous !== undefined; i++) {
    const next = findNextScheduleTime(schedule, previous)
    periodMs = Math.min(periodMs, (next ?? Infinity) - previous)
    previous = next
  }
  return periodMs
}

export const cronOverlap: Experiment = {
  plan: (deployed) =>
    listCronJobs(deployed)
      .filter((cronJob) => !isSuspended(cronJob))
      .map((cronJob) => ({
        target: getId(cronJob),
        description: `consecutive runs of ${cronJob.metadata.name}`,
        affected: [{ id: getId(cronJob) }],
      })),
  disrupt(run) {
    const cronJob = run.cluster.get('cronjobs').find((each) => getId(each) === run.target) as CronJob
    const periodMs = getPeriodMs(cronJob)
    const { id, outcome, durationMs, unfinished } = runJob(run, cronJob)
    // The time that a Job spends on retries says nothing about its work, and `deploy` reports the failure.
    if (unfinished !== undefined && hasFailedAttempt(unfinished))
      throw new CannotActError('its Job fails, so the duration of the Job is unknown')
    const hasStarted = unfinished?.pods.some(({ status }) => status?.phase === 'Running')
    if (outcome === 'stuck' && (!hasStarted || durationMs <= periodMs))
      throw new CannotActError('its Job does not finish, so the duration of the Job is unknown')
    const timing = `a run takes ${outcome === 'finished' ? '' : 'at least '}${formatRoundedSeconds(durationMs)}, but one starts every ${formatRoundedSeconds(periodMs)}`
    const { concurrencyPolicy } = cronJob.spec
    if (durationMs <= periodMs) return testHangingJobs(run, cronJob, id, periodMs)
    if (concurrencyPolicy === 'Forbid') return run.measure(run.target, `${timing}, so some are skipped`)
    run.cluster.kubectl.delete(`job/${id.split('/').at(-1)}`, getNamespace(cronJob))
    if (concurrencyPolicy === 'Replace') observeReplacement(run, cronJob, timing)
    else observeOverlappingJobs(run, cronJob, outcome === 'stuck' ? Infinity : Math.ceil(durationMs / periodMs), timing)
  },
}

/** Changes the schedule to every minute, and waits until `isDone` or until two Jobs have had time to start. */
function runEveryMinute({ cluster }: ExperimentRun, cronJob: CronJob, isDone: () => boolean): void {
  const spec = { schedule: '* * * * *', startingDeadlineSeconds: null }
  cluster.kubectl.patch(toReference(cronJob), { spec }, getNamespace(cronJob))
  cluster.clock.advance(isDone, { withinMs: TIME_TO_START_TWO_JOBS_MS, every: 1_000 })
}

/** Creates `count` more Jobs at once. Returns how many were scheduled, and an unschedulable pod if there is one. */
function startExtraJobs(run: ExperimentRun, cronJob: CronJob, count: number) {
  const { cluster } = run
  if (count <= 0) return { started: 0, waiting: undefined }
  const jobs = Array.from({ length: count }, (_, i) => buildJob(cronJob, `run-${i}`))
  // Errors are ignored, because a quota that rejects some Jobs would also limit them in a real cluster.
  cluster.kubectl.attempt('create -f -', { stdin: jobs })
  cluster.run(SCHEDULING_WAIT_MS)
  const ids = jobs.map(getId)
  const listRuns = () => listWorkloads(cluster).filter(({ id }) => ids.includes(id))
  const awaitsNode = () => listRuns().some(({ pods }) => isNodeExpected(cluster, pods))
  if (awaitsNode()) run.waitUntil(() => !awaitsNode())
  const runs = listRuns()
  return {
    started: runs.filter(({ pods }) => pods.some(({ spec }) => spec.nodeName)).length,
    waiting: runs
      .flatMap(({ pods }) => pods)
      .find((pod) => getObjectCondition(pod, 'PodScheduled')?.reason === 'Unschedulable'),
  }
}

/** @param count How many Jobs would run concurrently on the real schedule. */
function observeOverlappingJobs(
  run: ExperimentRun,
  cronJob: CronJob,
  count: number,
  timing: string,
  isWhatIf = false,
): void {
  const { cluster } = run
  const { name, namespace } = cronJob.metadata
  const countRuns = () => cluster.get('cronjobs', name, { namespace })?.status?.active?.length ?? 0
  runEveryMinute(run, cronJob, () => countRuns() >= 2)
  const scheduled = countRuns()
  if (scheduled < 2) throw new CannotActError('the CronJob started no second Job while the first was running')
  const { started, waiting } = startExtraJobs(run, cronJob, Math.min(count, MAX_CONCURRENT_JOBS) - scheduled)
  run.facts.push({
    type: 'concurrent-runs',
    cronJob,
    timing,
    isWhatIf,
    count: scheduled + started,
    waitingPod: waiting,
  })
}

/** Tests whether the Jobs of a frequent CronJob pile up if they hang. By default, unknown programs exit quickly. */
function testHangingJobs(run: ExperimentRun, cronJob: CronJob, job: string, periodMs: number): void {
  const { cluster } = run
  const { concurrencyPolicy, jobTemplate } = cronJob.spec
  const deadline = jobTemplate.spec?.activeDeadlineSeconds ?? jobTemplate.spec?.template.spec?.activeDeadlineSeconds
  const isAssumed = cluster.assumptions.some(
    ({ feature, object }) => PROGRAM_ASSUMPTIONS.includes(feature) && object === job,
  )
  if (!isAssumed || concurrencyPolicy !== 'Allow' || deadline !== undefined || periodMs > MAX_PERIOD_FOR_HANG_TEST_MS)
    return
  const template = { metadata: { annotations: { 'orrery.dev/behaviour': 'exitAfter: never' } } }
  cluster.kubectl.patch(toReference(cronJob), { spec: { jobTemplate: { spec: { template } } } }, getNamespace(cronJob))
  observeOverlappingJobs(
    run,
    cronJob,
    2,
    `nothing ends them, and one starts every ${formatRoundedSeconds(periodMs)}`,
    true,
  )
}

function observeReplacement(run: ExperimentRun, cronJob: CronJob, timing: string): void {
  const { cluster } = run
  const { name, namespace } = cronJob.metadata
  const findDeletion = () =>
    cluster.events(`cronjob/${name}`, { namespace }).find(({ reason }) => reason === 'SuccessfulDelete')
  runEveryMinute(run, cronJob, () => findDeletion() !== undefined)
  if (findDeletion() === undefined) throw new CannotActError('the CronJob started no second Job')
  run.facts.push({ type: 'concurrent-runs', cronJob, timing, isWhatIf: false, count: 1 })
}

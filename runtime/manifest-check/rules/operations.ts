/** Rules for installations, updates, drains and deletions that do not complete. */

import { omitPostFilterMessage } from '#api/scheduling/fit-error'
import type { Deployment } from '#protocol/objects'
import { getId } from '#runtime/cluster-state/queries/pod-templates'
import { getObjectCondition } from '#runtime/cluster-state/queries/views'
import { findPodProblem } from '#runtime/cluster-state/queries/workloads'
import { type FactOf, listFacts } from '../observation/facts.ts'
import { getInput, isInitialDeployment } from '../observation/observation.ts'
import { isBlockingObject } from '../queries/blocked-sync.ts'
import { listMissingConfiguration } from '../queries/dependencies.ts'
import { countRestarts, findExpiringJob, getDesiredReplicas, isServing, listAutoscalers } from '../queries/objects.ts'
import { patchPodSpec } from './patches.ts'
import { type Detection, defineRule, listHarmOf, type ObservationWithHarms } from './rule.ts'
import { STARTUP_RULE_IDS } from './startup-rules.ts'
import { findNodeAssumption, hasCrashed, listCrashEvidence, listStuckInStage } from './stuck.ts'

function adviseOnHook({ lateObjects, symptoms }: FactOf<'failed-hook'>): string | undefined {
  if (lateObjects.length > 0) return `${lateObjects.join('. ')}.`
  if (symptoms?.workload.pods.some((pod) => listMissingConfiguration(pod, symptoms.cluster).length > 0))
    return 'Add the ConfigMap or Secret to your manifests, or list it under `provided` if it is created elsewhere.'
  return undefined
}

const blocksSync = (observation: ObservationWithHarms, { object }: FactOf<'failed-hook'>): boolean =>
  isBlockingObject(getInput(observation).manifests, object)

export const hookFailed = defineRule({
  id: 'hook-failed',
  summary: 'A Helm hook fails or does not finish, so the installation or upgrade fails.',
  severity: 'error',
  detect: (observation) =>
    listHarmOf(observation, 'failed-hook')
      .filter(({ hook }) => !blocksSync(observation, hook))
      .map((harm) => ({
        harm,
        assumption: harm.hook.symptoms && findNodeAssumption(harm.hook.symptoms),
        fix: adviseOnHook(harm.hook),
      })),
  fix: 'Correct what keeps the pod of the hook from starting or exiting with code 0, such as its image, command or resource requests.',
})

export const syncBlocked = defineRule({
  id: 'sync-blocked',
  summary:
    'An object needs another of a later sync wave, as a claim with WaitForFirstConsumer needs its pod. Argo CD waits until the first is healthy, so the sync never ends.',
  severity: 'error',
  detect: (observation) =>
    listHarmOf(observation, 'failed-hook')
      .filter(({ hook }) => blocksSync(observation, hook))
      .map((harm) => ({ harm, fix: adviseOnHook(harm.hook) })),
  fix: 'Put both objects in the same sync wave.',
})

/** A Deployment that is created paused gets no ReplicaSet. */
const findPausedDeployments = (observation: ObservationWithHarms): Detection[] =>
  listHarmOf(observation, 'stuck')
    .filter(({ stuck: { workload } }) => (workload.object as Deployment).spec.paused && workload.pods.length === 0)
    .map((harm) => ({
      harm,
      message: 'gets no pods, because it is paused when it is created',
      fix: 'Remove spec.paused.',
    }))

export const podsNotUpdated = defineRule({
  id: 'manual-update',
  summary:
    'The pods of a workload are not replaced when its pod template changes, because the rollout is paused, has a partition, or uses the OnDelete strategy.',
  severity: 'warning',
  detect(observation): Detection[] {
    const { job, histories, after } = observation
    if (isInitialDeployment(observation)) return findPausedDeployments(observation)
    const history = histories.find(({ workload }) => workload.id === job.target)
    if (job.experiment !== 'rollout' || history === undefined || listHarmOf(observation, 'stuck').length > 0) return []
    const { id, pods } = history.workload
    const kept = pods.filter((pod) => isServing(after, pod) && history.pods.has(pod.metadata.uid))
    if (kept.length === 0) return []
    const message = `${kept.length} of ${pods.length} pods keep the old template after a change`
    const evidence = kept.slice(0, 3).map(({ metadata }) => `Pod ${metadata.name} was not replaced`)
    return [{ property: 'completes' as const, object: id, message, evidence }]
  },
  fix: 'Remove paused, partition or OnDelete, unless you replace the pods yourself.',
})

export const stuckStatefulSetRollback = defineRule({
  id: 'ordered-rollback',
  summary: 'An OrderedReady StatefulSet does not replace its broken pod when a release is rolled back.',
  severity: 'warning',
  supersedes: STARTUP_RULE_IDS,
  detect: (observation) =>
    listStuckInStage(observation, 'broken-release').flatMap((harm) => {
      const { workload, recoversWithRemedy: recoversWithFix } = harm.stuck
      if (recoversWithFix === undefined) return []
      const message = `the rollback of a broken release is stuck at ${workload.problem}: an OrderedReady StatefulSet waits for its broken pod`
      // A single replica is down after a broken release under any podManagementPolicy, so this is informational.
      const isDownAnyway = recoversWithFix && getDesiredReplicas(workload) === 1
      const measured = { severity: 'info', message: `${message}, until that is deleted (tried: it recovers)` } as const
      return { harm, message, recoversWithFix, ...(isDownAnyway && measured) }
    }),
  fix: 'A StatefulSet that is created with podManagementPolicy: Parallel does not wait. Otherwise, delete the broken pod after a rollback.',
})

export const scaleUpBlocked = defineRule({
  id: 'scale-limit',
  summary:
    'The check doubled the replicas of a workload, and not all new pods became ready. This is only informational, because no autoscaler would scale the workload that far, or because your real nodes may be larger than the simulated ones.',
  severity: 'info',
  supersedes: STARTUP_RULE_IDS,
  detect: (observation) =>
    listStuckInStage(observation, 'scale-up').flatMap((harm) => {
      const { workload, cluster, shortage, rejectedBy } = harm.stuck
      const replicas = observation.before.running.filter(({ id }) => id === workload.id).map(getDesiredReplicas)[0] ?? 0
      const shouldGrow = listAutoscalers(cluster, workload).some(({ spec }) => spec.maxReplicas > replicas)
      return shouldGrow && shortage !== 'capacity'
        ? []
        : { harm, message: `${harm.message} (${shortage ?? rejectedBy})` }
    }),
  fix: 'Add a HorizontalPodAutoscaler if the workload is meant to scale up.',
})

export const noRoomForDaemonPod = defineRule({
  id: 'crowded-out',
  summary: 'Pending pods fill a new node before the pod of a DaemonSet is scheduled on it.',
  severity: 'warning',
  detect: (observation) =>
    listStuckInStage(observation, 'new-node').map((harm) => ({
      harm,
      assumption: 'Your nodes are no larger than the simulated ones, and pods sometimes wait for a new one.',
    })),
  fix: 'Set priorityClassName: system-node-critical, so that its pod preempts others.',
  patches: () => [patchPodSpec({ priorityClassName: 'system-node-critical' })],
})

export const nonIdempotentStartup = defineRule({
  id: 'unrepeatable-start',
  summary:
    'The shell script of a container fails when the container restarts, because of files that its first run left in a volume.',
  severity: 'error',
  supersedes: STARTUP_RULE_IDS,
  dependsOnProgram: true,
  detect: (observation) =>
    listStuckInStage(observation, 'reboot')
      .filter(({ stuck }) => hasCrashed(stuck) && stuck.workload.pods.some((pod) => countRestarts(pod) > 1))
      .map((harm) => ({ harm, evidence: listCrashEvidence(harm.stuck) })),
  fix: 'Make the script safe to run twice, as with mkdir -p: its volumes keep their files when a container restarts.',
})

export const expiredJob = defineRule({
  id: 'expired-job',
  summary:
    'An init container waits for a Job that was deleted after its ttlSecondsAfterFinished, so pods that are created later never start.',
  severity: 'error',
  supersedes: STARTUP_RULE_IDS,
  dependsOnProgram: true,
  detect: (observation) =>
    listStuckInStage(observation, 'expired-job').flatMap((harm) => {
      const expired = findExpiringJob(observation.before.workloads, harm.stuck.workload)
      if (expired === undefined) return []
      const job = getId(expired)
      const fix = `Remove ttlSecondsAfterFinished from ${job}, or wait for its result instead of the Job.`
      return { harm, job, fix }
    }),
  fix: 'Remove ttlSecondsAfterFinished from the Job, or wait for its result instead of the Job.',
  patches: ({ job }) => [{ object: job, patch: { spec: { ttlSecondsAfterFinished: null } } }],
})

function describeConcurrentRuns({ cronJob, timing, isWhatIf, count, waitingPod }: FactOf<'concurrent-runs'>) {
  const { concurrencyPolicy } = cronJob.spec
  if (concurrencyPolicy === 'Replace')
    return {
      message: `${timing}, so the next run deletes it before it finishes`,
      evidence: ['Its concurrencyPolicy is Replace'],
      fix: 'Set concurrencyPolicy: Forbid, or run the CronJob less often.',
    }
  const effect = waitingPod ? `${count} of them use up the cluster` : `${count} ran at once`
  return {
    message: `${isWhatIf ? 'fails if its runs hang: ' : ''}${timing}, so runs overlap: ${effect}`,
    evidence: [
      'Its concurrencyPolicy is Allow, which is the default',
      ...(waitingPod
        ? [omitPostFilterMessage(`Pod ${waitingPod.metadata.name} is ${findPodProblem(waitingPod)}`)]
        : []),
    ],
    assumption: isWhatIf
      ? 'A run of the Job can hang. If it cannot, set its duration as exitAfter in the images option.'
      : undefined,
  }
}

export const overlappingRuns = defineRule({
  id: 'overlapping-runs',
  summary: 'A CronJob starts a run before the previous one has ended, so that they pile up or replace each other.',
  severity: 'warning',
  detect: (observation) =>
    listFacts(observation, 'concurrent-runs').map((fact) => ({
      property: 'completes' as const,
      object: getId(fact.cronJob),
      ...describeConcurrentRuns(fact),
    })),
  fix: 'Set concurrencyPolicy: Forbid, and limit a run with activeDeadlineSeconds.',
  patches: () => [
    {
      patch: { spec: { concurrencyPolicy: 'Forbid' } },
      description: 'Set concurrencyPolicy: Forbid, so that a run starts only after the previous one has ended.',
    },
  ],
})

export const unavailableApi = defineRule({
  id: 'unavailable-api',
  summary: 'An APIService without a backend keeps every namespace from being deleted.',
  severity: 'error',
  supersedes: ['finalizer'],
  detect: (observation) =>
    listHarmOf(observation, 'undeleted-object').flatMap((harm) => {
      const { object, cluster } = harm.deletion
      const unavailable = cluster
        .get('apiservices')
        .find((each) => getObjectCondition(each, 'Available')?.status === 'False')
      const failsDiscovery = getObjectCondition(object, 'NamespaceDeletionDiscoveryFailure')?.status === 'True'
      return unavailable && failsDiscovery ? { harm, object: getId(unavailable) } : []
    }),
  fix: 'Remove the APIService, or deploy the Service that backs it.',
})

export const deletionRejected = defineRule({
  id: 'deletion-rejected',
  summary: 'An object cannot be deleted, because the API server must call a webhook that is no longer running.',
  severity: 'error',
  detect: (observation) =>
    listHarmOf(observation, 'undeleted-object').flatMap((harm) => (harm.deletion.error === undefined ? [] : { harm })),
  fix: 'Set failurePolicy: Ignore, or delete this object while the webhook server is still running.',
})

export const blockingFinalizer = defineRule({
  id: 'finalizer',
  summary: 'A finalizer keeps an object from being deleted, or a pod from leaving a drained node.',
  severity: 'error',
  detect: (observation): Detection[] => [
    ...listHarmOf(observation, 'undeleted-object')
      .filter(
        ({ deletion: { object, error } }) =>
          error === undefined && (object.metadata.finalizers ?? object.kind === 'Namespace'),
      )
      .map((harm) => ({ harm, assumption: 'No controller removes the finalizer.' })),
    ...listHarmOf(observation, 'blocked-eviction')
      .filter(({ eviction: { pod, budgets } }) => budgets.length === 0 && pod.metadata.finalizers !== undefined)
      .map((harm) => ({ harm })),
  ],
  fix: 'Remove the finalizer, or delete the object while its controller still runs.',
})

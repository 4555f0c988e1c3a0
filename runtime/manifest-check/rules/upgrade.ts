/** Rules for problems in the upgrade between two versions that each work alone. */

import { findOperatedKind } from '#api/assumptions/operated-kinds'
import { CRD_RESOURCE } from '#api/crd/crd'
import { isHook } from '#manifests/hooks'
import { getManifestId } from '#manifests/source-position'
import { type ApiObject, type Deployment, isTerminating } from '#protocol/objects'
import { listWorkloads } from '#runtime/cluster/waits/readiness'
import { getId } from '#runtime/cluster-state/queries/pod-templates'
import { listUndeclaredPorts } from '#runtime/cluster-state/queries/undeclared-ports'
import type { Workload } from '#runtime/cluster-state/queries/workloads'
import { usesServerSideApply } from '../apply-method.ts'
import { describeFailure, type FactOf, listFacts } from '../observation/facts.ts'
import type { Harm } from '../observation/harm.ts'
import { formatChanges, isDown } from '../observation/monitor.ts'
import { getInput, type Observation } from '../observation/observation.ts'
import { findReferencedObject, findStored, getDesiredReplicas } from '../queries/objects.ts'
import { type Detection, defineRule, findBadReferences, type ObservationWithHarms } from './rule.ts'
import { listStuckInStage } from './stuck.ts'

const PRUNING_ASSUMPTION =
  'Your deployment tool deletes objects that you remove from your manifests. Helm does that, and so do Flux and Argo CD if pruning is on.'

const findPruningAssumption = (prunings: readonly { readonly isCertain: boolean }[]): string | undefined =>
  prunings.every(({ isCertain }) => isCertain) ? undefined : PRUNING_ASSUMPTION

/** Lists the downtime of a workload, or the requests to a Service that failed. */
const listHarmTo = ({ harms }: ObservationWithHarms, id: string): Harm[] =>
  harms.filter((harm) =>
    'request' in harm ? harm.request.service === id : harm.kind === 'downtime' && harm.object === id,
  )

const findFailuresOfOldPods = (observation: ObservationWithHarms, fact: FactOf<'mixed-versions'>): Detection[] =>
  fact.requests.map((failed) => ({
    property: 'no-failed-requests',
    object: failed.request.service,
    workload: failed.request.backends[0],
    explains: listHarmTo(observation, failed.request.service).filter(({ kind }) => kind === 'failed-requests'),
    message: `requests to port ${failed.request.port} fail from the moment of the upgrade until the new pods are ready`,
    evidence: [describeFailure(failed)],
    assumption: findPruningAssumption([fact]),
  }))

/**
 * Finds new target ports that the old pods do not declare. Test requests cannot reveal these, because the simulator
 * lets a container with an unknown image accept connections on every port.
 */
function findPortsThatOldPodsLack(observation: Observation, fact: FactOf<'mixed-versions'>): Detection[] {
  const { before } = observation
  const list = ({ cluster, running }: Pick<typeof before, 'cluster' | 'running'>) =>
    running.flatMap((workload) => listUndeclaredPorts(cluster, workload))
  const known = [
    ...[before, getInput(observation)].flatMap(list).map(({ object }) => object),
    ...fact.requests.map(({ request }) => request.service),
  ]
  return list({ cluster: fact.cluster, running: before.running })
    .filter(({ object }) => !known.includes(object))
    .map((port) => ({
      ...port,
      property: 'no-failed-requests',
      message: `requests fail until the new pods are ready: ${port.message} in the old pods`,
      assumption: 'The old container listens only on the ports that it declares.',
      fix: 'Use a named targetPort, which each pod resolves to its own number. Name the port in an earlier change.',
    }))
}

export const mixedVersions = defineRule({
  id: 'mixed-versions',
  summary:
    'Requests fail during an upgrade, because the new Services, NetworkPolicies or addresses take effect at once, while the old pods, which do not match them, are still running.',
  severity: 'error',
  supersedes: ['dropped-requests', 'missing-readiness-probe'],
  detect: (observation) => [
    ...findBadReferences(observation, 'mixed-versions'),
    ...listFacts(observation, 'mixed-versions').flatMap((fact) => [
      ...findFailuresOfOldPods(observation, fact),
      ...findPortsThatOldPodsLack(observation, fact),
    ]),
  ],
  fix: 'Split the change in two: first release pods that fit both versions, with the old and new labels and ports, and then change the Service or policy, or remove the old workload.',
})

/** Finds the downtime and failed requests that result from Helm deleting and recreating a hook. */
function findRecreatedHooks(observation: ObservationWithHarms): Detection[] {
  const { before, after } = observation
  return getInput(observation)
    .manifests.filter(isHook)
    .flatMap(({ object }) => {
      const explains = listHarmTo(observation, getId(object))
      const [first] = explains
      if (first === undefined) return []
      if (findStored(before.cluster, object)?.metadata.uid === findStored(after, object)?.metadata.uid) return []
      const failsRequests = (harm: Harm) =>
        'request' in harm && [harm.request.service, ...harm.request.backends].includes(getId(object))
      return {
        property: 'available',
        severity: observation.harms.some(failsRequests) ? 'error' : 'warning',
        object: getId(object),
        explains,
        message: `it is a Helm hook, so Helm deletes it and creates it again: ${first.message}`,
        evidence: first.evidence,
        fix: 'Remove the helm.sh/hook annotation, so that Helm updates it in place. An init container can wait for a migration.',
      }
    })
}

export const recreatedObject = defineRule({
  id: 'recreated',
  summary: 'An object is deleted and created again, because it is a Helm hook or its update is forced.',
  severity: 'error',
  supersedes: [
    'single-replica',
    'no-dependents',
    'update-strategy',
    'mixed-versions',
    'dropped-requests',
    'missing-readiness-probe',
  ],
  detect: (observation) => [
    ...findRecreatedHooks(observation),
    ...listFacts(observation, 'replacement').map(
      ({ object, message, isRollback }): Detection => ({
        property: 'available',
        severity: object.kind === 'Job' || isRollback ? 'info' : 'warning',
        object: getId(object),
        explains: isRollback ? [] : listHarmTo(observation, getId(object)),
        message: 'it cannot be updated, so it is deleted and created again',
        evidence: [message],
      }),
    ),
  ],
  fix: 'To avoid the gap, add the new object under another name, and remove the old one in a later change.',
})

/** Attributes the deletion of a claim to the retention policy of its StatefulSet, if that policy applies. */
function findRetentionPolicyCause({ before, after }: Observation, { metadata: { name, namespace } }: ApiObject) {
  const prefix = /^(.+)-\d+$/.exec(name)?.[1]
  const owner = before.cluster
    .get('statefulsets.apps', { namespace })
    .find(({ metadata, spec }) =>
      spec.volumeClaimTemplates?.some((template) => `${template.metadata?.name}-${metadata.name}` === prefix),
    )
  if (owner === undefined) return undefined
  const current = after.get('statefulsets.apps', owner.metadata.name, { namespace })
  const isKept = current !== undefined && current.metadata.uid === owner.metadata.uid
  const field = isKept ? 'whenScaled' : 'whenDeleted'
  if ((isKept ? current : owner).spec.persistentVolumeClaimRetentionPolicy?.[field] !== 'Delete') return undefined
  return {
    workload: getId(owner),
    message: `the upgrade deletes the claim, and its data with it: ${getId(owner)} has ${field}: Delete`,
    fix: `To keep the data, set persistentVolumeClaimRetentionPolicy.${field}: Retain before you ${isKept ? 'scale down' : 'remove'} the StatefulSet.`,
    // Scaling down does not depend on pruning.
    ...(isKept && { assumption: undefined }),
  }
}

function findDeletedClaims(observation: Observation) {
  const { before, after } = observation
  return before.cluster.get('persistentvolumeclaims').flatMap((claim) => {
    const { name, namespace, uid } = claim.metadata
    const current = after.get('persistentvolumeclaims', name, { namespace })
    const volume = findReferencedObject(before.cluster, 'persistentvolumes', claim.spec?.volumeName)
    const isKept = current !== undefined && current.metadata.uid === uid && !isTerminating(current)
    // The claim of an ephemeral volume ends with its pod.
    const isEphemeral = claim.metadata.ownerReferences?.some(({ kind }) => kind === 'Pod')
    if (volume?.spec?.persistentVolumeReclaimPolicy !== 'Delete' || isKept || isEphemeral) return []
    return {
      object: getId(claim),
      message: 'the upgrade deletes the claim, and its data with it',
      evidence: [`PersistentVolume ${volume.metadata.name} has the reclaim policy Delete`],
      ...findRetentionPolicyCause(observation, claim),
    }
  })
}

/** Only its operator knows what becomes of the volumes of a database, so this finding always has an assumption. */
const findDeletedDatabases = (prunings: readonly FactOf<'pruning'>[]) =>
  prunings
    .filter(({ manifest: { object } }) => findOperatedKind(object)?.role === 'workload' && object.kind !== 'Rollout')
    .map(({ manifest }) => ({
      object: getManifestId(manifest),
      message: 'the upgrade deletes it, and its operator may delete its volumes',
      evidence: ['The change removes it from your manifests'],
      assumption: 'Its operator, which the simulator does not run, deletes the volumes too.',
      fix: 'Keep it under its old name, or back up its data first.',
    }))

export const deletedData = defineRule({
  id: 'deleted-data',
  summary:
    "The upgrade deletes a claim with its volume, an operator's database, or a CustomResourceDefinition with its objects.",
  severity: 'warning',
  detect(observation) {
    if (observation.before.upgradesTo === undefined) return []
    const prunings = listFacts(observation, 'pruning')
    const definitions = prunings
      .filter(({ manifest }) => manifest.resource === CRD_RESOURCE)
      .map(({ manifest }) => ({
        object: getManifestId(manifest),
        message: 'the upgrade deletes the definition, and with it every object of its kind in the cluster',
        evidence: ['The change removes the CRD from your manifests'],
        fix: 'Keep the definition, or exempt it from pruning in an earlier change.',
      }))
    // A chart may be pruned together with plain manifests, whose fate is unknown.
    const isCertain = ({ object, workload }: { object: string; workload?: string }): boolean =>
      prunings.some((each) => each.isCertain && [object, workload].includes(getManifestId(each.manifest)))
    return [...findDeletedClaims(observation), ...definitions, ...findDeletedDatabases(prunings)].map((each) => ({
      property: 'completes' as const,
      assumption: isCertain(each) ? undefined : findPruningAssumption(prunings),
      ...each,
    }))
  },
  fix: 'Keep the claim and its namespace under their old names, and keep mounting it.',
})

/** Server-side apply ignores the last applied configuration, and resets a field that no manager owns any more. */
const REPLICAS_HANDOVER_ADVICE =
  'Remove spec.replicas only after the autoscaler has changed it, or first apply that field alone with kubectl apply --server-side --field-manager=handover.'

export const replicasReset = defineRule({
  id: 'replicas-reset',
  summary: 'A change that removes spec.replicas scales the workload to one replica.',
  severity: 'warning',
  detect({ before, facts }) {
    const [applied] = listFacts({ facts }, 'apply')
    return before.running.flatMap((workload) => {
      const wanted = before.upgradesTo?.objects.find((object) => getId(object) === workload.id) as
        | Deployment
        | undefined
      const [current] = applied ? listWorkloads(applied.cluster, workload.id) : []
      const hasFallen = current !== undefined && getDesiredReplicas(workload) > 1 && getDesiredReplicas(current) === 1
      if (!hasFallen || wanted === undefined || wanted.spec.replicas !== undefined) return []
      return {
        property: 'available' as const,
        object: workload.id,
        message: `the upgrade scales it from ${getDesiredReplicas(workload)} replicas to 1`,
        evidence: ['The change removes spec.replicas, so the API server resets it to the default'],
        fix: usesServerSideApply(before.manifests, workload.id) ? REPLICAS_HANDOVER_ADVICE : undefined,
      }
    })
  },
  fix: 'First remove spec.replicas from the last applied configuration (kubectl apply edit-last-applied), and then from the manifest.',
})

export const scaledToZero = defineRule({
  id: 'scaled-to-zero',
  summary:
    'One of your own experiments leaves a workload scaled to zero. Kubernetes reports such a workload as ready, but it serves no requests.',
  severity: 'error',
  supersedes: ['single-replica', 'no-dependents', 'update-strategy'],
  detect(observation) {
    const { histories, stopped, tolerated, after, description } = observation
    const wantsNoPods = (id: string) =>
      listWorkloads(after, id).some((each) => each.object.kind !== 'DaemonSet' && getDesiredReplicas(each) === 0)
    return (tolerated.includes('outage') ? [] : histories)
      .filter((history) => isDown(history) && !stopped.has(history.workload.id) && wantsNoPods(history.workload.id))
      .map(({ workload: { id }, log }) => ({
        property: 'recovers' as const,
        object: id,
        explains: observation.harms.filter(({ object, workload = object }) => workload === id),
        message: `is still scaled to 0 replicas after ${description}`,
        evidence: formatChanges(log),
      }))
  },
  fix: 'Scale the workload up again before disrupt() returns, or wait in disrupt() until something else has scaled it up.',
})

export const deletedWorkload = defineRule({
  id: 'deleted-workload',
  summary:
    'A workload that your manifests still declare is deleted and does not come back, for example because the change removes its Namespace.',
  severity: 'error',
  supersedes: ['single-replica', 'no-dependents', 'update-strategy'],
  detect(observation) {
    const { histories, stopped, tolerated, after, description } = observation
    const isGone = ({ object }: Workload) => object.kind !== 'Pod' && findStored(after, object) === undefined
    return (tolerated.includes('outage') ? [] : histories)
      .filter(({ workload }) => !stopped.has(workload.id) && isGone(workload))
      .map(({ workload: { id, object }, log }) => {
        const { namespace } = object.metadata
        const prunings = listFacts(observation, 'pruning').filter(
          ({ manifest }) => getManifestId(manifest) === `Namespace/${namespace}`,
        )
        const isPruned = prunings.length > 0
        return {
          property: 'recovers' as const,
          object: id,
          explains: observation.harms.filter(({ object, workload = object }) => workload === id),
          message: `no longer exists after ${description}${isPruned ? `, which deletes its Namespace ${namespace}` : ''}`,
          evidence: formatChanges(log),
          assumption: findPruningAssumption(prunings),
          fix: isPruned
            ? 'Keep the Namespace in your manifests, or exempt it from pruning in an earlier change.'
            : undefined,
        }
      })
  },
  fix: 'Keep the workload and its owners, or create it again after the deletion.',
})

export const oldPodsCannotStart = defineRule({
  id: 'old-pods-stranded',
  summary:
    'The change removes something that the old pods need, such as a ConfigMap or one of its keys. An old pod that is lost during the rollout cannot be replaced, and kubectl rollout undo fails.',
  severity: 'warning',
  detect(observation) {
    const prunings = listFacts(observation, 'pruning')
    const removed = prunings.slice(0, 3).map(({ manifest }) => `The change removes ${getManifestId(manifest)}`)
    return listStuckInStage(observation, 'old-pods').map((harm) => ({
      harm,
      message: 'its old pods can no longer start: none is replaced during the rollout, and kubectl rollout undo fails',
      evidence: [...harm.evidence, ...removed],
      assumption: findPruningAssumption(prunings),
    }))
  },
  fix: 'Keep what the old pods need until they are gone, and remove it in a later change.',
})

const ROLLBACK_FAILURES: Partial<Record<Harm['kind'], string>> = {
  rejection: 'the API rejects the old version',
  'failed-hook': 'a hook fails',
  stuck: 'it does not recover',
}

export const failedRollback = defineRule({
  id: 'failed-rollback',
  summary:
    'The upgrade cannot be rolled back: applying the previous manifests again fails, or their workloads do not become ready.',
  severity: 'warning',
  supersedes: ['rejected', 'hook-failed'],
  detect: ({ harms }) =>
    harms
      .filter(({ isRollback }) => isRollback)
      .map((harm) => ({ harm, message: `the upgrade cannot be rolled back: ${ROLLBACK_FAILURES[harm.kind]}` })),
  fix: 'Release this part as a change of its own, and plan to fix forward instead of rolling back.',
})

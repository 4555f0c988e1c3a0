/**
 * Tells the user which changed objects the manifest check has really tested, when it compares the manifests with their
 * base, which is the version before the change. `planChanges` names the experiment that would test each object. For
 * example, a PodDisruptionBudget is tested by a drain of its pods. After the runs, `getChangeCoverage` says whether
 * that has happened, or why not.
 */

import { deepEqual } from '#base/collections/equality'
import { isRecord } from '#base/collections/records'
import { getNotRenderedReason, getUnreadContent, isGenerator } from '#manifests/applications'
import { listHookEvents } from '#manifests/hooks'
import type { ApiObject, CronJob, Deployment, HorizontalPodAutoscaler, Pod } from '#protocol/objects'
import { dropNulls, getId, getTemplatePod, listContainers } from '#runtime/cluster-state/queries/pod-templates'
import { hasPodTemplate, listDeclaredWorkloads } from '#runtime/cluster-state/queries/settings'
import { isUsedBy } from '#runtime/cluster-state/queries/usage'
import type { DeployedApplication } from '../deployed-application.ts'
import { listCustomObjects } from '../queries/operators.ts'
import type { ChangeTest, ExperimentResult, ObjectChange, PlannedChange, Violation } from '../types.ts'
import { getWorkloadId } from './compare-with-base.ts'
import { listLostPermissions } from './lost-permissions.ts'
import { listDifferences } from './setting-changes.ts'

/** Whether a value has a reference such as `sourceRef` or `valuesFrom` to the object. */
const refersTo = (value: unknown, object: ApiObject): boolean =>
  (isRecord(value) && value['kind'] === object.kind && value['name'] === object.metadata.name) ||
  (typeof value === 'object' && value !== null && Object.values(value).some((each) => refersTo(each, object)))

/** Leaves out what cannot change the pods: labels, annotations, and how often Flux reconciles. */
function omitCosmeticFields(object: ApiObject): object {
  const { metadata: _, apiVersion, spec, ...fields } = object as ApiObject & { readonly spec?: object }
  const timing = apiVersion.includes('.fluxcd.io/') && { interval: '', retryInterval: '', timeout: '' }
  const isRendered = getNotRenderedReason(object) === undefined
  return { ...fields, spec: { ...spec, ...timing }, isRendered, unread: getUnreadContent(object) }
}

/** Lists the containers that one version of a workload has, and the other lacks. */
function listContainersOnlyIn(version: ApiObject | undefined, other: ApiObject | undefined): string[] {
  if (version === undefined || other === undefined || !hasPodTemplate(version)) return []
  const listNames = (object: ApiObject) =>
    listContainers(getTemplatePod(dropNulls(object)).spec).map(({ name }) => name)
  return listNames(version).filter((name) => !listNames(other).includes(name))
}

const planNoTest = (reason: string, isRequired = false): ChangeTest => ({ reason, isRequired })

/** Matches HorizontalPodAutoscalers and KEDA ScaledObjects, which both have a `scaleTargetRef`. */
const isAutoscalerOf = (
  { metadata, spec }: ApiObject & Partial<Pick<HorizontalPodAutoscaler, 'spec'>>,
  workload: ApiObject,
) => metadata.namespace === workload.metadata.namespace && spec?.scaleTargetRef?.name === workload.metadata.name

function planWorkloadTest(object: ApiObject, before: ApiObject | undefined, input: readonly ApiObject[]): ChangeTest {
  const events = listHookEvents({ resource: '', object })
  const isHookOf = (operation: string) => events.some((event) => event.endsWith(`-${operation}`))
  if (isHookOf('upgrade') || isHookOf('install'))
    return { experiment: isHookOf('install') ? 'deploy' : 'upgrade', reason: 'it ran as a hook', isRequired: true }
  if (events.length > 0) return planNoTest(`it is a ${events.join(', ')} hook`)
  const isStopped = ({ spec }: Deployment | CronJob) =>
    ('replicas' in spec && spec.replicas === 0) || ('suspend' in spec && spec.suspend === true)
  if (before && isStopped(object as Deployment) && !isStopped(before as Deployment))
    return { experiment: 'upgrade', reason: 'the upgrade stopped it', isRequired: true }
  const isRequired = !isStopped(object as Deployment) || input.some((each) => isAutoscalerOf(each, object))
  return { experiment: 'deploy', workloads: [getId(object)], reason: 'its pods started', isRequired }
}

function planTestThroughPods(
  deployed: DeployedApplication,
  object: ApiObject,
  pods: ReadonlyMap<string, Pod>,
): ChangeTest {
  const { kind } = object
  const { requests } = deployed.connectivity
  if (kind === 'Service')
    return requests.some(({ service }) => service === getId(object))
      ? { experiment: 'deploy', reason: 'it got requests' }
      : planNoTest('it got no requests')
  if (kind === 'Ingress' || kind === 'HTTPRoute') {
    const skipped = deployed.routes.untested.find((each) => each.object === getId(object))
    return skipped ? planNoTest(skipped.reason) : { experiment: 'deploy', reason: 'its rules got requests' }
  }
  const workloads = [...pods]
    .filter(([, pod]) => isUsedBy(object, pod))
    .map(([id]) => id)
    .filter((id) => kind !== 'NetworkPolicy' || requests.some(({ backends }) => backends.includes(id)))
  if (workloads.length === 0) return planNoTest('no experiment shows its effect')
  if (kind === 'PodDisruptionBudget') return { experiment: 'drain', workloads, reason: 'its pods were drained' }
  const limit =
    kind === 'ConfigMap' || kind === 'Secret' ? ', but the effect of its content on your application is unknown' : ''
  return { experiment: 'deploy', workloads, reason: `pods started with it${limit}` }
}

/** Plans a test for each changed object, and for each workload whose variables, arguments or files change. */
export function planChanges(deployed: DeployedApplication): PlannedChange[] {
  const { change, manifests, cluster } = deployed
  if (change === undefined) return []
  const index = (list: DeployedApplication['manifests']) => new Map(list.map(({ object }) => [getId(object), object]))
  const old = index(change.base?.manifests ?? [])
  const current = index([...manifests, ...change.manifests])
  const pods = new Map(listDeclaredWorkloads(deployed).map((each) => [getId(each), getTemplatePod(each)]))
  const custom = new Set([cluster, change.base?.cluster ?? cluster].flatMap(listCustomObjects).map(getId))
  const unrendered = [...current.values()].filter((each) => getNotRenderedReason(each) && !isGenerator(each))
  const planTest = (id: string): ChangeTest => {
    const [before, object] = [old.get(id), current.get(id)]
    const user = unrendered.find((application) => refersTo(application, (object ?? before) as ApiObject))
    if (user !== undefined) return planNoTest(`${getId(user)} uses it, and was not rendered`, true)
    if (object === undefined)
      return getNotRenderedReason(before as ApiObject) === undefined && !custom.has(id)
        ? {
            experiment: 'upgrade',
            reason: 'the upgrade ran without it',
            isRequired: hasPodTemplate(before as ApiObject),
          }
        : planNoTest('the objects that it installed before the change are unknown')
    const reason = getNotRenderedReason(object)
    if (reason !== undefined) return planNoTest(reason, !isGenerator(object))
    if (hasPodTemplate(object)) return planWorkloadTest(object, before, deployed.objects)
    if (manifests.some(({ source }) => source?.application === id))
      return { experiment: 'deploy', reason: 'it was rendered, and its objects were applied' }
    if (custom.has(id)) return planNoTest('it may create pods, but the simulator does not run operators')
    if (before && getUnreadContent(object) && getUnreadContent(object) !== getUnreadContent(before))
      return planNoTest('an encrypted value has changed, and the check has no key')
    return planTestThroughPods(deployed, object, pods)
  }
  const all = listDifferences(deployed)
  return [...new Set([...change.objects.map(getId), ...all.map(({ workload }) => workload)])].map((id) => {
    const [before, after] = [old.get(id), current.get(id)]
    const differences = [
      ...listContainersOnlyIn(after, before).map((name) => `container ${name} is added`),
      ...listContainersOnlyIn(before, after).map((name) => `container ${name} is removed`),
      ...(before && after ? listLostPermissions(before, after) : []),
      ...all.filter(({ workload }) => workload === id).map(({ text }) => text),
    ]
    const isCosmetic =
      before && after && differences.length === 0 && deepEqual(omitCosmeticFields(before), omitCosmeticFields(after))
    const test = { ...planTest(id), ...(isCosmetic && { isRequired: false }) }
    return { object: id, action: after ? (before ? 'changed' : 'added') : 'removed', differences, test }
  })
}

type Run = Pick<ExperimentResult, 'job' | 'violations' | 'workloads' | 'untested' | 'result'>

/** Says why a test has not happened, or returns undefined if it has. */
function findSkipReason({ object, test }: PlannedChange, results: readonly Run[]): string | undefined {
  const { experiment, workloads, reason } = test
  if (experiment === undefined) return reason
  const runs = results.filter(({ job, result }) => job.experiment === experiment && !job.variant && !result.failures[0])
  if (runs.length === 0) return `the ${experiment} experiment did not run`
  const violations = runs.flatMap((run) => run.violations).filter(({ lookAheadMs }) => lookAheadMs === undefined)
  const stop = violations
    .filter(({ cause }) => cause !== 'failed-rollback')
    .find(({ harm }) => harm === 'failed-hook' || harm === 'rejection')
  if (workloads === undefined) return stop && `${experiment} stopped at ${stop.object}`
  const skipReasons = workloads.map((id) => {
    const failure = violations.find(
      (each) => getWorkloadId(each) === id && each.property === 'ready' && each.cause !== 'restarts',
    )
    if (failure !== undefined) return `it did not start (${failure.cause})`
    if (runs.some((run) => run.workloads.includes(id))) return undefined
    return runs.flatMap((run) => run.untested).find((each) => each.object === id)?.reason ?? 'it did not run'
  })
  if (skipReasons.includes(undefined)) return undefined
  return workloads[0] === object ? skipReasons[0] : `${experiment} did not test ${workloads[0]}, which uses it`
}

/** Returns whether a changed object was tested, and why. `added` holds the violations that the base lacks. */
export function getChangeCoverage(
  change: PlannedChange,
  results: readonly Run[],
  added: readonly Violation[],
): ObjectChange {
  const { test, ...fields } = change
  const skipReason = findSkipReason(change, results)
  const needsTest = test.isRequired ?? false
  if (skipReason && !needsTest && added.some(({ object }) => object === change.object))
    return { ...fields, tested: true, reason: 'it has a new finding', needsTest }
  return { ...fields, tested: !skipReason, reason: skipReason ?? test.reason, needsTest }
}

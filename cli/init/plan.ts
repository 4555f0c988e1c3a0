/**
 * Decides what `orrery init --manifests` writes for an application:
 *
 * 1. `planConfig` derives the config file: the nodes, and the objects that the manifests expect from their platform.
 * 2. `planTests` chooses a workload, starts the application once to find a request that reaches it, and formats tests.
 */

import { getErrorMessage } from '#actor-model/base/error-message'
import { findOperatedKind } from '#api/assumptions/operated-kinds'
import { toLoadedObject } from '#manifests/loaded-objects'
import type { ApiObject } from '#protocol/objects'
import { parseConfig } from '#runtime/cluster/config/config'
import { createCluster } from '#runtime/cluster/create'
import { resolveProvidedObjects } from '#runtime/cluster/install/provided'
import { listUnmetReferences } from '#runtime/cluster/install/require-references'
import type { ClusterOptions } from '#runtime/cluster-state/options/options'
import { InvalidInputError } from '../common/errors.ts'
import { type ConfigFile, withConfig } from '../input/config.ts'
import { type Candidate, chooseWorkload, explainLackOfRequests, listCandidates } from './choose-workload.ts'
import { type ClusterSettings, deriveClusterSettings } from './cluster-settings.ts'
import type { ConfigContent } from './config-file.ts'
import { computeTimeoutMinutes, deriveExpectations } from './expectations.ts'
import { describeObstacles } from './obstacles.ts'
import { listProvidedEntries } from './provided-entries.ts'
import type { Application } from './read-application.ts'
import { formatStartTestFile, formatTestFiles, type TestTarget } from './test-files.ts'
import { chooseTraffic, createSender, startApplication } from './trial.ts'
import { describeObject, listInstalledObjects, listRunningWorkloads, toFullName } from './workloads.ts'

export interface TestPlan {
  /** The content of each file, by name. There is none if there is nothing to test. */
  readonly files: Readonly<Record<string, string>>
  /** Sentences for the user on what is tested, and what is not. */
  readonly notes: readonly string[]
}

export function planConfig(application: Application, existing: ConfigFile | undefined): ConfigContent {
  const { settings, manifests, profile } = application
  const cluster = deriveClusterSettings(listInstalledObjects(manifests))
  requireValid(toClusterOptions(cluster))
  // A new cluster has some objects by itself, such as its cloud's StorageClasses.
  const empty = createCluster(withConfig(existing ? {} : toClusterOptions(cluster), existing))
  const declared = resolveProvidedObjects(existing?.application.provided ?? {}, manifests, profile, settings.namespace)
  const provided = listProvidedEntries(manifests, listUnmetReferences(empty, manifests), declared)
  requireValid({ provided: toProvidedOption(provided) })
  return { application: settings, isReleaseGuessed: application.guessedRelease !== undefined, cluster, provided }
}

/** The API server has not seen the manifests yet, so a name or a label from them may be invalid. */
function requireValid(options: ClusterOptions): void {
  try {
    parseConfig(options)
  } catch (error) {
    throw new InvalidInputError(
      `the manifests have a name or a node label that no cluster could have.\n  ${getErrorMessage(error)}`,
    )
  }
}

const toProvidedOption = (entries: ConfigContent['provided']) =>
  Object.fromEntries(entries.map(({ name, keys }) => [name, keys]))

function toClusterOptions({ nodePools, ...others }: ClusterSettings): ClusterOptions {
  const options = Object.fromEntries(Object.entries(others).map(([key, { value }]) => [key, value]))
  return { ...options, ...(nodePools && { nodePools: nodePools.map(({ value }) => value) }) }
}

/**
 * @param workload The value of `--workload`.
 * @throws {InvalidInputError} When it is not clear which workload to test.
 */
export function planTests(
  application: Application,
  config: ConfigContent,
  existing: ConfigFile | undefined,
  workload: string | undefined,
): TestPlan {
  const objects = listInstalledObjects(application.manifests)
  const operated = objects
    .filter((object) => findOperatedKind(object)?.role === 'workload')
    .map((object) => `${describeObject(object)} is not tested, because the simulator does not run its operator.`)
  const candidate = chooseWorkload(listCandidates(objects), workload, application.profile)
  if (candidate === undefined) {
    const { files, notes } = planStartTest(application)
    return { files, notes: [...notes, ...operated, ...describeObstacles(objects)] }
  }

  const { object, pod, scaleDownMinutes } = candidate.workload
  const expectations = deriveExpectations(candidate.workload, objects)
  const start = startApplication(toTrialOptions(application, config, existing), expectations.timeoutMinutes)
  const traffic = chooseTraffic(candidate.requests, 'cluster' in start ? createSender(start.cluster) : () => ({}))
  const container = pod.spec.containers[0]?.name ?? ''
  const target = {
    kind: object.kind,
    name: toFullName(object),
    container,
    scaleDownMinutes,
    ...expectations,
    ...traffic,
  }
  const notes = [...describeTarget(target, candidate, objects), ...operated, ...describeObstacles(objects)]
  if ('problem' in start) notes.push(`${start.problem} The first test says why.`)
  return { files: formatTestFiles(target, application), notes }
}

/** The trial believes the doubtful entries too, so that the tests are still right once the user has settled those. */
function toTrialOptions(
  { manifests, settings: { namespace } }: Application,
  { cluster, provided }: ConfigContent,
  existing: ConfigFile | undefined,
): ClusterOptions {
  return {
    ...toClusterOptions(cluster),
    ...withConfig({}, existing),
    ...(namespace && { namespace }),
    provided: { ...existing?.application.provided, ...toProvidedOption(provided) },
    manifests: manifests.map((manifest) => toLoadedObject(manifest, namespace)),
  }
}

function planStartTest(application: Application): TestPlan {
  const workloads = listRunningWorkloads(application.manifests)
  if (workloads.length === 0)
    return {
      files: {},
      notes: ['No test was written, because the manifests start no pod that the simulator could test.'],
    }
  return {
    files: formatStartTestFile({ timeoutMinutes: computeTimeoutMinutes(workloads) }, application),
    notes: ['Only the start is tested, because the manifests have no Deployment or StatefulSet with replicas.'],
  }
}

function describeTarget(target: TestTarget, candidate: Candidate, objects: readonly ApiObject[]): string[] {
  const { name, request, refusingPolicies, unenforcedPolicies, noRolloutReason, downtimeReason } = target
  const route = candidate.requests.find(({ isRouted }) => isRouted)
  const hasPolicy = (refusingPolicies ?? unenforcedPolicies) !== undefined
  const cause = hasPolicy ? '' : `, because ${explainLackOfRequests(candidate, objects)}`
  const traffic = request === undefined ? `and send no requests${cause}.` : `and send requests to ${request.url}`
  const notes = [`The tests disrupt ${name}, ${traffic}`]
  if (refusingPolicies !== undefined)
    notes.push(
      `A NetworkPolicy refuses the tests' client: ${refusingPolicies.join(', ')}. Check that this is intended.`,
    )
  else if (unenforcedPolicies !== undefined)
    notes.push(`The simulator does not enforce ${unenforcedPolicies.join(', ')}, so a request would prove nothing.`)
  else if (route !== undefined && !request?.isRouted)
    notes.push(
      `The route ${route.url} is not tested: the simulator does not run its controller, or got a redirect or a status such as 404.`,
    )
  if (noRolloutReason !== undefined) notes.push(`No rollout is tested, because ${noRolloutReason}.`)
  else if (downtimeReason !== undefined)
    notes.push(`The tests accept an outage in a rollout, because ${downtimeReason}.`)
  return notes
}

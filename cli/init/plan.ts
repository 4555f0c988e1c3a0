/**
 * Decides what `orrery init --manifests` writes for an application:
 *
 * 1. `planConfig` derives the config file: the nodes, the objects that the manifests expect from their platform, and
 *    what the simulator has to guess. With `--from`, what the real cluster shows replaces the guesses.
 * 2. `planTests` chooses the workload of the examples, and formats the tests.
 */

import { getErrorMessage } from '#actor-model/base/error-message'
import { findOperatedKind } from '#api/assumptions/operated-kinds'
import { listUnrenderedApplications } from '#manifests/applications'
import { parseConfig } from '#runtime/cluster/config/config'
import { createCluster } from '#runtime/cluster/create'
import { resolveProvidedObjects } from '#runtime/cluster/install/provided'
import { listUnmetReferences } from '#runtime/cluster/install/require-references'
import type { ClusterOptions } from '#runtime/cluster-state/options/options'
import { InvalidInputError } from '../common/errors.ts'
import { type ConfigFile, withConfig } from '../input/config.ts'
import { pluralize } from '../output/terminal.ts'
import { chooseWorkload, listCandidates } from './choose-workload.ts'
import { deriveClusterSettings, toClusterOptions } from './cluster-settings.ts'
import type { ConfigContent } from './config-file.ts'
import { listExternalHosts } from './external-hosts.ts'
import { listGuesses } from './guesses.ts'
import { describeObstacles } from './obstacles.ts'
import { listProvidedEntries } from './provided-entries.ts'
import type { Application } from './read-application.ts'
import { CLASS_OPTIONS } from './real-cluster/classes.ts'
import type { RealObjects } from './real-cluster/read.ts'
import { deriveRealSettings } from './real-cluster/settings.ts'
import { computeTimeoutMinutes, findNoRolloutReason } from './rollouts.ts'
import { CHECK_FILE, formatTestFiles, type ScriptExtension, type TestTarget } from './test-files.ts'
import { describeObject, listInstalledObjects, listTestedWorkloads, toFullName, type Workload } from './workloads.ts'

export interface TestPlan {
  /** The content of each file, by name. There is none if there is nothing to test. */
  readonly files: Readonly<Record<string, string>>
  /** Sentences for the user on what is tested, and what is not. */
  readonly notes: readonly string[]
}

/** @param real The objects of `--from`. */
export function planConfig(
  application: Application,
  existing: ConfigFile | undefined,
  real: RealObjects | undefined,
): ConfigContent {
  const { settings, manifests, profile, baseRef } = application
  const guessed = deriveClusterSettings(listInstalledObjects(manifests))
  requireValid(toClusterOptions(guessed))
  const { known = {}, realOptions } = real ? deriveRealSettings(real, manifests) : {}
  const externalHosts = listExternalHosts(manifests, real?.services ?? [], existing?.values.externalHosts ?? [])
  const omitReal = <T extends object>(options: T): Partial<T> =>
    Object.fromEntries(
      Object.entries(options).filter(([key]) => !realOptions?.some((each) => each === key)),
    ) as Partial<T>
  const cluster = { ...omitReal(guessed), ...known, ...(externalHosts.length > 0 && { externalHosts }) }
  const written = { ...omitReal(withConfig({}, existing)), ...toClusterOptions(known) }
  const settled = { ...toClusterOptions(cluster), ...written }

  // A new cluster has some objects by itself, such as its cloud's StorageClasses.
  const empty = createCluster(existing ? written : settled)
  const declared = resolveProvidedObjects(existing?.application.provided ?? {}, manifests, profile, settings.namespace)
  const completeKinds = [...CLASS_OPTIONS].flatMap(([kind, option]) => (option in settled ? kind : []))
  const provided = listProvidedEntries(manifests, listUnmetReferences(empty, manifests), declared, completeKinds)
  requireValid({ provided: toProvidedOption(provided) })
  const guesses = listGuesses(manifests, settled)
  const isReleaseGuessed = application.guessedRelease !== undefined
  return { application: settings, isReleaseGuessed, baseRef, cluster, realOptions, guesses, provided }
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

/**
 * @param workloadName The value of `--workload`.
 * @param cluster The options that `init` has derived.
 * @throws {InvalidInputError} When that name fits no workload, or several.
 */
export function planTests(
  application: Application,
  workloadName: string | undefined,
  extension: ScriptExtension,
  cluster: ClusterOptions,
): TestPlan {
  const objects = listInstalledObjects(application.manifests)
  const example = chooseWorkload(listCandidates(objects), workloadName, application.profile)
  const operated = objects
    .filter((object) => findOperatedKind(object)?.role === 'workload')
    .map((object) => `${describeObject(object)} is not tested, because the simulator does not run its operator.`)
  const unrendered = listUnrenderedApplications(application.manifests).map(
    ({ object, reason }) => `${object} is not tested, because it was not rendered: ${reason}.`,
  )
  const gaps = [...unrendered, ...operated, ...describeObstacles(objects, cluster)]
  const { size } = new Set(listTestedWorkloads(application.manifests).map(({ object }) => toFullName(object)))
  if (size === 0)
    return {
      files: {},
      notes: ['No test was written, because the manifests start no pod that the simulator could test.', ...gaps],
    }

  const target = example && findNoRolloutReason(example) === undefined ? toTarget(example) : undefined
  return {
    files: formatTestFiles(target, application, extension),
    notes: [`${CHECK_FILE} tests ${pluralize(size, 'workload')}. ${describeExamples(example)}`, ...gaps],
  }
}

function toTarget(workload: Workload): TestTarget {
  const { object, pod, scaleDownMinutes } = workload
  return {
    kind: object.kind,
    name: toFullName(object),
    container: pod.spec.containers[0]?.name ?? '',
    scaleDownMinutes,
    timeoutMinutes: computeTimeoutMinutes(workload),
  }
}

function describeExamples(example: Workload | undefined): string {
  if (example === undefined) return 'No example test was written, because none is a Deployment or StatefulSet.'
  const name = toFullName(example.object)
  const reason = findNoRolloutReason(example)
  if (reason !== undefined) return `No example test rolls out ${name}, because ${reason}.`
  return `The other tests are examples to copy, and roll out ${name}.`
}

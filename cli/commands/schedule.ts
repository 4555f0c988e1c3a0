/** `orrery schedule`: explains where the scheduler would place a pod, without running a cluster. */
import { Command, Option } from '@commander-js/extra-typings'
import { parse } from 'yaml'
import { applyDefaults } from '#api/defaults/defaults'
import { findResourceByAlias } from '#api/schema/schema'
import { getNewestApiProfile } from '#api/versions/profile'
import { resolveClusterOptions } from '#cluster/options/options'
import { resolveSchedulerConfiguration } from '#cluster/options/scheduler-options'
import { buildSchedulerCache } from '#control-plane/kube-scheduler/cache/dump'
import { parseSchedulerConfiguration } from '#control-plane/kube-scheduler/configuration/configuration'
import { formatConfigProblem } from '#control-plane/kube-scheduler/configuration/field-reader'
import { explainScheduling, type SchedulingExplanation } from '#control-plane/kube-scheduler/explain'
import { DEFAULT_SCHEDULER_PROFILE, type SchedulerProfile } from '#control-plane/kube-scheduler/framework/profile'
import { toSchedulerSimulatorAnnotations } from '#control-plane/kube-scheduler/simulator-annotations'
import type { ManifestObject } from '#protocol/kubectl'
import type { ApiObject, Pod } from '#protocol/objects'
import { getErrorMessage, InvalidInputError } from '../errors.ts'
import { activateConfig, findDefaultConfigFile, withConfig } from '../input/config.ts'
import { loadManifestPaths, readTextFile } from '../input/manifests.ts'
import { formatSchedulingExplanation } from '../output/scheduling-explanation.ts'
import { printJson, printLine } from '../output/terminal.ts'

export const scheduleCommand = () =>
  new Command('schedule')
    .description('explain which node a pod would be scheduled on, and why other nodes are rejected')
    .requiredOption('--cluster <dump>', 'a cluster dump (kubectl get nodes,pods,… -A -o yaml) or manifests')
    .requiredOption('--pod <manifest>', 'the pods to schedule; each is evaluated independently')
    .option('--config <file>', 'a KubeSchedulerConfiguration, or a TypeScript config file with schedulerPlugins')
    .option('--no-config', 'do not search for a config file, or run one')
    .option('--json', 'print the result of every plugin as JSON')
    .addOption(
      new Option('--annotations', 'print the results as kube-scheduler-simulator annotations').conflicts('json'),
    )
    .action(async (flags) => {
      const profiles = await loadSchedulerProfiles(flags.config)
      const explanations = explainSchedulingFromFiles(flags.cluster, flags.pod, profiles)
      if (flags.json === true) printJson(explanations)
      else if (flags.annotations === true)
        printJson(explanations.map((explanation) => toSchedulerSimulatorAnnotations(explanation, explanation.best[0])))
      else for (const explanation of explanations) printLine(formatSchedulingExplanation(explanation).join('\n'))
      if (explanations.some(({ message, gated }) => message !== undefined || gated !== undefined)) process.exitCode = 1
    })

/**
 * Explains the placement of each pod in `podFile` on the cluster in `dumpFile`.
 *
 * @throws {InvalidInputError} When a file is invalid or `podFile` has no Pod.
 */
export function explainSchedulingFromFiles(
  dumpFile: string,
  podFile: string,
  profiles: readonly SchedulerProfile[] = [DEFAULT_SCHEDULER_PROFILE],
): readonly SchedulingExplanation[] {
  const cluster = loadManifestPaths([dumpFile], getNewestApiProfile()).manifests
  const pods = extractPods(loadManifestPaths([podFile], getNewestApiProfile()).manifests, podFile)
  const schedulerState = { cache: buildSchedulerCache(cluster.map(withApiDefaults)), profiles, nextNode: 0 }
  return pods.map((pod) => explainScheduling(schedulerState, withPriority(pod, cluster)))
}

function extractPods(objects: readonly ManifestObject[], file: string): readonly Pod[] {
  const pods = objects
    .filter(({ resource }) => resource === 'pods')
    .map((entry) => withApiDefaults(entry).object as Pod)
  if (pods.length === 0) throw new InvalidInputError(`${file}: has no Pod`)
  return pods
}

/** Applies the defaults that the API server would set. */
function withApiDefaults({ resource, object }: ManifestObject): ManifestObject {
  const resourceInfo = findResourceByAlias(getNewestApiProfile(), resource)
  return { resource, object: (resourceInfo === undefined ? object : applyDefaults(resourceInfo, object)) as ApiObject }
}

/** Does the work of the Priority admission plugin, because the pod does not pass through an API server. */
function withPriority(pod: Pod, cluster: readonly ManifestObject[]): Pod {
  if (pod.spec.priority !== undefined) return pod
  const classes = cluster.filter(({ resource }) => resource === 'priorityclasses.scheduling.k8s.io')
  const priorityClass = classes
    .map(({ object }) => object as ApiObject & { value: number; globalDefault?: boolean; preemptionPolicy?: string })
    .find(({ metadata, globalDefault }) =>
      pod.spec.priorityClassName === undefined ? globalDefault === true : metadata.name === pod.spec.priorityClassName,
    )
  if (priorityClass === undefined) return pod
  const { value: priority, preemptionPolicy = 'PreemptLowerPriority' } = priorityClass
  return { ...pod, spec: { ...pod.spec, priority, preemptionPolicy } }
}

/** A KubeSchedulerConfiguration replaces that of the default config file, whose plugins it may name. */
async function loadSchedulerProfiles(file: string | false | undefined): Promise<readonly SchedulerProfile[]> {
  const isModule = typeof file === 'string' && /\.[cm]?[jt]s$/.test(file)
  if (file !== false) await activateConfig(isModule ? file : findDefaultConfigFile())
  const options = resolveClusterOptions(withConfig({}))
  if (isModule || typeof file !== 'string') return resolveSchedulerConfiguration(options).profiles
  const permitPlugins = options.permitPlugins.map(({ id }) => id)
  const { configuration, problems } = parseSchedulerConfiguration(
    readYaml(file),
    permitPlugins,
    options.schedulerPlugins,
  )
  if (configuration === undefined)
    throw new InvalidInputError(problems.map((problem) => `${file}: ${formatConfigProblem(problem)}`).join('\n'))
  return configuration.profiles
}

function readYaml(file: string): unknown {
  const text = readTextFile(file)
  try {
    return parse(text, { version: '1.1' })
  } catch (error) {
    throw new InvalidInputError(`${file}: ${getErrorMessage(error)}`)
  }
}

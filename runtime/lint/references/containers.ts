/** The rules for a container's `subPath` mounts, and for the `$(NAME)` references in its variables and arguments. */

import { listDownwardApiVolumeItems, listProjections } from '#machines/node/kubelet/pod/references'
import { getKeys, getPlaceholderReason } from '#manifests/placeholders'
import type { core } from '#protocol/objects'
import type { ObjectHistory } from '#runtime/cluster-state/queries/object-history'
import { getArguments, listContainers } from '#runtime/cluster-state/queries/pod-templates'
import type { Reference } from '../rule.ts'
import {
  defineReferenceRule,
  formatAlternatives,
  listPodTemplates,
  listVersionsOf,
  type PodTemplate,
} from './reference.ts'

/** Lists every key that a ConfigMap or Secret has had. Returns undefined if it never existed, or is a placeholder. */
function listKnownKeys(history: ObjectHistory, resource: string, key: string): string[] | undefined {
  const versions = listVersionsOf(history, resource, key)
  return versions.length === 0 || versions.some(getPlaceholderReason) ? undefined : versions.flatMap(getKeys)
}

/** Lists the files of a volume with ConfigMaps or Secrets. Returns undefined if they are not all known. */
function listVolumePaths(history: ObjectHistory, volume: core.Volume, namespace: string | undefined) {
  const projections = listProjections(volume)
  if (projections.length === 0) return undefined
  const others = (volume.projected?.sources ?? []).flatMap(
    (each) => each.serviceAccountToken ?? each.clusterTrustBundle ?? [],
  )
  const paths = [...others, ...listDownwardApiVolumeItems(volume)].map(({ path }) => path)
  for (const { kind, name, items } of projections) {
    const own =
      items.length > 0 ? items.map(({ path }) => path) : listKnownKeys(history, `${kind}s`, `${namespace}/${name}`)
    if (own === undefined) return undefined
    paths.push(...own)
  }
  return paths
}

/** The kubelet keeps the files in the directory `..data`, and links to them from the root of the volume. */
const splitPath = (path: string): string[] => path.split('/').filter((part) => !['', '.', '..data'].includes(part))

const SOURCE_KINDS = { configmap: 'ConfigMap', secret: 'Secret' }

function resolveSubPaths(history: ObjectHistory, { workload, pod }: PodTemplate): Reference[] {
  const mounts = listContainers(pod.spec).flatMap(({ volumeMounts = [] }) => volumeMounts)
  return mounts.flatMap(({ name, subPath = '' }) => {
    const parts = splitPath(subPath)
    const volume = pod.spec.volumes?.find((each) => each.name === name)
    if (parts.length === 0 || volume === undefined) return []
    const paths = listVolumePaths(history, volume, pod.metadata.namespace)
    if (paths === undefined) return []
    const sources = listProjections(volume).map((source) => `the ${SOURCE_KINDS[source.kind]} ${source.name}`)
    const exists = paths.map(splitPath).some((path) => parts.every((part, i) => part === path[i]))
    return {
      from: workload,
      claim: `mounts the subPath ${subPath} of ${sources.join(' and ')}`,
      problem: exists ? undefined : `the volume never had that file ${formatAlternatives('files', subPath, paths)}`,
    }
  })
}

export const subPathKey = defineReferenceRule({
  id: 'broken-reference',
  resolve: (history) => listPodTemplates(history).flatMap((template) => resolveSubPaths(history, template)),
  fix: 'Correct the subPath or the key, because the kubelet mounts an empty directory in place of a missing file.',
})

/** The variables that the kubelet adds for each Service. */
const SERVICE_LINK = /_SERVICE_(HOST|PORT)|_PORT(_\d+_\w+)?$/
/** A name that is evidently meant as a variable. `$(date)` and `$(PWD)` may be meant for a shell or for make. */
const VARIABLE_NAME = /^[A-Z][A-Z\d]*(_[A-Z\d]+)+$/

const REFERENCE = /\$\$|\$\(([^)]+)\)/g

const listTargets = (text: string): string[] => [...text.matchAll(REFERENCE)].flatMap(([, target]) => target ?? [])
const isEvidentVariable = (name: string): boolean => VARIABLE_NAME.test(name) && !SERVICE_LINK.test(name)

/** Lists each `$(NAME)` that `env` does not define further up. The kubelet leaves it as it is, unless `envFrom` has it. */
const listUnexpandedInVariables = ({ env = [] }: core.Container) =>
  env.flatMap(({ name: variable, value = '' }, index) =>
    listTargets(value).flatMap((target) => {
      const place = `the variable ${variable}`
      const position = env.findIndex(({ name }) => name === target)
      if (position > index) return { place, target, isDefinedLater: true }
      return position < 0 && isEvidentVariable(target) ? { place, target, isDefinedLater: false } : []
    }),
  )

/**
 * Lists each `$(NAME)` in `command` and `args` that `env` does not define. A name that the arguments define themselves,
 * as in `sqlcmd -v DB_NAME=shop` or with a shell function, is meant for the program.
 */
function listUnexpandedInArguments(container: core.Container) {
  const text = getArguments(container).join(' ')
  const isDefined = (target: string) =>
    container.env?.some(({ name }) => name === target) ||
    new RegExp(`\\b${target}\\s*([:?]?=|\\(\\))|(function|setvar) ${target}\\b`).test(
      text.replaceAll(`${target}=$(${target})`, ''),
    )
  return (['command', 'args'] as const).flatMap((field) =>
    (container[field] ?? [])
      .flatMap(listTargets)
      .filter((target) => isEvidentVariable(target) && !isDefined(target))
      .map((target) => ({ place: `the ${field}`, target, isDefinedLater: false })),
  )
}

function mayImport(
  history: ObjectHistory,
  source: core.EnvFromSource,
  namespace: string | undefined,
  { target, isDefinedLater }: { readonly target: string; readonly isDefinedLater: boolean },
) {
  const { configMapRef, secretRef, prefix = '' } = source
  const resource = configMapRef ? 'configmaps' : 'secrets'
  const versions = listVersionsOf(history, resource, `${namespace}/${(configMapRef ?? secretRef)?.name}`)
  if (versions.length === 0 || versions.flatMap(getKeys).some((key) => prefix + key === target)) return true
  // A placeholder may have more keys, but hardly one that `env` overrides.
  return versions.some(getPlaceholderReason) && !isDefinedLater
}

const resolveVariableReferences = (history: ObjectHistory, { workload, pod }: PodTemplate): Reference[] =>
  listContainers(pod.spec).flatMap((container) =>
    [...listUnexpandedInVariables(container), ...listUnexpandedInArguments(container)]
      .filter(
        (reference) => !container.envFrom?.some((each) => mayImport(history, each, pod.metadata.namespace, reference)),
      )
      .map(({ place, target, isDefinedLater }) => ({
        from: workload,
        claim: `uses $(${target}) in ${place} of the container ${container.name}`,
        problem: `${target} is ${isDefinedLater ? 'only defined further down' : 'not defined'}, so the text is not expanded`,
      })),
  )

export const variableOrder = defineReferenceRule({
  id: 'unexpanded-variable',
  resolve: (history) => listPodTemplates(history).flatMap((template) => resolveVariableReferences(history, template)),
  fix: 'Correct the name, or define the variable in env, before any variable that refers to it. If the text is meant for the program, write $$(NAME).',
})

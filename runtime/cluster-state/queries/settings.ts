/** Resolves the variables, arguments and files that each container receives from the manifests. */

import { groupBy } from '#actor-model/base/collections'
import { POD_SPEC_PATHS } from '#api/assumptions/origin'
import { hasCredentials, isCredentialName } from '#base/credentials'
import { decodeBase64 } from '#base/encoding/base64'
import {
  ExpansionLimitError,
  expandEnvReferences,
  makeEnvironmentVariables,
} from '#machines/node/kubelet/pod/environment'
import { listEnvConfigMapAndSecretKeys, listProjections } from '#machines/node/kubelet/pod/references'
import { cleanSubPath } from '#machines/node/kubelet/pod/sub-paths'
import { getPlaceholderReason, hasUnknownKeys } from '#manifests/placeholders'
import type { LocatedManifest } from '#manifests/problems'
import type { ApiObject, ConfigMap, core, Pod } from '#protocol/objects'
import type { ObjectHistory } from './object-history.ts'
import { dropNulls, getArguments, getId, getPodSpec, getTemplatePod, listContainers } from './pod-templates.ts'
import type { Workload } from './workloads.ts'

/** One input of a container, such as an environment variable, a flag or a mounted file. */
export interface Setting {
  /**
   * An `argument` is a flag such as `--port=80`, and `command` is the rest of the command line. A `source` is an
   * `envFrom` reference to a ConfigMap or Secret that the manifests do not define, so its variables are unknown.
   */
  readonly kind: 'variable' | 'argument' | 'file' | 'source' | 'command' | 'image' | 'security context'
  readonly name: string
  readonly value: string
  /** Whether the value may be a secret, or is too long for a report. */
  readonly isHidden: boolean
}

export interface ContainerSettings {
  readonly workload: ApiObject
  readonly container: core.Container
  /** Undefined if the settings cannot be resolved, as when a ConfigMap is missing. */
  readonly settings: readonly Setting[] | undefined
}

/** The part of a cluster from which ConfigMaps and Secrets are read. */
export interface SettingSource {
  readonly reader: Pick<ObjectHistory, 'find' | 'list'>
}

interface Application {
  readonly cluster: SettingSource
  readonly manifests: readonly LocatedManifest[]
}

/** A key of a ConfigMap or Secret that a container sees as a file. */
export interface MountedFile {
  readonly source: ConfigMap
  readonly key: string
  readonly container: string
  readonly path: string
  readonly usesSubPath: boolean
}

/** The ConfigMap that Kubernetes adds to every namespace. */
export const ROOT_CA_CONFIG_MAP = 'kube-root-ca.crt'

export const readValue = ({ kind, data }: ConfigMap, key: string): string =>
  kind === 'Secret' ? new TextDecoder().decode(decodeBase64(data?.[key] ?? '').bytes) : (data?.[key] ?? '')

export function listMountedFiles(cluster: SettingSource, workload: Pick<Workload, 'object'>): MountedFile[] {
  const { containers, volumes = [] } = getPodSpec(workload)
  const listItems = (volume: core.Volume) =>
    listProjections(volume).flatMap(({ kind, name, items }) => {
      const source = cluster.reader.find(`${kind}s`, name, workload.object.metadata.namespace) as ConfigMap | undefined
      if (source === undefined || name === ROOT_CA_CONFIG_MAP) return []
      const keys = Object.keys(source.data ?? {})
      return (items.length > 0 ? items : keys.map((key) => ({ key, path: key })))
        .filter(({ key }) => keys.includes(key))
        .map(({ key, path }) => ({ source, key, path }))
    })
  return containers.flatMap(({ name: container, volumeMounts = [] }) =>
    volumeMounts.flatMap(({ name, mountPath, subPath: written }) => {
      const cleaned = cleanSubPath(written, true)
      const subPath = cleaned ?? ''
      return listItems(volumes.find((volume) => volume.name === name) ?? { name })
        .filter(({ path }) => subPath === '' || `${path}/`.startsWith(`${subPath}/`))
        .map((item) => ({
          ...item,
          container,
          usesSubPath: cleaned !== undefined,
          path: `${mountPath}${subPath ? item.path.slice(subPath.length) : `/${item.path}`}`,
        }))
    }),
  )
}

/** Marks secret text, so that it is still recognized after `$(NAME)` has copied it. No variable can contain it. */
const SECRET_MARK = '\0'
const MAX_SHOWN_LENGTH = 200
const LONG_FLAG = /^(--\w[\w.-]*|-[a-zA-Z][\w.-]{3,}(?==))(?:=(.*))?$/s
const NO_DOWNWARD_API = { podIPs: [], hostIP: '', capacity: {} }

export const hasPodTemplate = ({ kind, apiVersion }: ApiObject): boolean =>
  (kind === 'Pod' || POD_SPEC_PATHS.has(kind)) && ['v1', 'apps/v1', 'batch/v1'].includes(apiVersion)
export const describeSetting = ({ kind, name }: Setting): string => `${kind} ${name}`.trim()

const markSecret = (name: string, value: string): string => (isCredentialName(name) ? SECRET_MARK + value : value)

function createSetting(kind: Setting['kind'], name: string, text: string): Setting {
  const value = text.replaceAll(SECRET_MARK, '')
  const isText = kind === 'file' || kind === 'command' || value.includes('\n') || value.length > MAX_SHOWN_LENGTH
  const isMarked = markSecret(name, text).includes(SECRET_MARK)
  return { kind, name, value, isHidden: isText || isMarked || (kind !== 'image' && hasCredentials(value)) }
}

/** Reads a value for comparison. All placeholder values are equal, so they are compared by their key instead. */
function readComparableValue(source: ConfigMap, key: string): string {
  const value = readValue(source, key)
  return getPlaceholderReason(source) && value === 'placeholder' ? `<key ${key}>` : value
}

function readComparableConfigMapOrSecret(
  { reader }: SettingSource,
  { metadata }: Pod,
  key: string,
): ConfigMap | undefined {
  const [resource = '', name = ''] = key.split('/')
  const source = reader.find(resource, name, metadata.namespace) as ConfigMap | undefined
  if (source === undefined) return undefined
  const read = (entry: string) => (source.kind === 'Secret' ? SECRET_MARK : '') + readComparableValue(source, entry)
  const entries = Object.keys(source.data ?? {}).map((entry) => [entry, markSecret(entry, read(entry))])
  return { ...source, kind: 'ConfigMap', data: Object.fromEntries(entries) }
}

/** Replaces a downward API reference with its field name, because the value differs from pod to pod. */
function toComparableEnvVar({ name, value = '', valueFrom }: core.EnvVar): core.EnvVar {
  const field = valueFrom?.fieldRef?.fieldPath ?? valueFrom?.resourceFieldRef?.resource
  if (field !== undefined) return { name, value: `<${field}>` }
  return valueFrom ? { name, valueFrom } : { name, value: markSecret(name, String(value)) }
}

function parseArguments(words: readonly string[]): Setting[] {
  const flags: [name: string, value: string][] = []
  const rest: string[] = []
  for (let i = 0; i < words.length; i++) {
    const [, name, value] = LONG_FLAG.exec(words[i] as string) ?? []
    const isFollowedByValue = words[i + 1]?.startsWith('-') === false
    if (name === undefined) rest.push(words[i] as string)
    else flags.push([name, value ?? (isFollowedByValue ? (words[++i] as string) : 'true')])
  }
  return [
    ...groupBy(flags, ([name]) => name).map((group) =>
      createSetting('argument', group[0][0], group.map(([, value]) => value).join(' ')),
    ),
    ...(rest.length > 0 ? [createSetting('command', '', rest.join(' '))] : []),
  ]
}

function resolveSettings(cluster: SettingSource, pod: Pod, container: core.Container): Setting[] | undefined {
  const keys = listEnvConfigMapAndSecretKeys(container)
  const sources = Object.fromEntries(keys.map((key) => [key, readComparableConfigMapOrSecret(cluster, pod, key)]))
  const env = (container.env ?? []).map(toComparableEnvVar)
  const result = makeEnvironmentVariables(pod, { ...container, env }, sources, NO_DOWNWARD_API)
  if ('error' in result) return undefined
  const variables = Object.fromEntries(result.variables.map(({ key, value }) => [key, value]))
  const files = listMountedFiles(cluster, { object: { ...pod, spec: { ...pod.spec, containers: [container] } } as Pod })
  const unknown = listEnvConfigMapAndSecretKeys({ ...container, env: [] }).filter((key) => hasUnknownKeys(sources[key]))
  const security = { ...pod.spec.securityContext, ...container.securityContext }
  return [
    ...result.variables.map(({ key, value }) => createSetting('variable', key, value)),
    ...parseArguments(getArguments(container).map((word) => expandEnvReferences(String(word), variables))),
    ...files.map(({ path, source, key }) => createSetting('file', path, readComparableValue(source, key))),
    ...unknown.map((key) => createSetting('source', key, '')),
    ...(['runAsUser', 'runAsGroup', 'fsGroup'] as const)
      .filter((field) => security[field] !== undefined)
      .map((field) => createSetting('security context', field, String(security[field]))),
    createSetting('image', '', container.image ?? ''),
  ]
}

/** Lists the input's workloads, including Helm hooks. */
export const listDeclaredWorkloads = ({ manifests }: Application): ApiObject[] =>
  [...new Map(manifests.map(({ object }) => [getId(object), object])).values()].filter(hasPodTemplate).map(dropNulls)

export function listWorkloadSettings(cluster: SettingSource, workload: ApiObject): ContainerSettings[] {
  const pod = getTemplatePod(workload)
  return listContainers(pod.spec).map((container) => {
    try {
      return { workload, container, settings: resolveSettings(cluster, pod, container) }
    } catch (error) {
      if (!(error instanceof ExpansionLimitError)) throw error
      return { workload, container, settings: undefined }
    }
  })
}

export const listContainerSettings = (deployed: Application): ContainerSettings[] =>
  listDeclaredWorkloads(deployed).flatMap((workload) => listWorkloadSettings(deployed.cluster, workload))

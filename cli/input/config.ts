/** The config file, which gives the CLI every cluster option of the library. */

import { existsSync } from 'node:fs'
import { parse } from 'yaml'
import { withCustomResources } from '#api/schema/custom-resource'
import type { ApiProfile } from '#api/schema/schema'
import v132 from '#api/versions/v1.32/index'
import type { Cluster } from '#cluster/cluster'
import { resolveCheckSettings } from '#cluster/options/check-settings'
import type { OrreryConfig } from '#cluster/options/config'
import { type ClusterOptions, resolveClusterOptions } from '#cluster/options/options'
import { getErrorMessage, InvalidInputError } from '../errors.ts'
import { importModule } from './load.ts'
import { isManifestFile, readTextFile } from './manifests.ts'

const DEFAULT_FILES = ['ts', 'mts', 'js', 'mjs', 'yaml', 'yml', 'json'].map((extension) => `orrery.config.${extension}`)
/** Stands for machines and functions in a recording. */
const CODE_PLACEHOLDER = '<code from the config file>'

/** The config file of the running command. */
export const activeConfig: { file: string | undefined; values: OrreryConfig } = { file: undefined, values: {} }

export const findDefaultConfigFile = (): string | undefined => DEFAULT_FILES.find((file) => existsSync(file))

/** @throws {InvalidInputError} When the file is unreadable or has an invalid option. */
export async function activateConfig(file: string | undefined): Promise<void> {
  activeConfig.values = file === undefined ? {} : await readConfig(file)
  activeConfig.file = file
}

async function readConfig(file: string): Promise<OrreryConfig> {
  const text = readTextFile(file)
  const exported = isManifestFile(file) ? undefined : ((await importModule(file)) as { default?: unknown })
  try {
    const config: unknown = exported === undefined ? (parse(text) ?? {}) : exported.default
    if (typeof config !== 'object' || config === null || Array.isArray(config))
      throw new Error('expected an object of options, such as "nodes: 3" or export default defineConfig({ nodes: 3 })')
    const { check = {}, ...options } = config as OrreryConfig
    resolveCheckSettings(check)
    resolveClusterOptions(options)
    return config
  } catch (error) {
    throw new InvalidInputError(`${file}: ${getErrorMessage(error)}`)
  }
}

/** Adds the config file's cluster options as defaults. */
export function withConfig(options: Partial<ClusterOptions>): Partial<ClusterOptions> {
  const { check, ...defaults } = activeConfig.values
  return { ...defaults, ...options }
}

export const containsCode = (value: unknown): boolean =>
  typeof value === 'function' ||
  (typeof value === 'object' &&
    value !== null &&
    ('getInitialSnapshot' in value || Object.values(value).some(containsCode)))

/** Makes options serializable. `restoreConfigCode` reverses it. */
export const omitConfigCode = (options: Partial<ClusterOptions>): Partial<ClusterOptions> =>
  Object.fromEntries(
    Object.entries(options).map(([name, value]) => [name, containsCode(value) ? CODE_PLACEHOLDER : value]),
  )

export const needsConfigCode = (options: object): boolean => Object.values(options).includes(CODE_PLACEHOLDER)

/** @throws {InvalidInputError} When the active config file lacks an option that the recording omits. */
export function restoreConfigCode(options: Partial<ClusterOptions>): Partial<ClusterOptions> {
  const restore = (name: string): unknown => {
    if (name in activeConfig.values) return activeConfig.values[name as keyof OrreryConfig]
    throw new InvalidInputError(
      `this recording needs "${name}" from a config file. If you trust that file, pass it with --config.`,
    )
  }
  return Object.fromEntries(
    Object.entries(options).map(([name, value]) => [name, value === CODE_PLACEHOLDER ? restore(name) : value]),
  )
}

export const recordCluster = ({ recording }: Cluster) => ({ ...recording, setting: omitConfigCode(recording.setting) })

/** The built-in resources and the config file's custom ones. */
export const getConfiguredProfile = (): ApiProfile =>
  withCustomResources(v132, resolveClusterOptions(withConfig({})).resources)

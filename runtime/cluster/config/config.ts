import * as v from 'valibot'
import { checkArguments } from '#actor-model/options/arguments'
import { parseOptions } from '#actor-model/options/parse'
import { closedObject, openObject, stringSchema } from '#base/schema'
import {
  type ClusterOptions,
  type ResolvedClusterOptions,
  resolveClusterOptions,
  type SetupOptions,
} from '#runtime/cluster-state/options/options'
import { CLUSTER_OPTION_CURES, clusterOptionsSchema } from '#runtime/cluster-state/options/schema'
import { type CheckSettings, checkSettingsSchema, getCheckSettingsSchema } from './check-settings.ts'
import { type WarningLevels, warningLevelsSchema } from './warnings.ts'

const checkSectionSchema: v.GenericSchema<CheckSettings> = checkSettingsSchema

const fileSchema = closedObject({
  /** Thresholds and suppressions for `orrery check` on manifests. */
  check: v.exactOptional(checkSectionSchema),
  /** Makes the warnings of `orrery run` and `orrery test` fail, or turns them off, by their IDs or `*`. */
  warnings: v.exactOptional(warningLevelsSchema),
  /** In a JSON file, the path of the JSON Schema, for editors. */
  $schema: v.exactOptional(stringSchema),
})

const { namespace: _namespace, manifests: _manifests, ...bootEntries } = clusterOptionsSchema.entries

const SETUP_OPTION_CURES: Readonly<Record<keyof SetupOptions, string>> = {
  namespace: "a config file cannot set it. Pass --namespace, or give a test the cluster option namespace: 'shop'",
  manifests:
    "a config file cannot set it. Name the paths on the command line, or give a test the cluster option manifests: 'k8s/'",
}

export const configSchema = closedObject({ ...bootEntries, ...fileSchema.entries })

/** The contents of `orrery.config.ts` or `orrery.config.yaml`. A scenario's options and CLI flags take precedence. */
export type OrreryConfig = Omit<ClusterOptions, keyof SetupOptions> & Readonly<v.InferInput<typeof fileSchema>>

/** The options that a config file sets. */
export type ParsedConfig = Partial<ResolvedClusterOptions> & {
  readonly check?: CheckSettings
  readonly warnings?: WarningLevels
}

/**
 * Validates a config. Omitted options stay omitted, because their defaults depend on the command and its flags.
 *
 * @throws {InvalidOptionsError} When an option is unknown or invalid.
 */
export function parseConfig(input: unknown): ParsedConfig {
  const schema = closedObject(
    {
      ...configSchema.entries,
      check: v.exactOptional(getCheckSettingsSchema(Object(input).check)),
    },
    { ...CLUSTER_OPTION_CURES, ...SETUP_OPTION_CURES },
  )
  const { check, warnings, $schema, ...options } = parseOptions(schema, input)
  const config = input as OrreryConfig
  // An explicit undefined counts as omitted, except for a rate limit, which it removes.
  const isGiven = (name: string, value: unknown) => Reflect.get(config, name) !== undefined || value === 'unlimited'
  const given = Object.fromEntries(Object.entries(options).filter(([name, value]) => isGiven(name, value)))
  resolveClusterOptions(given)
  return { ...given, ...(config.check && { check: config.check }), ...(warnings && { warnings }) }
}

/**
 * Types the default export of `orrery.config.ts`.
 *
 * @example
 * export default defineConfig({ nodes: 5, capacity: { cpu: '8', memory: '32Gi' } })
 */
export function defineConfig(config: OrreryConfig): OrreryConfig {
  // The options are checked when the file is loaded, where the error can name the file.
  checkArguments('defineConfig(config)', arguments, [openObject()])
  return config
}

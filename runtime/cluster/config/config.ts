import * as v from 'valibot'
import { checkArguments } from '#actor-model/options/arguments'
import { parseOptions } from '#actor-model/options/parse'
import { closedObject, expecting, listOf, openObject, stringOf, stringSchema } from '#base/schema'
import {
  type ClusterOptions,
  InvalidOptionsError,
  type ResolvedClusterOptions,
  resolveClusterOptions,
  type SetupOptions,
} from '#runtime/cluster-state/options/options'
import { clusterOptionsSchema } from '#runtime/cluster-state/options/schema'
import { type CheckSettings, checkSettingsSchema, getCheckSettingsSchema } from './check-settings.ts'
import { assignmentSchema } from './helm-assignment.ts'
import { type WarningLevels, warningLevelsSchema } from './warnings.ts'

const checkSectionSchema: v.GenericSchema<CheckSettings> = checkSettingsSchema

const fileSchema = closedObject({
  /** Thresholds and suppressions for `orrery check` on manifests. */
  check: v.exactOptional(checkSectionSchema),
  /** Makes the warnings of `orrery run`, `test` and `check` fail, or turns them off, by their IDs or `*`. */
  warnings: v.exactOptional(warningLevelsSchema),
  /** In a JSON file, the path of the JSON Schema, for editors. */
  $schema: v.exactOptional(stringSchema),
})

const pathSchema = stringOf('a path, relative to the config file')

const { namespace, provided, manifests: _manifests, ...bootEntries } = clusterOptionsSchema.entries

const manifestsSchema = v.pipe(
  listOf(pathSchema, expecting('a list of paths, such as [k8s/]')),
  v.minLength(1, 'is empty; name at least one path, or remove this key'),
)
const valuesSchema = listOf(pathSchema, expecting('a list of files, such as [values-prod.yaml]'))
const setSchema = listOf(assignmentSchema, expecting('a list such as [replicaCount=3]'))

const variantSchema = closedObject({
  /** What `orrery compare` calls this variant. */
  name: stringOf('a name of up to 40 characters on one line', (text) => /^\P{Cc}{1,40}$/u.test(text)),
  /** The manifests of this variant, in place of those of the file. */
  manifests: v.optional(manifestsSchema),
  /** Values files that this variant applies after those of the file. */
  values: v.optional(valuesSchema),
  /** Helm values that this variant applies after those of the file. */
  set: v.optional(setSchema),
  ...bootEntries,
})

/** One of the configurations that `orrery compare` measures. It has only the keys that the user has written. */
export type Variant = Pick<v.InferOutput<typeof variantSchema>, 'name' | 'manifests' | 'values' | 'set'> &
  Partial<Omit<ResolvedClusterOptions, keyof SetupOptions>>

/** The keys that describe the user's application. The paths are checked when the manifests are read. */
const applicationSchema = closedObject({
  /**
   * The files, folders, kustomizations and Helm charts of your application, relative to this file. `loadConfig` reads
   * them, and so does a command if neither its arguments nor its test name any manifests.
   */
  manifests: v.optional(manifestsSchema),
  /** The namespace of objects that name none, which is also the default namespace of a test. Default `'default'`. */
  namespace: v.optional(namespace.wrapped),
  /**
   * Values files for the Helm charts among `manifests`; later ones take precedence. Each must lie below the folder of
   * this file, or in the repository of the charts.
   */
  values: v.optional(valuesSchema),
  /** Helm values such as `replicaCount=3`, which take precedence over the values files. */
  set: v.optional(setSchema),
  /** The name of the Helm release. Default: the name of the chart's folder or archive. */
  release: v.optional(stringOf('the name of a Helm release')),
  /** A folder with the charts that Flux and Argo CD objects name, as `NAME-VERSION.tgz`. Default: Helm's cache. */
  chartCache: v.optional(pathSchema),
  provided,
})

/** The keys of a config file that say where the application's manifests are, and how to install them. */
export type ApplicationSettings = Readonly<v.InferOutput<typeof applicationSchema>>

const PERMISSION_CURES = {
  allowRemote: 'a config file cannot allow downloads. Pass --allow-remote, or call loadManifests with this option',
  enableHelm: 'a config file cannot allow this. Pass --enable-helm, or call loadManifests with this option',
  assumeMissing: 'list the missing objects under "provided", or pass --assume-missing',
}

const comparisonSchema = closedObject({
  /**
   * The configurations whose downtime `orrery compare` compares. Each starts from the rest of this file, and has its
   * own `manifests`, `values`, `set` or cluster options.
   */
  variants: v.optional(listOf(variantSchema, expecting('a list such as [{ name: five-nodes, nodes: 5 }]'))),
})

export const configSchema = closedObject({
  ...applicationSchema.entries,
  ...bootEntries,
  ...fileSchema.entries,
  ...comparisonSchema.entries,
})

/** The contents of `orrery.config.ts` or `orrery.config.yaml`. A scenario's options and CLI flags take precedence. */
export type OrreryConfig = Omit<ClusterOptions, keyof SetupOptions> &
  Readonly<v.InferInput<typeof applicationSchema>> &
  Readonly<v.InferInput<typeof fileSchema>> & {
    /** The configurations whose downtime `orrery compare` compares. Each starts from the rest of the config. */
    readonly variants?: readonly (Omit<ClusterOptions, keyof SetupOptions> &
      Pick<Variant, 'name' | 'manifests' | 'values' | 'set'>)[]
  }

/** The options that a config file sets, apart from its `ApplicationSettings`. */
export type ParsedConfig = Partial<ResolvedClusterOptions> & {
  readonly check?: CheckSettings
  readonly warnings?: WarningLevels
}

/**
 * Validates a config. Omitted options stay omitted, because their defaults depend on the command and its flags.
 *
 * @throws {InvalidOptionsError} When an option is unknown or invalid.
 */
export function parseConfig(input: unknown): {
  values: ParsedConfig
  application: ApplicationSettings
  variants: readonly Variant[]
} {
  const schema = closedObject(
    {
      ...configSchema.entries,
      check: v.exactOptional(getCheckSettingsSchema(Object(input).check)),
    },
    PERMISSION_CURES,
  )
  const { check, warnings, $schema, variants = [], ...options } = parseOptions(schema, input)
  const config = input as OrreryConfig
  const entries = listGivenEntries(options, config)
  const given = Object.fromEntries(entries.filter(([name]) => name in bootEntries))
  const application: ApplicationSettings = Object.fromEntries(entries.filter(([name]) => !(name in bootEntries)))
  resolveClusterOptions(given)
  const chartKey = (['values', 'set', 'release'] as const).find((name) => application[name]?.length)
  if (chartKey !== undefined && application.manifests === undefined)
    throw InvalidOptionsError.at([chartKey], 'applies to the charts under "manifests", which this file lacks')
  return {
    values: { ...given, ...(config.check && { check: config.check }), ...(warnings && { warnings }) },
    application,
    variants: variants.map((_, index) => toVariant(variants, index, config, given)),
  }
}

/** Leaves out the defaults. An explicit undefined counts as omitted, except for a rate limit, which it removes. */
const listGivenEntries = (parsed: object, written: object): [string, unknown][] =>
  Object.entries(parsed).filter(([name, value]) => Reflect.get(written, name) !== undefined || value === 'unlimited')

/** @param shared The cluster options of the file, which the variant's own options must fit. */
function toVariant(parsed: readonly { name: string }[], index: number, config: OrreryConfig, shared: object): Variant {
  const variant = Object.fromEntries(listGivenEntries(parsed[index] ?? {}, config.variants?.[index] ?? {})) as Variant
  const { name, manifests = config.manifests, values: _values, set: _set, ...options } = variant
  if (parsed.slice(0, index).some((other) => other.name === name))
    throw InvalidOptionsError.at(['variants', index, 'name'], `an earlier variant is called "${name}" too`)
  if (manifests === undefined)
    throw InvalidOptionsError.at(['variants', index], 'needs "manifests", here or at the top of this file')
  try {
    resolveClusterOptions({ ...shared, ...options })
  } catch (error) {
    throw error instanceof InvalidOptionsError ? InvalidOptionsError.at(['variants', index], error.message) : error
  }
  return variant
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

/**
 * Parses a KubeSchedulerConfiguration v1 into scheduler settings, with upstream's defaults (apis/config/v1) and
 * validation (apis/config/validation).
 */

import { getOwnProperty } from '#base/collections/own-property'
import { DEFAULT_PLUGIN_ARGS, type SchedulerPluginArgs, type SchedulerProfile } from '../framework/profile.ts'
import type { CustomSchedulerPlugin } from '../plugins/custom.ts'
import type { SchedulerInput } from '../scheduling-cycle.ts'
import { parseExtenders, withExtenderIgnoredResources } from './extenders.ts'
import { type ConfigFieldProblem, ConfigFieldReader } from './field-reader.ts'
import { PLUGIN_ARGS_PARSERS } from './plugin-args.ts'
import { type OutOfTreePlugins, parseProfilePlugins } from './plugin-sets.ts'

export type SchedulerConfiguration = Required<Pick<SchedulerInput, 'profiles' | 'client' | 'backOff' | 'extenders'>>
export type SchedulerConfigurationResult =
  | { readonly configuration: SchedulerConfiguration; readonly problems: readonly [] }
  | { readonly configuration: undefined; readonly problems: readonly ConfigFieldProblem[] }

const API_VERSION = 'kubescheduler.config.k8s.io/v1'
const KIND = 'KubeSchedulerConfiguration'

/**
 * Returns the configuration, or all validation errors with their field paths.
 *
 * @param document The parsed YAML document.
 * @param permitPlugins The names of custom Permit plugins that profiles may enable.
 */
export function parseSchedulerConfiguration(
  document: unknown,
  permitPlugins: readonly string[] = [],
  customPlugins: readonly CustomSchedulerPlugin[] = [],
): SchedulerConfigurationResult {
  const problems: ConfigFieldProblem[] = []
  const configuration = parseRoot(new ConfigFieldReader(document, problems), { permitPlugins, customPlugins })
  return problems.length === 0 ? { configuration, problems: [] } : { configuration: undefined, problems }
}

function parseRoot(field: ConfigFieldReader, outOfTree: OutOfTreePlugins): SchedulerConfiguration {
  field.rejectUnknownFields('apiVersion', 'kind', ...FIELDS)
  if (field.get('apiVersion').value !== API_VERSION || field.get('kind').value !== KIND)
    field.reportError(`expected apiVersion ${API_VERSION} and kind ${KIND}`)
  field
    .get('parallelism')
    .integerInRange(1, Number.MAX_SAFE_INTEGER, 'should be an integer value greater than zero', 16)
  const extenders = parseExtenders(field.get('extenders'))
  const profiles = parseProfiles(field, outOfTree).map((profile) => withExtenderIgnoredResources(profile, extenders))
  return {
    profiles,
    client: parseClientConnection(field.get('clientConnection')),
    backOff: parseBackoff(field),
    extenders,
  }
}
const FIELDS = [
  'parallelism',
  'leaderElection',
  'clientConnection',
  'enableProfiling',
  'enableContentionProfiling',
  'percentageOfNodesToScore',
  'podInitialBackoffSeconds',
  'podMaxBackoffSeconds',
  'profiles',
  'extenders',
  'delayCacheUntilActive',
]

function parseClientConnection(field: ConfigFieldReader): SchedulerConfiguration['client'] {
  field.rejectUnknownFields('kubeconfig', 'acceptContentTypes', 'contentType', 'qps', 'burst')
  if (field.get('burst').integer(100) < 0) field.get('burst').reportInvalid('must be non-negative')
  return { qps: field.get('qps').number(50) || 50, burst: field.get('burst').integer(100) || 100 }
}

function parseBackoff(field: ConfigFieldReader): SchedulerConfiguration['backOff'] {
  const [initial, max] = [field.get('podInitialBackoffSeconds'), field.get('podMaxBackoffSeconds')]
  const initialSeconds = initial.integerInRange(1, Number.MAX_SAFE_INTEGER, 'must be greater than 0', 1)
  const rule = 'must be greater than or equal to PodInitialBackoffSeconds'
  const maxSeconds = max.integerInRange(initialSeconds, Number.MAX_SAFE_INTEGER, rule, 10)
  return { initialMs: initialSeconds * 1_000, maxMs: maxSeconds * 1_000 }
}

/** Parses the profiles, or returns the default profile if the field is absent. */
function parseProfiles(field: ConfigFieldReader, outOfTree: OutOfTreePlugins): readonly SchedulerProfile[] {
  const percentage = parsePercentage(field.get('percentageOfNodesToScore'), 0)
  const profiles = field.get('profiles')
  const items = profiles.items()
  if (Array.isArray(profiles.value) && items.length === 0) profiles.reportError('Required value')
  const profileFields = profiles.isPresent ? items : [profiles]
  const parsed = profileFields.map((profile) => parseProfile(profile, percentage, profileFields.length, outOfTree))
  const seen = new Map<string, number>()
  parsed.forEach(({ schedulerName, plugins }, i) => {
    const [first, profileField] = [seen.get(schedulerName), profileFields[i] as ConfigFieldReader]
    if (first !== undefined)
      profileField.get('schedulerName').reportError(`Duplicate value: "profiles[${first}].schedulerName"`)
    else seen.set(schedulerName, i)
    if (plugins.queueSort[0]?.name !== parsed[0]?.plugins.queueSort[0]?.name)
      profileField.get('plugins').get('queueSort').reportError('queueSort must be the same for all profiles')
  })
  return parsed
}

function parseProfile(
  field: ConfigFieldReader,
  percentage: number,
  profiles: number,
  outOfTree: OutOfTreePlugins,
): SchedulerProfile {
  field.rejectUnknownFields('schedulerName', 'percentageOfNodesToScore', 'plugins', 'pluginConfig')
  const name = field.get('schedulerName')
  // `schedulerName` has a default only if there is a single profile.
  const schedulerName = name.string(profiles === 1 ? 'default-scheduler' : '')
  if (schedulerName === '') name.reportError('Required value')
  return {
    schedulerName,
    percentageOfNodesToScore: parsePercentage(field.get('percentageOfNodesToScore'), percentage),
    plugins: parseProfilePlugins(field.get('plugins'), outOfTree),
    args: parsePluginConfig(field.get('pluginConfig')),
    ...(outOfTree.customPlugins.length > 0 && { customPlugins: outOfTree.customPlugins }),
  }
}
const parsePercentage = (field: ConfigFieldReader, fallback: number): number =>
  field.isPresent ? field.integerInRange(0, 100, 'not in valid range [0-100]', fallback) : fallback

const REMOVED_PLUGINS = ['AzureDiskLimits', 'CinderLimits', 'EBSLimits', 'GCEPDLimits']

function parsePluginConfig(field: ConfigFieldReader): SchedulerPluginArgs {
  let args = DEFAULT_PLUGIN_ARGS
  const seen = new Set<string>()
  for (const item of field.items()) {
    item.rejectUnknownFields('name', 'args')
    const name = item.get('name').string('')
    if (seen.has(name)) item.reportError(`Duplicate value: "${name}"`)
    seen.add(name)
    if (REMOVED_PLUGINS.includes(name))
      item.reportError(
        `Invalid value: "${name}": was invalid in version "${API_VERSION}" (${KIND} is version "${API_VERSION}")`,
      )
    const parser = getOwnProperty(PLUGIN_ARGS_PARSERS, name)
    if (parser !== undefined) args = { ...args, [name]: parser(item.get('args')) }
  }
  return args
}

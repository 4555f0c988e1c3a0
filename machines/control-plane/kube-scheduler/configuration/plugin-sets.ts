/**
 * Merges a profile's enabled and disabled plugins with the defaults (`mergePlugins` in apis/config/v1,
 * `expandMultiPointPlugins` in framework/runtime).
 */

import { getOwnProperty } from '#base/collections/own-property'
import {
  DEFAULT_SCHEDULER_PLUGINS,
  type EnabledPlugin,
  EXTENSION_POINTS_BY_PLUGIN,
  SCHEDULER_EXTENSION_POINTS,
  type SchedulerExtensionPoint,
  type SchedulerProfile,
} from '../framework/profile.ts'
import type { CustomSchedulerPlugin } from '../plugins/custom.ts'
import type { ConfigFieldReader } from './field-reader.ts'

interface PluginSet {
  readonly enabled: readonly EnabledPlugin[]
  readonly disabled: readonly string[]
}

export interface OutOfTreePlugins {
  /** The names of the Permit plugins, which a profile must enable. */
  readonly permitPlugins: readonly string[]
  /** The Filter and Score plugins, which follow the default plugins unless a profile disables them. */
  readonly customPlugins: readonly CustomSchedulerPlugin[]
}

const CUSTOM_EXTENSION_POINTS = ['filter', 'score'] as const

export function parseProfilePlugins(
  field: ConfigFieldReader,
  { permitPlugins, customPlugins }: OutOfTreePlugins,
): SchedulerProfile['plugins'] {
  field.rejectUnknownFields('multiPoint', ...SCHEDULER_EXTENSION_POINTS)
  const registry: PluginRegistry = {
    ...EXTENSION_POINTS_BY_PLUGIN,
    ...Object.fromEntries(permitPlugins.map((name) => [name, ['permit']])),
    ...Object.fromEntries(
      customPlugins.map((plugin) => [plugin.name, CUSTOM_EXTENSION_POINTS.filter((point) => plugin[point])]),
    ),
  }
  const defaults = [...DEFAULT_SCHEDULER_PLUGINS, ...customPlugins.map(({ name, weight = 1 }) => ({ name, weight }))]
  const multiPoint = mergePlugins(defaults, parsePluginSet(field.get('multiPoint'), registry))
  const parsed = SCHEDULER_EXTENSION_POINTS.map((point) => {
    return [
      point,
      expandExtensionPoint(point, parsePluginSet(field.get(point), registry, point), multiPoint, registry),
    ] as const
  })
  const plugins = Object.fromEntries(parsed) as unknown as SchedulerProfile['plugins']
  if (plugins.queueSort.length !== 1)
    field.get('queueSort').reportError(`one queue sort plugin is required, not ${plugins.queueSort.length}`)
  if (plugins.bind.length === 0) field.get('bind').reportError('at least one bind plugin is needed')
  return plugins
}

type PluginRegistry = typeof EXTENSION_POINTS_BY_PLUGIN

function parsePluginSet(
  field: ConfigFieldReader,
  registry: PluginRegistry,
  point?: SchedulerExtensionPoint,
): PluginSet {
  field.rejectUnknownFields('enabled', 'disabled')
  const enabled = field.get('enabled').items()
  const parsed = enabled.map((item) => {
    item.rejectUnknownFields('name', 'weight')
    const name = item.get('name').string('')
    const points = getOwnProperty(registry, name)
    if (points === undefined) item.reportError(`plugin "${name}" does not exist`)
    else if (point !== undefined && !points.includes(point))
      item.reportError(`plugin "${name}" does not extend ${point}`)
    return { name, weight: item.get('weight').integer(0) }
  })
  const seen = new Set<string>()
  parsed.forEach(({ name }, i) => {
    if (seen.has(name)) (enabled[i] as ConfigFieldReader).reportError(`plugin "${name}" already registered`)
    seen.add(name)
  })
  return {
    enabled: parsed,
    disabled: field
      .get('disabled')
      .items()
      .map((item) => item.rejectUnknownFields('name', 'weight').get('name').string('')),
  }
}

/** A default plugin that is enabled explicitly keeps its default position. */
function mergePlugins(defaults: readonly EnabledPlugin[], { enabled, disabled }: PluginSet): readonly EnabledPlugin[] {
  const enabledByName = new Map(enabled.map((plugin) => [plugin.name, plugin]))
  const remainingDefaults = disabled.includes('*') ? [] : defaults.filter(({ name }) => !disabled.includes(name))
  const names = new Set(remainingDefaults.map(({ name }) => name))
  return [
    ...remainingDefaults.map((plugin) => enabledByName.get(plugin.name) ?? plugin),
    ...enabled.filter(({ name }) => !names.has(name)),
  ]
}

/**
 * Orders plugins as upstream does: MultiPoint overrides, other MultiPoint plugins, then plugins enabled only at this
 * point.
 */
function expandExtensionPoint(
  point: SchedulerExtensionPoint,
  { enabled, disabled }: PluginSet,
  multiPoint: readonly EnabledPlugin[],
  registry: PluginRegistry,
): readonly EnabledPlugin[] {
  if (disabled.includes('*')) return enabled
  const enabledNames = new Set(enabled.map(({ name }) => name))
  const multiPointNames = new Set(multiPoint.filter(({ name }) => !disabled.includes(name)).map(({ name }) => name))
  const others = multiPoint.filter(
    ({ name }) =>
      multiPointNames.has(name) && !enabledNames.has(name) && getOwnProperty(registry, name)?.includes(point),
  )
  const overriding = enabled.filter(({ name }) => multiPointNames.has(name))
  return [...overriding, ...others, ...enabled.filter(({ name }) => !multiPointNames.has(name))]
}

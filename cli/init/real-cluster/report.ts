/** What `orrery init --from` says about the real cluster, and about the lines of an existing config file that differ. */

import { deepEqual } from '#base/collections/equality'
import { parseConfig } from '#runtime/cluster/config/config'
import { resolveProvidedObjects } from '#runtime/cluster/install/provided'
import { escapeUnprintable } from '../../common/literals.ts'
import type { ConfigFile } from '../../input/config.ts'
import { type ClusterSettings, isList, type Setting, toClusterOptions } from '../cluster-settings.ts'
import { type ConfigContent, formatSettings } from '../config-file.ts'
import { listExternalHosts } from '../external-hosts.ts'
import type { Application } from '../read-application.ts'
import { CLASS_OPTIONS } from './classes.ts'
import { acceptsPods } from './node-traits.ts'
import { findRealVersion } from './nodes.ts'
import { listLackingKinds, type RealObjects } from './read.ts'

export function describeRealCluster(real: RealObjects, { nodePools = [] }: ClusterSettings): string[] {
  const lacking = listLackingKinds(real)
  const version = findRealVersion(real.nodes)
  const hasOnlyClosedNodes = real.nodes.length > 0 && !real.nodes.some(acceptsPods)
  const lines = [
    lacking.length > 0 &&
      `The file of --from has no ${lacking.join(', ')}, so init has guessed those from the manifests.`,
    hasOnlyClosedNodes && 'No real node accepts ordinary pods, so init has guessed the nodes from the manifests.',
    version?.isExact === false && `The version differs: ${version.reason}.`,
    ...nodePools.map(({ value, reason, isGuessed }) => isGuessed && `The node pool ${value.name} is ${reason}`),
  ]
  return lines.flatMap((line) => (line ? escapeUnprintable(line) : []))
}

/** Returns the lines to remove and to add, as in a diff. A list has only the entries that differ. */
function diffSetting(key: string, setting: Setting | undefined, wanted: unknown, written: unknown): string[] {
  const format = (sign: string, value: Setting) => formatSettings({ [key]: value }).map((line) => `${sign} ${line}`)
  const toSetting = (value: unknown) => (Array.isArray(value) ? value.map((each) => ({ value: each })) : { value })
  const certain = setting && isList(setting) ? setting.filter(({ isDoubtful }) => !isDoubtful) : setting
  if (certain && isList(certain) && Array.isArray(wanted) && Array.isArray(written) && wanted.length > 0) {
    const removed = written.filter((value) => !wanted.some((each) => deepEqual(each, value)))
    const added = certain.filter((_, i) => !written.some((each) => deepEqual(each, wanted[i])))
    const lines = [...format('-', toSetting(removed)).slice(1), ...format('+', added).slice(1)]
    return lines.length > 0 ? [`  ${key}:`, ...lines] : []
  }
  if (deepEqual(wanted, written)) return []
  return [...(written === undefined ? [] : format('-', toSetting(written))), ...(certain ? format('+', certain) : [])]
}

/** Lists the entries of `provided` and `externalHosts` that declare what the real cluster decides. */
function diffDeclarations(config: ConfigContent, existing: ConfigFile, application: Application, real: RealObjects) {
  const { manifests, profile, settings } = application
  const isListed = (id: string) =>
    config.realOptions?.some((each) => each === CLASS_OPTIONS.get(id.split('/')[0] ?? ''))
  const objects = resolveProvidedObjects(existing.application.provided ?? {}, manifests, profile, settings.namespace)
    .filter(({ id, isDefined }) => !isDefined && isListed(id))
    .map(({ text }) => `-   ${text}: []`)
  const hosts = listExternalHosts(manifests, real.services, [])
    .filter(
      ({ value, isDoubtful }) =>
        real.services.length > 0 && isDoubtful && existing.values.externalHosts?.includes(value),
    )
    .map(({ value }) => `-   - ${value}`)
  return [
    ...(hosts.length > 0 ? ['  externalHosts:', ...hosts] : []),
    ...(objects.length > 0 ? ['  provided:', ...objects] : []),
  ].map(escapeUnprintable)
}

/** Returns no line if the file agrees with the real cluster. */
export function describeDifferences(
  config: ConfigContent,
  existing: ConfigFile,
  application: Application,
  real: RealObjects,
): string[] {
  const { cluster, realOptions = [] } = config
  // Parsing gives both sides the same form, for example of a taint.
  const wanted = parseConfig(toClusterOptions(cluster)).values
  const lines = [
    ...realOptions.flatMap((key) => diffSetting(key, cluster[key], wanted[key], existing.values[key])),
    ...diffDeclarations(config, existing, application, real),
  ]
  if (lines.length === 0) return []
  return [
    `${existing.file} differs from your cluster. Remove the lines with "-", and add those with "+":`,
    '',
    ...lines,
  ]
}

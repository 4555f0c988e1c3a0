/** Observes the lifecycle of a kind in the inputs of `orrery draw --lifecycle`: a run, a recording or watch logs. */
import { type ApiProfile, findResourceByAlias, type ResourceInfo } from '#api/schema/schema'
import { findNearestName } from '#base/collections/nearest'
import { type ObjectVersion, StateTracker } from '#inspection/lifecycle/history'
import { ABSENT, NO_STATUS } from '#inspection/lifecycle/states'
import { listTracedVersions } from '#inspection/lifecycle/trace'
import type { RunFilter } from '#inspection/run-filter'
import type { ClusterTrace } from '#inspection/trace'
import type { ApiObject } from '#protocol/objects'
import { ObservedLifecycle } from '#testing/lifecycle/observe'
import { InvalidInputError } from '../errors.ts'
import { type ConfigFlag, getConfiguredProfile, withConfig } from '../input/config.ts'
import { formatLogName, isWatchLog, readWatchLog } from '../input/watch-log.ts'
import { printErrorLine } from '../output/terminal.ts'
import { loadStateFunction } from './state-function.ts'

/**
 * @param loadTrace Runs the inputs, unless they are watch logs.
 * @throws {InvalidInputError} When the kind is unknown, or none of its objects changed its state.
 */
export async function loadLifecycle(
  resource: string,
  inputs: readonly string[],
  { state, loadedConfig, ...filter }: ConfigFlag & RunFilter & { readonly state?: string },
  loadTrace: () => Promise<ClusterTrace>,
): Promise<ObservedLifecycle> {
  if (inputs.length === 0)
    throw new InvalidInputError(
      'no input to draw the lifecycle from: pass manifests or a scenario to run, or a recording or watch log to read',
    )
  const logs = inputs.filter(isWatchLog)
  if (logs.length > 0 && logs.length < inputs.length)
    throw new InvalidInputError(`${formatLogName(String(logs[0]))} is a watch log; name either watch logs or a run`)
  const tracker = new StateTracker(await loadStateFunction(state))
  const profile = getConfiguredProfile(withConfig({}, loadedConfig))
  const versions =
    logs.length > 0 ? readLogs(resource, logs, profile) : readTrace(resource, await loadTrace(), profile, filter)
  let lifecycle: ObservedLifecycle | undefined
  for await (const version of versions) {
    lifecycle ??= new ObservedLifecycle(version.object.kind)
    for (const change of tracker.add(version)) lifecycle.add(change)
  }
  const isFiltered = (filter.object ?? filter.actors ?? filter.fromMs ?? filter.toMs) !== undefined
  if (isFiltered && !lifecycle?.transitions.length)
    throw new InvalidInputError(`the filter matches no change in the state of ${resource}`)
  if (lifecycle === undefined)
    throw new InvalidInputError(`the history has no ${resource}, so there is nothing to draw`)
  if (lifecycle.transitions.some(({ from, to }) => from !== ABSENT || to !== NO_STATUS)) return lifecycle
  const states = Object.keys(lifecycle.config.states).filter((name) => name !== ABSENT)
  const advice = states.includes(NO_STATUS) ? '. If neither a phase nor conditions show the state, use --state' : ''
  throw new InvalidInputError(`the ${resource} never changed their state (${states.join(', ')})${advice}`)
}

function readTrace(resource: string, trace: ClusterTrace, profile: ApiProfile, filter: RunFilter): ObjectVersion[] {
  const traced = [...trace.resources.values()]
  const info =
    findResourceByAlias(profile, resource) ?? traced.find((each) => listAliases(each).includes(resource.toLowerCase()))
  if (info !== undefined) return listTracedVersions(trace, info.name, filter)
  const nearest = findNearestName(
    resource,
    [...traced, ...profile.resources].map(({ plural }) => plural),
  )
  throw new InvalidInputError(
    `unknown kind "${resource}", or the run has none of its objects; did you mean ${nearest}?`,
  )
}

const listAliases = ({ name, plural, kind, shortNames = [] }: ResourceInfo): string[] => [
  name,
  plural,
  kind.toLowerCase(),
  ...shortNames,
]

async function* readLogs(
  resource: string,
  files: readonly string[],
  profile: ApiProfile,
): AsyncGenerator<ObjectVersion> {
  const builtInKind = findResourceByAlias(profile, resource)?.kind
  const otherKinds = new Set<string>()
  let hasMatched = false
  for (const file of files) {
    for await (const entry of readWatchLog(file)) {
      if ('gap' in entry)
        printErrorLine(`${formatLogName(file)}:${entry.line}: ${entry.gap}; transitions may be missing`)
      else if (entry.version.object.kind === builtInKind || matchesKind(resource, entry.version.object)) {
        hasMatched = true
        yield entry.version
      } else otherKinds.add(entry.version.object.kind)
    }
  }
  if (!hasMatched && otherKinds.size > 0)
    throw new InvalidInputError(`the log has no "${resource}"; use --lifecycle ${[...otherKinds].join(' or ')}`)
}

/** Whether `resource` names the object's kind. A watch log has no discovery data, so regular plurals are tried. */
function matchesKind(resource: string, { kind }: ApiObject): boolean {
  const singular = kind.toLowerCase()
  const [name = ''] = resource.toLowerCase().split('.')
  return [singular, `${singular}s`, `${singular}es`, singular.replace(/y$/, 'ies')].includes(name)
}

/** Observes the lifecycle of a kind in the inputs of `orrery draw --lifecycle`: a run, a recording or watch logs. */
import { type ApiProfile, findResourceByAlias } from '#api/schema/schema'
import type { ApiObject } from '#protocol/objects'
import type { RunFilter } from '#runtime/inspection/changes/run-filter'
import type { ObjectVersion } from '#runtime/inspection/lifecycle/history'
import type { ClusterTrace } from '#runtime/inspection/trace/trace'
import { LifecycleBuilder, loadTracedLifecycle } from '#runtime/testing/lifecycle/load'
import type { ObservedLifecycle } from '#runtime/testing/lifecycle/observe'
import { InvalidInputError } from '../../common/errors.ts'
import { type ConfigFlag, getConfiguredProfile, withConfig } from '../../input/config.ts'
import { hasConfiguredManifests } from '../../input/configured-manifests.ts'
import { formatLogName, isWatchLog, readWatchLog } from '../../input/watch-log.ts'
import { printErrorLine } from '../../output/terminal.ts'
import { loadStateFunction } from '../test-files/state-function.ts'

/**
 * @param loadTrace Runs the inputs, unless they are watch logs.
 * @throws {InvalidInputError} When the inputs are neither a run nor watch logs of the kind.
 * @throws {DiagramOptionsError} When the kind is unknown, or none of its objects changed its state.
 */
export async function loadLifecycle(
  resource: string,
  inputs: readonly string[],
  { state, loadedConfig }: ConfigFlag & { readonly state?: string },
  loadRun: () => Promise<{ readonly trace: ClusterTrace; readonly filter: RunFilter }>,
): Promise<ObservedLifecycle> {
  if (inputs.length === 0 && !hasConfiguredManifests({ loadedConfig }))
    throw new InvalidInputError(
      'no input to draw the lifecycle from: pass manifests or a scenario to run, or a recording or watch log to read',
    )
  const logs = inputs.filter(isWatchLog)
  if (logs.length > 0 && logs.length < inputs.length)
    throw new InvalidInputError(`${formatLogName(String(logs[0]))} is a watch log; name either watch logs or a run`)
  const stateFunction = await loadStateFunction(state)
  if (logs.length === 0) {
    const { trace, filter } = await loadRun()
    return loadTracedLifecycle(trace, resource, filter, stateFunction)
  }
  const profile = getConfiguredProfile(withConfig({}, loadedConfig))
  const builder = new LifecycleBuilder(resource, stateFunction)
  for await (const version of readLogs(resource, logs, profile)) builder.add(version)
  return builder.finish()
}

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

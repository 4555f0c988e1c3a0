/**
 * Warns of `paths` in `dependsOn` that seem to be meant for a request or a probe, but do not apply to it. `dependsOn`
 * lists the servers that a simulated container calls, and `paths` limits a call to the incoming requests with those
 * paths.
 */

import type { ContainerContext } from '#machines/container/container-context'
import { isCalledFor } from '#machines/container/dependencies/rules'
import type { Pod } from '#protocol/objects'
import type { Packet } from '#protocol/packet'
import type { TraceSink } from '#runtime/actor-system/observation/trace'
import type { Cluster } from '#runtime/cluster/cluster'
import { listContainers as listContainerSpecs } from '#runtime/cluster-state/queries/pod-templates'
import { listContainers } from '#runtime/cluster-state/queries/programs'
import type { WarningInput } from '../verdict.ts'
import { isTestRequest } from './assumed-successes.ts'

const matchesAnyPattern = (paths: readonly string[], target: string): boolean =>
  isCalledFor({ paths }, { target }, false)

/** Returns a trace observer that warns of a pattern such as `/cache` if the test requests only `/cache/a`. */
export function watchUnmatchedPaths({ system }: Cluster): { sink: TraceSink; listWarnings(): WarningInput[] } {
  // A pattern that has matched is mapped to undefined.
  const warnings = new Map<string, WarningInput | undefined>()
  const sink: TraceSink = ({ machine, event, at }, { before }) => {
    if (machine !== 'container' || event.type !== 'packet' || before === undefined) return
    const { dependencies, config } = before.context as ContainerContext
    const packet = event as Packet
    const workload = config.origin?.object
    if (dependencies === undefined || workload === undefined || packet.payload.kind !== 'http') return
    const path = packet.payload.path.replace(/\?.*/, '')
    for (const { destination, paths = [] } of dependencies.declared)
      for (const pattern of paths.filter((each) => !each.includes('*'))) {
        const property = `calls of ${workload} to ${destination} for ${pattern}`
        if (matchesAnyPattern([pattern], path)) warnings.set(property, undefined)
        const wider = pattern.replace(/\/?$/, '/*')
        if (warnings.has(property) || !matchesAnyPattern([wider], path)) continue
        const isCalled = dependencies.declared.some(
          (each) => each.destination === destination && isCalledFor(each, { target: path }, false),
        )
        if (isCalled || !isTestRequest(system, packet)) continue
        const message = `${workload} did not call ${destination} for ${path}, because '${pattern}' in its dependsOn matches only that exact path, which the test never requested.`
        warnings.set(property, {
          id: `undeclared-dependency:${workload}`,
          property,
          object: workload,
          atMs: at,
          message,
          why: `A request for ${path} therefore succeeds in the simulator even if ${destination} is down.`,
          fix: `to include the paths below '${pattern}', add '${wider}' to paths.`,
        })
      }
  }
  return { sink, listWarnings: () => [...warnings.values()].filter((each) => each !== undefined) }
}

/** Applies `checkProbes` to all containers, and returns one warning for each probe of a workload, not of each pod. */
export function listUnsimulatedProbeWarnings(cluster: Cluster): WarningInput[] {
  const warnings = (cluster.reader.list('pods') as Pod[]).flatMap((pod) =>
    listContainers(cluster.system, pod).flatMap((container) => checkProbes(cluster, pod, container)),
  )
  return [...new Map(warnings.map((each) => [each.property, each])).values()]
}

/** Warns of an exec probe such as `./check /ready` that is not simulated, and so skips the calls for `/ready`. */
function checkProbes(cluster: Cluster, pod: Pod, { config, dependencies }: ContainerContext): WarningInput[] {
  const workload = config.origin?.object
  if (dependencies === undefined || workload === undefined) return []
  const { name } = config.metadata
  const spec = listContainerSpecs(pod.spec).find((each) => each.name === name)
  return (['startupProbe', 'readinessProbe', 'livenessProbe'] as const).flatMap((probe) => {
    const words = spec?.[probe]?.exec?.command?.join(' ').split(/[\s'";|&]+/)
    if (words === undefined) return []
    const program = cluster.assumptions.find(
      ({ feature, object, detail = '' }) =>
        feature === 'unknown-program' && object === workload && words.includes(detail),
    )?.detail
    if (program === undefined) return []
    const args = words.slice(words.indexOf(program) + 1)
    const mentionedPaths = args.flatMap((arg) => /\/[^?]*/.exec(arg.replace('://', ''))?.[0] ?? [])
    return dependencies.declared.flatMap(({ destination, paths = [] }): WarningInput[] => {
      const path = mentionedPaths.find((each) => matchesAnyPattern(paths, each))
      if (path === undefined) return []
      const property = `the ${probe} of container ${name} of ${workload}`
      return [
        {
          id: `undeclared-dependency:${workload}`,
          property,
          object: workload,
          atMs: cluster.clock.now,
          message: `The ${probe} of container ${name} of ${workload} runs ${program}, which the simulator cannot run.`,
          why: `The probe was assumed to succeed. It never requests ${path}, and so succeeds even if ${destination} is down.`,
          fix: 'to test that dependency, use an httpGet probe, curl or wget.',
        },
      ]
    })
  })
}

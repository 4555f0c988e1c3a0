/** Converts what a user says about an image to the milliseconds and bytes of the simulation. */

import { toMilliseconds } from '#actor-model/contract'
import { memoizeByIdentity } from '#base/collections/memoize-by-identity'
import { ASSUMED_RUN_MS, type ContainerDependency, type ImageProfile } from '#protocol/workload'
import type { ImageBehaviour } from './image-behaviour.ts'
import { parseMilliValue, parseQuantityValue } from './quantity.ts'

type Behaviour = Partial<ImageBehaviour>
export type Dependency = NonNullable<ImageBehaviour['dependsOn']>[number]

const DEFAULT_TERM_MS = 10
const OOM_EXIT_CODE = 137

const convert = <From, To>(value: From | undefined, to: (value: From) => To): To | undefined =>
  value === undefined ? undefined : to(value)

/** Returns only the fields that `behaviour` determines, so that the others can come from another profile. */
export function toImageProfile(behaviour: Behaviour): Partial<ImageProfile> {
  const profile: { readonly [Key in keyof ImageProfile]-?: ImageProfile[Key] | undefined } = {
    image: behaviour.image,
    command: behaviour.command,
    program: behaviour.program,
    standIn: behaviour.standIn,
    sizeBytes: convert(behaviour.size, parseQuantityValue),
    pullMs: convert(behaviour.pullTime, toMilliseconds),
    pull: behaviour.pull,
    preloaded: behaviour.preloaded,
    user: behaviour.user,
    entrypoint: behaviour.entrypoint,
    toolsOnly: behaviour.toolsOnly,
    startMs: convert(behaviour.startAfter, toMilliseconds),
    readyAfterMs: convert(behaviour.readyAfter, toMilliseconds),
    exits: toExit(behaviour),
    logs: toLogs(behaviour),
    serves: behaviour.serves,
    onTerm: toShutdown(behaviour),
    closesOnTerm: behaviour.closesOnTerm,
    assumesPartialCluster: behaviour.assumesPartialCluster,
    health: toHealthChanges(behaviour),
    memoryBytes: convert(behaviour.memory, parseQuantityValue),
    diskBytes: convert(behaviour.disk, parseQuantityValue),
    cpuMillis: convert(behaviour.cpu, parseMilliValue),
    requestMs: convert(behaviour.requestTime, toMilliseconds),
    requestCpuMs: convert(behaviour.cpuPerRequest, toMilliseconds),
    dependsOn: behaviour.dependsOn?.map(toDependency),
    creates: behaviour.creates,
    labels: behaviour.labels,
  }
  return Object.fromEntries(Object.entries(profile).filter(([, value]) => value !== undefined))
}

/** Converts the option `images`. Values are cached by the identity of the result, so one list gives one result. */
export const toImageProfiles = memoizeByIdentity((images: readonly ImageBehaviour[]): readonly ImageProfile[] =>
  images.map((behaviour) => ({ image: behaviour.image, ...toImageProfile(behaviour) })),
)

function toExit({ exitAfter, exitCode, oomAfter }: Behaviour): ImageProfile['exits'] {
  if (oomAfter !== undefined) return { afterMs: toMilliseconds(oomAfter), code: OOM_EXIT_CODE, oomKilled: true }
  if (exitAfter === 'never') return 'never'
  if (exitAfter === undefined && exitCode === undefined) return undefined
  return { afterMs: toMilliseconds(exitAfter ?? ASSUMED_RUN_MS), code: exitCode ?? 0 }
}

function toShutdown({ termAfter, termCode, ignoresTerm }: Behaviour): ImageProfile['onTerm'] {
  if (ignoresTerm === true) return 'ignored'
  if (termAfter === undefined && termCode === undefined && ignoresTerm === undefined) return undefined
  return { afterMs: toMilliseconds(termAfter ?? DEFAULT_TERM_MS), ...(termCode !== undefined && { code: termCode }) }
}

const HEALTH_BY_KEY = [
  ['failsAfter', 'failing'],
  ['hangsAfter', 'unresponsive'],
  ['refusesAfter', 'connection-refused'],
  ['recoversAfter', 'healthy'],
] as const

function toHealthChanges(behaviour: Behaviour): ImageProfile['health'] {
  if (behaviour.health !== undefined)
    return behaviour.health.map(({ after, is }) => ({ afterMs: toMilliseconds(after), is }))
  const changes = HEALTH_BY_KEY.flatMap(([key, is]) => {
    const after = behaviour[key]
    return after === undefined ? [] : [{ afterMs: toMilliseconds(after), is }]
  })
  return changes.length === 0 ? undefined : changes.sort((a, b) => a.afterMs - b.afterMs)
}

function toLogs({ log, logs }: Behaviour): ImageProfile['logs'] {
  if (log !== undefined) return [{ afterMs: 0, text: log.endsWith('\n') ? log : `${log}\n` }]
  return logs?.map(({ after, ...entry }) => ({ afterMs: toMilliseconds(after), ...entry }))
}

function toDependency(dependency: Dependency): string | ContainerDependency {
  if (typeof dependency === 'string') return dependency
  const { timeout, ...others } = dependency
  return timeout === undefined ? others : { ...others, timeoutMs: toMilliseconds(timeout) }
}

/**
 * Aims random faults at the user's code. A fault with `aim` gets its target only when it starts, so it
 * still hits after shrinking has removed earlier faults, and thereby changed times and the names of pods.
 */

import { deriveRandom } from '#actor-model/contract'
import { toControllerUser } from '#client/controller/service-account'
import { toActorUser } from '#protocol/kubectl'
import { toPodKey, toPodName } from '#runtime/cluster-state/names/pod-name'
import type { ClusterHosts } from '#runtime/cluster-state/topology/node-membership'
import type { RandomChoices } from './definition.ts'
import { chooseApiServerToFreeze } from './kinds/caches.ts'
import { type Fault, type FaultKind, getFaultDefinition, getTrigger } from './kinds.ts'
import { createRandomChoices } from './random-choices.ts'
import { toUserFilter } from './targets.ts'
import { type ClientTarget, listTargets, type ProgramTarget, type Target, type UserCode } from './user-code.ts'

interface AimContext {
  readonly kind: FaultKind
  readonly random: RandomChoices
}

/** Returns the fields with which a fault hits the target. */
type Aim<T = Target> = (target: T, context: AimContext) => object

const pickFields = ({ kind, random }: AimContext) => getFaultDefinition(kind).pickRandom?.(random)

const atProcess: Aim = ({ process }) => ({ process })
const atHost: Aim = ({ host }, context) => ({ ...pickFields(context), host })
const atLinks: Aim = ({ host }, context) => ({ ...pickFields(context), from: host, to: '*' })

const atPod: Aim<ProgramTarget> = ({ pod }, { kind, random }) => ({
  ...getFaultDefinition(kind).pickRandomForPods?.(random),
  pods: toPodName(pod),
})
const atContainer: Aim<ProgramTarget> = (target, context) => ({
  ...atPod(target, context),
  container: target.container,
})

const pickReflector = ({ reflectors }: ClientTarget, { random }: AimContext) => random.pick('resource', reflectors)

const atCache: Aim<ClientTarget> = (target, context) => ({ address: pickReflector(target, context).address })
const atSubscriber: Aim<ClientTarget> = (target, context) => ({ address: pickReflector(target, context).subscriber })
const atWatch: Aim<ClientTarget> = (target, context) => ({
  ...pickFields(context),
  resource: pickReflector(target, context).resource,
})

const atRequests: Aim<ClientTarget> = ({ type, name }, context) => {
  const { system, clients, verb, ...effect } = pickFields(context) as Fault<'lose-response'>
  if (system !== undefined) return { ...effect, system }
  const user = type === 'actor' ? toActorUser(name) : toControllerUser(`${name}-controller`)
  return { ...effect, user: toUserFilter(user) }
}

const CLIENT_AIMS: Partial<Record<FaultKind, Aim<ClientTarget>>> = {
  crash: atProcess,
  restart: atProcess,
  stop: atProcess,
  pause: atProcess,
  'duplicate-events': atProcess,
  partition: atLinks,
  delay: atLinks,
  reset: atLinks,
  power: atHost,
  skew: atHost,
  'stale-cache': atCache,
  'missed-event': atCache,
  resync: atSubscriber,
  'hold-watch': atWatch,
  'break-watch': atWatch,
  'fail-request': atRequests,
  'delay-request': atRequests,
  'delay-response': atRequests,
  'lose-response': atRequests,
}

/** The kinds of fault that can hit each type of code. The faults at a program's calls are fault points. */
const AIMS: { readonly [T in Target as T['type']]: Partial<Record<FaultKind, Aim<T>>> } = {
  program: {
    crash: atContainer,
    pause: atContainer,
    'fail-probe': atContainer,
    'fail-http': atContainer,
    'slow-http': atContainer,
    'consume-cpu': atContainer,
    'consume-memory': atContainer,
    'consume-disk': atContainer,
    partition: atPod,
    delay: atPod,
    'fail-dns': atPod,
    delete: atPod,
    reset: atLinks,
    power: atHost,
    shutdown: atHost,
    skew: atHost,
  },
  controller: CLIENT_AIMS,
  actor: {
    ...CLIENT_AIMS,
    'stale-restart': ({ process }, { random }) => ({
      process,
      apiserver: chooseApiServerToFreeze(random.cluster, process),
    }),
  },
}

export const canHit = (kind: FaultKind, { type }: UserCode): boolean => kind in AIMS[type]

/** Whether a fault of this kind ends the programs that it hits. */
export const isKilling = (kind: string): boolean => ['crash', 'power', 'shutdown'].includes(kind)

function canAim(cluster: ClusterHosts, fault: Fault, target: Target): boolean {
  if (!canHit(fault.kind, target)) return false
  if (target.type === 'program') return true
  // A fault that was drawn for pods, as with `--faults pods`, stays in pods.
  if ('pods' in fault) return false
  if (fault.kind === 'stale-restart') return chooseApiServerToFreeze(cluster, target.process) !== undefined
  const aim = CLIENT_AIMS[fault.kind]
  // The script's own commands leave from the workstation.
  if (aim === atHost || aim === atLinks) return target.host !== 'workstation'
  const needsWatch = aim === atCache || aim === atWatch || aim === atSubscriber || fault.kind === 'duplicate-events'
  return !needsWatch || target.reflectors.length > 0
}

/** Returns a fault as it starts now. If none of the user's code that it can hit is running, it keeps its drawn target. */
export function resolveAim(cluster: ClusterHosts, fault: Fault): Fault {
  const { aim, ...unaimed } = fault
  if (aim === undefined) return fault
  const targets = listTargets(cluster).filter((each) => canAim(cluster, fault, each))
  if (targets.length === 0) return unaimed as Fault
  const { kind, start, duration, anchor } = fault
  const random = createRandomChoices(cluster, deriveRandom(aim, 'fields'))
  // A fault that has hit a program names pods, and so has only programs to choose from when it is repeated.
  const { type } = random.pick('type', targets)
  const target = random.pick(
    'target',
    targets.filter((each) => each.type === type),
  )
  const fields = (AIMS[target.type][kind] as Aim)(target, { kind, random })
  return { kind, ...fields, start, duration, aim, anchor } as Fault
}

/**
 * Lists the user's code that a fault hits if it starts now, whether by aim or by chance.
 *
 * @param pods The pods that the fault has chosen, such as `shop/pod/web-0`.
 */
export function listHits(cluster: ClusterHosts, fault: Fault, pods: readonly string[] = []): readonly UserCode[] {
  const named = new Set<unknown>([...Object.values(fault), ...pods.map(toPodKey), getTrigger(fault)?.controller])
  const isHit = (target: Target): boolean => listNames(target, fault).some((name) => named.has(name))
  return listTargets(cluster).filter(isHit)
}

/** Lists the values by which a fault of this kind can select the target. */
function listNames(target: Target, { kind }: Fault): readonly string[] {
  const names = [target.name, target.process, target.host]
  if (target.type === 'program') return [...names, target.pod]
  const { reflectors } = target
  const watched = CLIENT_AIMS[kind] === atWatch ? reflectors.map(({ resource }) => resource) : []
  return [...names, ...reflectors.flatMap((each) => [each.address, each.subscriber]), ...watched]
}

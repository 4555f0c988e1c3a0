/**
 * Aims random faults at the user's code. A fault with `aim` gets its target and its moment only during the run, so it
 * still hits after shrinking has removed earlier faults, and thereby changed times and the names of pods.
 */
import { toControllerUser } from '#client/controller/service-account'
import type { ClusterHosts } from '#cluster-core/topology/node-membership'
import { isExternalRequest } from '#protocol/external-system'
import { deriveRandom } from '#runtime/contract'
import type { RandomChoices } from './definition.ts'
import { type Fault, type FaultAim, type FaultKind, getFaultDefinition, getTrigger } from './kinds.ts'
import { createRandomChoices } from './random-choices.ts'
import type { ServedRequest } from './targets.ts'
import { type ControllerTarget, listTargets, type ProgramTarget, type Target, type UserCode } from './user-code.ts'
import type { Work } from './work.ts'

interface AimContext {
  readonly kind: FaultKind
  readonly random: RandomChoices
  /** The call that the target has just made, if any. */
  readonly request: ServedRequest | undefined
}

/** Returns the fields with which a fault hits the target. */
type Aim<T = Target> = (target: T, context: AimContext) => object

const pickFields = ({ kind, random }: AimContext) => getFaultDefinition(kind).pickRandom?.(random)

const atProcess: Aim = ({ process }) => ({ process })
const atHost: Aim = ({ host }, context) => ({ ...pickFields(context), host })
const atLinks: Aim = ({ host }, context) => ({ ...pickFields(context), from: host, to: '*' })

const atPod: Aim<ProgramTarget> = ({ pod }, { kind, random }) => ({
  ...getFaultDefinition(kind).pickRandomForPods?.(random),
  pods: pod.replace('/', '/pod/'),
})
const atContainer: Aim<ProgramTarget> = (target, context) => ({
  ...atPod(target, context),
  container: target.container,
})

/** Prefers the resource that the controller is writing, so that it does not see its own write. */
function pickCachedResource({ reflectors }: ControllerTarget, { request, random }: AimContext): string {
  const isCached = request !== undefined && !isExternalRequest(request) && reflectors.has(request.resource)
  return isCached ? request.resource : random.pick('resource', [...reflectors.keys()])
}

const atCache: Aim<ControllerTarget> = (target, context) => ({
  address: target.reflectors.get(pickCachedResource(target, context)) ?? target.address,
})
const atWatch: Aim<ControllerTarget> = (target, context) => ({
  ...pickFields(context),
  resource: pickCachedResource(target, context),
})

const atRequests: Aim<ControllerTarget> = ({ name }, context) => {
  const { request } = context
  const { system, clients, verb, ...effect } = pickFields(context) as Fault<'lose-response'>
  if (request !== undefined && isExternalRequest(request)) return { ...effect, system: request.system }
  return { ...effect, user: (request?.user ?? toControllerUser(`${name}-controller`)).name }
}

/** The kinds of fault that can hit each type of code. The faults at a program's calls have their own generator. */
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
  controller: {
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
    resync: ({ address }) => ({ address }),
    'hold-watch': atWatch,
    'break-watch': atWatch,
    'fail-request': atRequests,
    'delay-request': atRequests,
    'delay-response': atRequests,
    'lose-response': atRequests,
  },
  // Nothing restarts a spawned actor, so after a crash even a correct one would never finish.
  actor: { pause: atProcess },
}

export const canHit = (kind: FaultKind, { type }: UserCode): boolean => kind in AIMS[type]

/** Whether a fault of this kind ends the programs that it hits. */
export const isKilling = (kind: string): boolean => ['crash', 'power', 'shutdown'].includes(kind)

/** A fault that was drawn for pods, as with `--faults pods`, stays in pods. */
export const canAim = (fault: Fault, code: UserCode): boolean =>
  canHit(fault.kind, code) && (code.type === 'program' || !('pods' in fault))

/** Returns whether `work` is of the sort for which an aimed fault waits. */
export function isAwaitedWork(fault: Fault, { after }: FaultAim, work: Work): boolean {
  if (!canAim(fault, work.target)) return false
  if (after === 'message') return true
  if (work.isRead) return false
  // Only programs serve requests.
  return after === 'write' || work.type === 'response' || work.target.type !== 'program'
}

/** Enough for a program to receive the response to its call, and to act on it. */
const RESPONSE_TIME_MS = 100

/**
 * Returns how long after `work` a fault starts. A program that is paused during a call wakes up to a timeout, and starts
 * over. Half of the pauses therefore let the call finish, so that the program goes on with what it knew before.
 */
export function getLagMs({ kind }: Fault, { random }: FaultAim, work: Work): number {
  const isPauseInCall = kind === 'pause' && work.type === 'call' && work.target.type === 'program'
  return isPauseInCall && deriveRandom(random, 'lag') % 2 === 0 ? RESPONSE_TIME_MS : 0
}

/**
 * Returns an aimed fault as it starts now: at the code that has done `work`, or else at any running code. If there is
 * none, the fault keeps the target with which it was drawn.
 */
export function resolveAim(cluster: ClusterHosts, fault: Fault, work?: Work): Fault {
  const { kind, aim, duration } = fault
  if (aim === undefined) return fault
  const targets = work ? [work.target] : listTargets(cluster).filter((each) => canAim(fault, each))
  const start = Math.floor(cluster.system.now)
  if (targets.length === 0) return { ...fault, start }
  const random = createRandomChoices(cluster, deriveRandom(aim.random, 'fields'))
  const target = random.pick('target', targets)
  const fields = (AIMS[target.type][kind] as Aim)(target, { kind, random, request: work?.request })
  return { kind, ...fields, start, duration, aim } as Fault
}

/** Returns the fault `delayMs` later. Its `start` must be a number. */
export function postponeFault(fault: Fault, delayMs: number): Fault {
  const { aim } = fault
  const start = Number(fault.start) + delayMs
  if (aim === undefined) return { ...fault, start }
  return { ...fault, start, aim: { ...aim, fromMs: aim.fromMs + delayMs, untilMs: aim.untilMs + delayMs } }
}

/**
 * Lists the user's code that a fault hits if it starts now, whether by aim or by chance.
 *
 * @param pods The pods that the fault has chosen, as `namespace/name`.
 */
export function listHits(cluster: ClusterHosts, fault: Fault, pods: readonly string[] = []): readonly UserCode[] {
  const named = new Set<unknown>([...Object.values(fault), ...pods, getTrigger(fault)?.controller])
  const isHit = (target: Target): boolean => listNames(target, fault).some((name) => named.has(name))
  return listTargets(cluster).filter(isHit)
}

/** Lists the values by which a fault of this kind can select the target. */
function listNames(target: Target, { kind }: Fault): readonly string[] {
  const names = [target.name, target.process, target.host]
  if (target.type === 'actor') return names
  if (target.type === 'program') return [...names, target.pod]
  const watched = AIMS.controller[kind] === atWatch ? target.reflectors.keys() : []
  return [...names, target.address, ...target.reflectors.values(), ...watched]
}

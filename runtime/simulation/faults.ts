/** The faults of a simulation without Kubernetes, in terms of the actor system's operations. */
import type { ActorSystem, ExternalOperation } from '../actor-system.ts'
import { type Address, getAddressHost } from '../address.ts'
import { assertKnownOptions } from './options.ts'

/**
 * A fault, or the end of one. `process` is the `id` of a handle that `spawn` returned; the other fields name hosts.
 *
 * - `crash` ends a process, and `restart` starts it again from its input, crashing it first if it runs. Its disk stays.
 * - `pause` holds a process's messages and timers until `resume`.
 * - `powerOff` ends a host's processes, and each disk keeps only `survivingWrites` unsynced writes (default 0).
 *   `powerOn` starts the processes again.
 * - `partition` holds the messages between two hosts until `heal`. After 45 s they are lost.
 * - `reset` loses the messages that are in flight between two hosts.
 * - `delay` adds latency in one direction; 0 removes it.
 */
export type SimulationFault =
  | { readonly op: 'crash' | 'restart' | 'pause' | 'resume'; readonly process: Address }
  | { readonly op: 'powerOff'; readonly host: string; readonly survivingWrites?: number }
  | { readonly op: 'powerOn'; readonly host: string }
  | { readonly op: 'partition' | 'heal'; readonly from: string; readonly to: string; readonly oneWay?: boolean }
  | { readonly op: 'reset'; readonly from: string; readonly to: string }
  | { readonly op: 'delay'; readonly from: string; readonly to: string; readonly ms: number }

type SpawnOperation = Extract<ExternalOperation, { op: 'spawn' }>

const REQUIRED_FIELDS: Readonly<Record<SimulationFault['op'], readonly string[]>> = {
  crash: ['process'],
  restart: ['process'],
  pause: ['process'],
  resume: ['process'],
  powerOff: ['host'],
  powerOn: ['host'],
  partition: ['from', 'to'],
  heal: ['from', 'to'],
  reset: ['from', 'to'],
  delay: ['from', 'to'],
}

const OTHER_FIELDS: Readonly<Partial<Record<SimulationFault['op'], readonly string[]>>> = {
  powerOff: ['survivingWrites'],
  partition: ['oneWay'],
  heal: ['oneWay'],
  delay: ['ms'],
}

/** Returns how each process was last started, by address. */
const listSpawns = ({ recordedOperations }: ActorSystem): ReadonlyMap<Address, SpawnOperation> =>
  new Map(
    recordedOperations.flatMap(({ operation }) => (operation.op === 'spawn' ? [[operation.address, operation]] : [])),
  )

/** @throws {TypeError} When the fault is invalid, or names a process or host that the system has never had. */
export function assertValidFault(system: ActorSystem, fault: SimulationFault): void {
  if (!Object.hasOwn(REQUIRED_FIELDS, fault?.op))
    throw new TypeError(
      `${JSON.stringify(fault)} is not a fault; "op" is one of ${Object.keys(REQUIRED_FIELDS).join(', ')}`,
    )
  assertKnownOptions(fault.op, fault, ['op', ...REQUIRED_FIELDS[fault.op], ...(OTHER_FIELDS[fault.op] ?? [])])
  for (const field of REQUIRED_FIELDS[fault.op]) {
    const names = field === 'process' ? [...listSpawns(system).keys()] : system.hosts
    const name = Reflect.get(fault, field)
    if (!names.includes(name))
      throw new TypeError(`${fault.op}: "${field}" is ${JSON.stringify(name)}, but must be one of ${names.join(', ')}`)
  }
  if (fault.op === 'partition' && fault.from === fault.to)
    throw new TypeError(`partition: "from" and "to" must be different hosts, but both are "${fault.to}"`)
  if (fault.op === 'delay' && !(Number.isFinite(fault.ms) && fault.ms >= 0))
    throw new TypeError(`delay: "ms" is ${fault.ms}, but must be 0 or more milliseconds`)
}

/** Returns why a fault cannot act in the system's present state, or undefined if it can. */
export function findFaultObstacle(system: ActorSystem, fault: SimulationFault): string | undefined {
  const { paused, network } = system.internals
  switch (fault.op) {
    case 'crash':
    case 'pause':
      return system.snapshot(fault.process) === undefined ? 'it is not running' : undefined
    case 'restart':
      return system.isUp(getAddressHost(fault.process)) ? undefined : 'its host is powered off'
    case 'resume':
      return paused.has(fault.process) ? undefined : 'it is not paused'
    case 'powerOff':
      return system.isUp(fault.host) ? undefined : 'it is powered off'
    case 'powerOn':
      return system.isUp(fault.host) ? 'it is powered on' : undefined
    case 'heal': {
      const isBlocked = network.partitions.has(`${fault.from}>${fault.to}`)
      return isBlocked || network.partitions.has(`${fault.to}>${fault.from}`) ? undefined : 'there is no partition'
    }
    default:
      return undefined
  }
}

/** Applies a valid fault that has no obstacle. */
export function applyFault(system: ActorSystem, fault: SimulationFault): void {
  if (fault.op === 'restart') {
    if (system.snapshot(fault.process) !== undefined) system.operate({ op: 'crash', process: fault.process })
    system.operate(listSpawns(system).get(fault.process) as SpawnOperation)
    return
  }
  system.operate((fault.op === 'powerOff' ? { survivingWrites: 0, ...fault } : fault) as ExternalOperation)
  if (fault.op !== 'powerOn') return
  for (const [address, spawn] of listSpawns(system)) if (getAddressHost(address) === fault.host) system.operate(spawn)
}

/** Describes a fault, such as `partition a b`. */
export const formatFault = (fault: SimulationFault): string =>
  [fault.op, ...REQUIRED_FIELDS[fault.op].map((field) => Reflect.get(fault, field))].join(' ')

/** The faults of a simulation without Kubernetes, in terms of the actor system's operations. */
import * as v from 'valibot'
import { type Address, getAddressHost } from '#actor-model/address'
import { type Duration, toMilliseconds } from '#actor-model/options/duration'
import {
  checkHostPair,
  DELAY_FIELDS,
  HOST_FIELDS,
  listPeers,
  PAIR_FIELDS,
  PARTITION_FIELDS,
  PROCESS_FIELDS,
  parseFaultFields,
} from '#actor-model/options/faults'
import { parseOptions } from '#actor-model/options/parse'
import { oneOf, wholeNumber } from '#actor-model/options/schema'
import type { ActorSystem, ExternalOperation } from '../actor-system.ts'

/**
 * A fault, with the `kind` and fields that it has in a cluster, or the end of one. `process` is the `id` of a handle
 * that `spawn` returned; the other fields name hosts. `to` defaults to `*`, all other hosts.
 *
 * - `crash` ends a process, and `restart` starts it again from its input, crashing it first if it runs. Its disk stays.
 * - `pause` holds a process's messages and timers until `resume`.
 * - `power` ends a host's processes, and each disk keeps only `survivingWrites` unsynced writes (default 0).
 *   `power-on` starts the processes again.
 * - `partition` holds the messages between two hosts until `heal`. After 45 s they are lost.
 * - `reset` loses the messages that are in flight between two hosts.
 * - `delay` adds `latency` in one direction; 0 removes it.
 */
export type SimulationFault =
  | { readonly kind: 'crash' | 'restart' | 'pause' | 'resume'; readonly process: Address }
  | { readonly kind: 'power'; readonly host: string; readonly survivingWrites?: number }
  | { readonly kind: 'power-on'; readonly host: string }
  | { readonly kind: 'partition' | 'heal'; readonly from: string; readonly to?: string; readonly oneWay?: boolean }
  | { readonly kind: 'reset'; readonly from: string; readonly to?: string }
  | { readonly kind: 'delay'; readonly from: string; readonly to?: string; readonly latency: Duration }

type SpawnOperation = Extract<ExternalOperation, { op: 'spawn' }>

const FIELDS_BY_KIND: Readonly<Record<SimulationFault['kind'], v.ObjectEntries>> = {
  crash: PROCESS_FIELDS,
  restart: PROCESS_FIELDS,
  pause: PROCESS_FIELDS,
  resume: PROCESS_FIELDS,
  power: { ...HOST_FIELDS, survivingWrites: v.optional(wholeNumber(0)) },
  'power-on': HOST_FIELDS,
  partition: PARTITION_FIELDS,
  heal: PARTITION_FIELDS,
  reset: PAIR_FIELDS,
  delay: DELAY_FIELDS,
}
const KINDS = Object.keys(FIELDS_BY_KIND) as SimulationFault['kind'][]

/** Returns how each process was last started, by address. */
const listSpawns = ({ recordedOperations }: ActorSystem): ReadonlyMap<Address, SpawnOperation> =>
  new Map(
    recordedOperations.flatMap(({ operation }) => (operation.op === 'spawn' ? [[operation.address, operation]] : [])),
  )

/** @throws {UsageError} When the fault is invalid, or names a process or host that the system has never had. */
export function parseSimulationFault(system: ActorSystem, input: unknown): SimulationFault {
  const fault = parseFaultFields(input, KINDS, (kind) => FIELDS_BY_KIND[kind]) as SimulationFault
  const requireHost = (host: string) => parseOptions(oneOf(system.hosts), host, `${fault.kind}: host`)
  if ('process' in fault) parseOptions(oneOf([...listSpawns(system).keys()]), fault.process, `${fault.kind}: process`)
  else if ('host' in fault) requireHost(fault.host)
  else checkHostPair(fault, requireHost)
  return fault
}

/** Returns why a fault cannot act in the system's present state, or undefined if it can. */
export function findFaultSkipReason(system: ActorSystem, fault: SimulationFault): string | undefined {
  const { paused, network } = system.internals
  if ('from' in fault && listPeers(fault, system.hosts).length === 0) return 'there is no other host'
  switch (fault.kind) {
    case 'crash':
    case 'pause':
      return system.peek(fault.process) === undefined ? 'it is not running' : undefined
    case 'restart':
      return system.isUp(getAddressHost(fault.process)) ? undefined : 'its host is powered off'
    case 'resume':
      return paused.has(fault.process) ? undefined : 'it is not paused'
    case 'power':
      return system.isUp(fault.host) ? undefined : 'it is powered off'
    case 'power-on':
      return system.isUp(fault.host) ? 'it is powered on' : undefined
    case 'heal': {
      const pairs = listPeers(fault, system.hosts).flatMap((to) => [`${fault.from}>${to}`, `${to}>${fault.from}`])
      return pairs.some((pair) => network.partitions.has(pair)) ? undefined : 'there is no partition'
    }
    default:
      return undefined
  }
}

function listOperations(system: ActorSystem, fault: SimulationFault): readonly ExternalOperation[] {
  switch (fault.kind) {
    case 'crash':
    case 'pause':
    case 'resume':
      return [{ op: fault.kind, process: fault.process }]
    case 'restart': {
      const spawn = listSpawns(system).get(fault.process) as SpawnOperation
      return system.peek(fault.process) === undefined ? [spawn] : [{ op: 'crash', process: fault.process }, spawn]
    }
    case 'power':
      return [{ op: 'powerOff', host: fault.host, survivingWrites: fault.survivingWrites ?? 0 }]
    case 'power-on': {
      const spawns = [...listSpawns(system).values()].filter(({ address }) => getAddressHost(address) === fault.host)
      return [{ op: 'powerOn', host: fault.host }, ...spawns]
    }
    case 'delay': {
      const ms = toMilliseconds(fault.latency)
      return listPeers(fault, system.hosts).map((to) => ({ op: 'delay', from: fault.from, to, ms }))
    }
    default: {
      const { kind, ...fields } = fault
      return listPeers(fault, system.hosts).map((to) => ({ ...fields, op: kind, to }))
    }
  }
}

/** Applies a valid fault for which `findFaultSkipReason` returns undefined. */
export function applyFault(system: ActorSystem, fault: SimulationFault): void {
  for (const operation of listOperations(system, fault)) system.operate(operation)
}

/** Describes a fault, such as `partition a b`. */
export function formatFault(fault: SimulationFault): string {
  if ('from' in fault) return `${fault.kind} ${fault.from} ${fault.to ?? '*'}`
  return `${fault.kind} ${'host' in fault ? fault.host : fault.process}`
}

/** Small actor systems for runtime tests, with one process per host. */
import type { AnyStateMachine } from 'xstate'
import type { Address } from '#actor-model/contract'
import { ActorSystem, type ActorSystemOptions } from '#runtime/actor-system/actor-system'
import { createCompiledLogic, createInterpretedLogic } from '#runtime/actor-system/engines/logic'
import { counterMachine, incrementerMachine } from './counter.ts'
import { leaseContenderMachine, leaseKeeperMachine } from './lease.ts'
import { publisherMachine, readerMachine } from './newspaper.ts'
import { countingServerMachine, retryingClientMachine } from './request.ts'

/** Creates a system and starts the machine for each address, in key order. */
export function createTestSystem(
  machines: Readonly<Record<Address, AnyStateMachine>>,
  options: Partial<ActorSystemOptions> & { interpreted?: boolean } = {},
): ActorSystem {
  const logic = options.interpreted === true ? createInterpretedLogic : createCompiledLogic
  const system = new ActorSystem(
    new Map(Object.values(machines).map((machine) => [machine.id, logic(machine)])),
    options,
  )
  for (const [address, machine] of Object.entries(machines)) {
    const host = address.slice(address.indexOf('/') + 1)
    system.addHost(host, { address, machine: machine.id, input: {} })
    system.boot(host)
  }
  return system
}

export const createRequestSystem = (): ActorSystem =>
  createTestSystem({ 'server/b': countingServerMachine, 'asker/a': retryingClientMachine })
export const createCounterSystem = (): ActorSystem =>
  createTestSystem({ 'counter/b': counterMachine, 'incrementer/a': incrementerMachine })
export const createLeaseSystem = (): ActorSystem =>
  createTestSystem({
    'keeper/k': leaseKeeperMachine,
    'contender/a': leaseContenderMachine,
    'contender/b': leaseContenderMachine,
  })
export const createNewspaperSystem = (): ActorSystem =>
  createTestSystem({ 'publisher/p': publisherMachine, 'reader/a': readerMachine, 'reader/b': readerMachine })

/** A standalone etcd cluster without Kubernetes, small enough to run thousands of times. */

import { type Address, getAddressHost } from '#actor-model/contract'
import type { EtcdMemberContext, EtcdMemberInput } from '#machines/control-plane/etcd/context'
import { etcdMachine } from '#machines/control-plane/etcd/member'
import { ActorSystem, type ActorSystemOptions } from '#runtime/actor-system/actor-system'
import { createCompiledLogic, type MachineLogic } from '#runtime/actor-system/engines/logic'
import { DEFAULT_LATENCIES } from '#runtime/actor-system/state/network'
import { createEtcdMachineWithBug, type InjectableEtcdBug } from '#test/support/etcd/injectable-bugs'

export interface EtcdClusterOptions {
  /** The number of etcd members. They run on hosts `m-1`, `m-2` and so on. */
  readonly members: number
  /** A known bug to inject into every member. */
  readonly bug?: InjectableEtcdBug | undefined
  readonly system?: Partial<ActorSystemOptions>
}

export const listEtcdMemberAddresses = ({ members }: EtcdClusterOptions): readonly Address[] =>
  Array.from({ length: members }, (_, i) => `etcd/m-${i + 1}`)

export const createEtcdMemberInput = (options: EtcdClusterOptions, member: Address): EtcdMemberInput => ({
  name: getAddressHost(member),
  members: listEtcdMemberAddresses(options),
})

/** Creates an actor system that runs only etcd members, all booted with empty disks. */
export function createEtcdCluster(options: EtcdClusterOptions): ActorSystem {
  const system = new ActorSystem(new Map([['etcd', getEtcdLogic(options.bug)]]), {
    latencies: DEFAULT_LATENCIES,
    ...options.system,
  })
  for (const address of listEtcdMemberAddresses(options)) {
    system.addHost(getAddressHost(address), {
      address,
      machine: 'etcd',
      input: createEtcdMemberInput(options, address),
    })
    system.boot(getAddressHost(address))
  }
  return system
}

/** The compiled etcd machines, shared by all actor systems. */
const logics = new Map<InjectableEtcdBug | undefined, MachineLogic>()
function getEtcdLogic(bug: InjectableEtcdBug | undefined): MachineLogic {
  const logic = logics.get(bug) ?? createCompiledLogic(bug === undefined ? etcdMachine : createEtcdMachineWithBug(bug))
  logics.set(bug, logic)
  return logic
}

export const getEtcdMemberContext = (system: ActorSystem, member: Address): EtcdMemberContext | undefined =>
  system.snapshot(member)?.context as EtcdMemberContext | undefined

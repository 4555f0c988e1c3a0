/** Tells `cluster.traffic` of the faults that may affect DNS, so that it reuses no DNS answer while they last. */

import type { ClusterHosts } from '#runtime/cluster-state/topology/node-membership'
import { tellActor } from './definition.ts'
import { getPeerSide, type Side } from './kinds/pod-network.ts'
import { type Fault, getFaultBehaviour } from './kinds.ts'
import { getNamespace } from './pod-selector.ts'

interface StartedFault {
  readonly fault: Fault
  readonly status: string
  /** The targets of the fault's effects. */
  readonly targets?: readonly string[] | undefined
}

/** Whether a fault may keep a DNS pod from answering without ending it. The traffic notices such an end by itself. */
function maySilenceDnsPod(fault: Fault): boolean {
  if (fault.kind !== 'partition' && fault.kind !== 'delay' && fault.kind !== 'pause') return false
  if (!('pods' in fault)) return fault.kind !== 'pause'
  const mayIncludeDnsPod = (side: Side) =>
    typeof side === 'string' ? side !== '*' : getNamespace(side) === 'kube-system'
  return mayIncludeDnsPod(fault) || mayIncludeDnsPod(getPeerSide(fault))
}

function mayAffectDns({ fault, targets = [] }: StartedFault, systemPods: boolean): boolean {
  if (fault.kind === 'fail-dns' || targets.some((target) => target.includes('coredns/'))) return true
  return systemPods && maySilenceDnsPod(fault)
}

/** Whether one of the faults is in effect and may affect DNS. */
export const hasDnsFault = (faults: readonly StartedFault[], systemPods: boolean): boolean =>
  faults.some(
    (entry) =>
      entry.status === 'active' && !getFaultBehaviour(entry.fault).isInstant && mayAffectDns(entry, systemPods),
  )

/** @param changed The one of `faults` that has just started or ended. */
export function reportDnsFaults(cluster: ClusterHosts, changed: StartedFault, faults: readonly StartedFault[]): void {
  const { system, options } = cluster
  if (!mayAffectDns(changed, options.systemPods)) return
  const event = { type: 'traffic.dnsFaultsChanged', hasDnsFault: hasDnsFault(faults, options.systemPods) }
  for (const address of system.addresses)
    if (system.machineId(address) === 'traffic') tellActor(cluster, address, event)
}

/** The control planes that a cluster has now. `topology.ts` plans those with which it is created. */

import { memoize } from '#base/collections/memoize'
import { memoizeByIdentity } from '#base/collections/memoize-by-identity'
import { etcdMemberActor } from '#machines/control-plane/etcd/context'
import { kubeApiserverActor } from '#machines/control-plane/kube-apiserver/setup'
import type { HostInput } from '#protocol/host'
import type { ActorSystem } from '#runtime/actor-system/actor-system'
import type { ResolvedClusterOptions } from '../options/options.ts'
import { getNodePlacement } from './node-placement.ts'
import { listEtcdMembers } from './topology.ts'

/** The options do not describe a control plane that joined later, so its host carries its zone. */
export interface JoinedControlPlaneInput extends HostInput {
  readonly zone: string | undefined
}

const toHost = memoize((ordinal: number) => `cp-${ordinal}`)
const toApiServer = memoize((host: string) => kubeApiserverActor.at(host))
const toMember = memoize((host: string) => etcdMemberActor.at(host))

interface ControlPlanes {
  readonly hosts: readonly string[]
  readonly apiservers: readonly ReturnType<typeof toApiServer>[]
  readonly members: readonly ReturnType<typeof toMember>[]
}

const describeHosts = (hosts: readonly string[]): ControlPlanes => ({
  hosts,
  apiservers: hosts.map(toApiServer),
  members: hosts.map(toMember),
})
const listHostsBefore = (ordinal: number): string[] => Array.from({ length: ordinal - 1 }, (_, i) => toHost(i + 1))

/** Every step and every read of an object lists the control planes, so the usual answer is built only once. */
const getPlanned = memoizeByIdentity(({ controlPlanes }: ResolvedClusterOptions) => ({
  nextHost: toHost(controlPlanes + 1),
  controlPlanes: describeHosts(listHostsBefore(controlPlanes + 1)),
}))

export const isControlPlaneHost = (host: string): boolean => /^cp-\d+$/.test(host)

/** Whether each control plane runs a member of etcd, which kubeadm calls the stacked topology. */
export const hasStackedEtcd = ({ controlPlanes, etcd }: ResolvedClusterOptions): boolean => etcd === controlPlanes

/** Returns the number and name of the control plane that joins next. Those of removed hosts are never reused. */
export function getNextControlPlane(system: ActorSystem, options: ResolvedClusterOptions) {
  let ordinal = options.controlPlanes + 1
  while (system.internals.hosts.has(toHost(ordinal))) ordinal++
  return { ordinal, host: toHost(ordinal) }
}

function getPresent(system: ActorSystem, options: ResolvedClusterOptions): ControlPlanes {
  const { hosts } = system.internals
  const { nextHost, controlPlanes } = getPlanned(options)
  // A callback in place of this loop would allocate in every read of an object.
  let isAsPlanned = !hosts.has(nextHost)
  for (const host of controlPlanes.hosts) if (hosts.get(host)?.removed) isAsPlanned = false
  return isAsPlanned ? controlPlanes : describeHosts(listPresentHosts(system, options))
}

const listPresentHosts = (system: ActorSystem, options: ResolvedClusterOptions): string[] =>
  listHostsBefore(getNextControlPlane(system, options).ordinal).filter(
    (host) => !system.internals.hosts.get(host)?.removed,
  )

/** Lists the hosts of the control planes, oldest first, including those without power. */
export const listCurrentControlPlanes = (system: ActorSystem, options: ResolvedClusterOptions): string[] =>
  getPresent(system, options).hosts.slice()

export const listCurrentApiServers = (system: ActorSystem, options: ResolvedClusterOptions) =>
  getPresent(system, options).apiservers

/** Lists the etcd processes of the present hosts. For etcd's own list of members, see `readEtcdMembership`. */
export function listCurrentEtcdMembers(system: ActorSystem, options: ResolvedClusterOptions) {
  if (!hasStackedEtcd(options)) return listEtcdMembers(options)
  return getPresent(system, options).members
}

export function getControlPlaneZone(system: ActorSystem, options: ResolvedClusterOptions, host: string) {
  const input = system.host(host)?.boot?.input as Partial<JoinedControlPlaneInput> | undefined
  return input?.zone ?? getNodePlacement(options, host).zone
}

/** Returns the wall clock of the oldest control plane, in milliseconds since the Unix epoch. */
export function readControlPlaneClock(system: ActorSystem, options: ResolvedClusterOptions): number {
  const [oldest = ''] = listCurrentControlPlanes(system, options)
  return system.clock(oldest)
}

/** Says which program of a real cluster an actor stands for, and thus which box of the architecture it belongs to. */

import { findComponentOfMachine } from '#machines/components'
import { PROCESS_ANNOTATION_PREFIX } from '#protocol/host'
import type { Pod } from '#protocol/objects'
import { ROUTER_ADDRESS } from '#protocol/router'
import { MIRROR_POD_ANNOTATION } from '#protocol/static-pods'
import { isAddon } from '#runtime/cluster-state/queries/addons'
import { getBoxAddress, getProgram } from '../summaries/processes.ts'
import { getActorState } from '../trace/actor-state.ts'
import { memoizeByTrace } from '../trace/memoize.ts'
import { listLives } from '../trace/objects.ts'
import type { ClusterTrace, TracedActor } from '../trace/trace.ts'

/** A program on a host. */
export interface Replica {
  readonly program: string
  readonly host: string
}

/** The pods of the application share this program. */
export const CONTAINER = 'container'

/** A system pod names its process. The only other add-on that has pods is the ingress controller. */
function getAddonProgram({ metadata }: Pod): string {
  const process = Object.entries(metadata.annotations ?? {}).find(([key]) => key.startsWith(PROCESS_ANNOTATION_PREFIX))
  return process?.[1] ?? 'ingress-controller'
}

/** The containers of a static pod have the kubelet's UID for it, and not that of its mirror pod. */
const getRuntimeUid = ({ metadata }: Pod) => metadata.annotations?.[MIRROR_POD_ANNOTATION] ?? metadata.uid

/** Lists the pods of the add-ons, each with its program. */
export const listAddonPods = memoizeByTrace((trace) =>
  listLives(trace, 'pods')
    .filter(({ lastObject }) => isAddon(lastObject))
    .map(({ key, lastObject }) => ({
      key,
      uid: getRuntimeUid(lastObject as Pod),
      program: getAddonProgram(lastObject as Pod),
    })),
)

/** Returns the program of each container of an add-on, by the container's address. */
function mapAddonContainers(trace: ClusterTrace): Map<string, string | undefined> {
  const programs = new Map(listAddonPods(trace).map(({ uid, program }) => [uid, program]))
  const containers = new Map<string, string | undefined>()
  for (const [id, { address, machine, firstStep }] of trace.actors.entries()) {
    if (machine !== CONTAINER) continue
    const context = getActorState(trace, id, firstStep).context as { podUid?: string } | undefined
    containers.set(address, programs.get(context?.podUid))
  }
  return containers
}

/** The simulator runs some add-ons inside another process. */
function findHostedAddon({ address, process, component }: TracedActor): string | undefined {
  if (process === ROUTER_ADDRESS && address !== process) return 'kindnet policy agent'
  if (getProgram(process) !== 'kube-controller-manager' || findComponentOfMachine(component) === undefined)
    return undefined
  if (component.startsWith('csi-')) return 'CSI driver'
  return component.startsWith('local-path-') ? 'local-path-provisioner' : undefined
}

/** Returns the replica of each actor, in the order of the trace's actors. */
export const listActorReplicas = memoizeByTrace((trace): readonly Replica[] => {
  const containers = mapAddonContainers(trace)
  return trace.actors.map((actor) => ({
    program: containers.get(actor.process) ?? findHostedAddon(actor) ?? getProgram(getBoxAddress(actor)),
    host: actor.host,
  }))
})

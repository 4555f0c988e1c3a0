/** Tells the node on which ports a container listens. */

import { type Effect, send } from '#actor-model/contract'
import { deepEqual } from '#base/collections/equality'
import type { SocketBound } from '#protocol/packet'
import type { ContainerInput } from '#protocol/workload'
import type { ContainerProgram } from '../program.ts'
import type { ShellState } from '../shell/process.ts'
import { getNetfilterAddress } from './container-requests.ts'

interface Container extends Pick<ContainerInput, 'id' | 'runtime' | 'network' | 'config'> {
  readonly program: ContainerProgram
  readonly shell: ShellState
}

export const listKnownPorts = ({ config, program }: Container): number[] => [
  ...config.ports.map(({ containerPort }) => containerPort),
  ...(program.behaviour.serves ?? []).map(({ port }) => port),
]

/** Lists the ports of `httpd` and `nc -l`. */
function listShellPorts({ servers, processes }: ShellState): readonly string[] {
  const ports = servers.map(({ port }) => String(port))
  for (const { blocked } of processes) if (blocked?.on === 'connection') ports.push(String(blocked.port))
  return ports
}

export function bindContainerPorts(context: Container): readonly Effect[] {
  if (context.network === undefined) return []
  const { ip, nodeIP } = context.network
  const known = listKnownPorts(context)
  const ports = ip === nodeIP ? [...known, ...(context.config.origin?.undeclaredServicePorts ?? [])] : known
  // On the host network, a program with known ports must not answer for the whole node.
  const anyPort = ip !== nodeIP || known.length === 0 || context.program.runs === 'script'
  const { exclusivePort } = context.program
  const { origin } = context.config
  const shellPorts = listShellPorts(context.shell)
  const claim = origin && { origin: { object: origin.object, field: origin.field }, ports: shellPorts, isShell: true }
  return [
    send(getNetfilterAddress(context), {
      type: 'socket.bound',
      ip,
      ports,
      anyPort,
      ...(ip === nodeIP && { target: `Pod/${context.network.pod}` }),
      exclusivePort,
      ...(shellPorts.length > 0 && { claim }),
    } satisfies SocketBound),
  ]
}

/** Binds again if a step of the shell has opened or closed a port. */
export function syncShellPorts(context: Container, shell: ShellState): readonly Effect[] {
  if (deepEqual(listShellPorts(context.shell), listShellPorts(shell))) return []
  return bindContainerPorts({ ...context, shell })
}

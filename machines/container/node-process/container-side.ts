/** Runs a `node-process` actor for each shell process that has become the user's program. */

import { atOnce, type Effect, getAddressHost, send, spawn } from '#actor-model/contract'
import type { ProgramReference } from '#protocol/program'
import type { RequestCosts } from '#protocol/request-costs'
import type { ContainerInput } from '#protocol/workload'
import { getNetfilterAddress } from '../network/container-requests.ts'
import type { ContainerProgram } from '../program.ts'
import type { NodeProcessWait, ShellState } from '../shell/process.ts'
import { resolveUser } from '../shell/user.ts'
import { getProgramImage } from '../start/image.ts'
import { PROGRAM_START_TOPIC } from './observation.ts'
import { type ActiveFaults, nodeProcessActor } from './types.ts'

type Container = Pick<ContainerInput, 'id' | 'runtime' | 'network' | 'config' | 'podUid'> &
  ActiveFaults & { readonly shell: ShellState; readonly program: ContainerProgram; readonly costs?: RequestCosts }

const getProcessAddress = ({ runtime, id }: Container, wait: NodeProcessWait) =>
  nodeProcessActor.at(getAddressHost(runtime), id, wait.id)

const listWaits = ({ processes }: ShellState): NodeProcessWait[] =>
  processes.flatMap(({ blocked }) => (blocked?.on === 'node' ? [blocked] : []))

export const listNodeProcesses = (container: Container) =>
  listWaits(container.shell).map((wait) => getProcessAddress(container, wait))

/** Returns the ID under which the shell waits for the actor at `address`, unless the process has ended. */
export const findNodeProcessId = (container: Container, address: string): number | undefined =>
  listWaits(container.shell).find((wait) => getProcessAddress(container, wait) === address)?.id

function spawnNodeProcess(
  container: Container,
  shell: ShellState,
  wait: NodeProcessWait,
  isStartDeferred: boolean,
): Effect[] {
  const { network, config, podUid, faults, faultOrigins, costs } = container
  const { files, hostname } = shell
  const ip = network?.ip ?? ''
  const program = shell.nodeProgram as ProgramReference
  const start = spawn(getProcessAddress(container, wait), 'node-process', {
    program,
    podUid,
    pod: network?.pod ?? '',
    containerName: config.metadata.name,
    origin: config.origin && { object: config.origin.object, field: config.origin.field },
    source: { ip, firstHop: getNetfilterAddress(container) },
    files,
    isStartDeferred,
    faults,
    faultOrigins,
    containerId: container.id,
    replacedCommand: wait.replacedCommand,
    requestCpuMs: container.program.behaviour.requestCpuMs,
    ...(costs && { costs }),
    start: { type: 'start', ...wait.command, uid: resolveUser(shell.settings).uid, hostname, ip },
  })
  // Another file of the package, such as a migration, does not test the entry, unless it is given that to load.
  const { script, args, packageFolder } = wait.command
  const entry = `${packageFolder}/${getProgramImage(program).entry}`
  if (script !== undefined && !args.includes(entry)) return [start]
  return [start, { do: 'note', topic: PROGRAM_START_TOPIC, key: program.hash, value: program }]
}

/** Starts and kills processes as the shell has done, and passes on their signals and the changes of files. */
export function syncNodeProcesses(container: Container, next: ShellState): readonly Effect[] {
  if (next.nodeProgram === undefined) return []
  const earlierWaits = listWaits(container.shell)
  const waits = listWaits(next)
  const effects: Effect[] = earlierWaits
    .filter(({ id }) => !waits.some((wait) => wait.id === id))
    .map((wait) => send(getProcessAddress(container, wait), { type: 'process.kill' }))
  const firstNew = waits.find((wait) => !earlierWaits.some(({ id }) => id === wait.id))
  for (const wait of waits) {
    const { id, signals } = wait
    const address = getProcessAddress(container, wait)
    const earlier = earlierWaits.find((each) => each.id === id)
    if (earlier === undefined) effects.push(...spawnNodeProcess(container, next, wait, wait !== firstNew))
    else if (next.files !== container.shell.files)
      effects.push(atOnce(send(address, { type: 'process.files', view: `files@${next.now}`, files: next.files })))
    for (const name of signals.slice(earlier?.signals.length))
      effects.push(send(address, { type: 'process.signal', name: `SIG${name}` }))
  }
  return effects
}

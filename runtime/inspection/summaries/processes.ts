/**
 * Lists the simulated processes that appear anywhere in a trace, which is the record of a run, and says which of them
 * pictures show. A process has an address such as `kubelet/node-1`, whose first part is here called its program.
 * Plumbing means supporting processes, such as CoreDNS and the network plugin.
 */

import { COMPONENTS, findComponentOfMachine } from '#machines/components'
import { APPLICATION_LOAD_BALANCER_ADDRESS } from '#protocol/router'
import { memoizeByTrace } from '../trace/memoize.ts'
import type { ClusterTrace, TracedActor } from '../trace/trace.ts'

export interface TracedProcess {
  readonly address: string
  readonly program: string
  readonly host: string
  /** The machine of the root actor. Empty for a process that is stopped throughout the trace. */
  readonly machine: string
  readonly firstStep: number
}

/** Programs have this order on every host, whichever started first. The others follow by name. */
const PROGRAM_ORDER: readonly string[] = [...COMPONENTS.map(({ name }) => name), 'netfilter']
const TRANSIENT_MACHINES = new Set(['host', 'container', 'pod-sandbox', 'traffic'])

/** The programs that only set up the simulation, and stand for nothing in a real cluster. */
export const HIDDEN_PROGRAMS = new Set([
  'host',
  'pod-sandbox',
  'addon-installer',
  'ingress-installer',
  'placeholder-installer',
  'gateway-recorder',
  'kwokctl',
  'default-storage-class',
])
/** These model the kernel of a host. */
const KERNEL_MACHINES = new Set(['netfilter', 'cpu-scheduler', 'oom-killer', 'remote-filesystem'])
const PLUMBING_PROGRAMS = new Set([
  ...HIDDEN_PROGRAMS,
  'flanneld',
  'calico-node',
  'load-balancer',
  'coredns',
  'log-agent',
  'log-store',
])

/** The components that every node runs, with either runtime. */
export const NODE_PROGRAMS: readonly string[] = ['kubelet', 'containerd', 'kube-proxy'].flatMap((machine) =>
  COMPONENTS.filter(({ process }) => process === machine).map(({ name }) => name),
)

const countOpeningSteps = memoizeByTrace(({ steps }) => steps.findIndex(({ label }) => label !== 'already running'))

/** The first steps of a trace list the running actors one by one. Only the last of them has the whole system. */
export const skipOpeningSteps = (trace: ClusterTrace, step: number): number =>
  Math.max(step, countOpeningSteps(trace) - 1)

export const getProgram = (address: string): string => address.split('/')[0] ?? ''

/** Whether pictures leave a process out unless a fault targets it. */
export function isPlumbingProcess({ address, program, machine, host }: TracedProcess): boolean {
  if (address === APPLICATION_LOAD_BALANCER_ADDRESS) return false
  return PLUMBING_PROGRAMS.has(program) || KERNEL_MACHINES.has(machine) || host === 'network'
}

/** Returns the addresses of the processes that a fault stops, pauses, crashes or impairs. */
export const collectFaultTargets = memoizeByTrace(
  ({ markers }): ReadonlySet<string> =>
    new Set(markers.flatMap(({ outage, affected }) => outage?.process ?? affected?.address ?? [])),
)

/**
 * Returns the address of the box that stands for an actor. That is its process, except that a user's controller has a
 * box of its own, although it runs in the controller manager.
 */
export function getBoxAddress({ process, component, host }: TracedActor): string {
  const isController = getProgram(process) === 'kube-controller-manager' && component.endsWith('-controller')
  return isController && findComponentOfMachine(component) === undefined ? `${component}/${host}` : process
}

const padNumbers = (name: string): string => name.replaceAll(/\d+/g, (digits) => digits.padStart(10, '0'))

/** Orders `node-2` before `node-10`. */
export const compareNumberedNames = (a: string, b: string): number =>
  Number(padNumbers(a) > padNumbers(b)) - Number(padNumbers(a) < padNumbers(b))

/** Lists the components, add-ons, users' controllers and spawned actors, by program and then by host. */
export const listProcesses = memoizeByTrace((trace): readonly TracedProcess[] => {
  const processes = new Map<string, TracedProcess>()
  const add = (address: string, host: string, machine: string, step: number) => {
    const known = processes.get(address)
    if (known?.machine) return
    processes.set(address, {
      address,
      program: getProgram(address),
      host,
      machine,
      firstStep: known?.firstStep ?? step,
    })
  }
  for (const [id, actor] of trace.actors.entries()) {
    const { address, machine, host, firstStep } = actor
    const isService = !TRANSIENT_MACHINES.has(machine) && getProgram(address) !== 'kubectl'
    if (isService && address === getBoxAddress(actor)) add(address, host, machine, firstStep)
    // Only its unit tells of a process that was stopped before the trace began.
    if (machine === 'unit' && trace.getStates(id, firstStep).includes('inactive'))
      add(`${address.split('/')[2]}/${host}`, host, '', firstStep)
  }
  // `indexOf` gives -1 for any other program, which thus comes last.
  const getRank = ({ program }: TracedProcess) => PROGRAM_ORDER.indexOf(program) + 1 || PROGRAM_ORDER.length + 1
  return [...processes.values()].sort((a, b) => getRank(a) - getRank(b) || compareNumberedNames(a.address, b.address))
})

const indexReplicas = memoizeByTrace((trace) => Map.groupBy(listProcesses(trace), ({ program }) => program))

export const listReplicas = (trace: ClusterTrace, program: string): readonly TracedProcess[] =>
  indexReplicas(trace).get(program) ?? []

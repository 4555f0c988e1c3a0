/** Runs each kubectl command as an actor on the `workstation` host. */

import { type Address, type CallLostEvent, describeActor } from '#actor-model/contract'
import type { Progress } from '#machines/kubectl/execution'
import { getKubeconfigRevision } from '#machines/kubectl/kubeconfig'
import { appendOutput, NO_OUTPUT } from '#machines/kubectl/output'
import type { ApiRequest, ApiResponse } from '#protocol/api'
import {
  ADMIN_USER,
  getFlowAddress,
  getKubectlMachineId,
  type KubectlCommand,
  type KubectlFinished,
  type KubectlInput,
  type KubectlRetry,
  kubectlActor,
} from '#protocol/kubectl'
import type { ExternalOperation } from '#runtime/actor-system/actor-system'
import { getControlPlaneEndpoint } from '#runtime/cluster-state/topology/topology'
import type { ObservedControlPlane } from '../waits/status-freshness.ts'
import { type AdminRequest, planRequestRepeat, type RepeatPlan } from './command-effects.ts'
import { type KubectlResult, toResult } from './kubectl-result.ts'
import type { CommandContext, CommandState, KubectlTransport } from './transport.ts'

const SHELL_ADDRESS: Address = 'shell/workstation'
const CLIENT_ADDRESS: Address = 'client/workstation'

const toAddress = (commandId: number) => kubectlActor.at('workstation', commandId)

export class SimulatedKubectl implements KubectlTransport {
  readonly results = new Map<number, KubectlResult>()
  private readonly cluster: ObservedControlPlane

  constructor(cluster: ObservedControlPlane) {
    this.cluster = cluster
    cluster.system.bindExternal(SHELL_ADDRESS, ({ from, event }) => {
      const commandId = Number(from.slice(from.lastIndexOf('/') + 1))
      this.results.set(commandId, toResult(event as KubectlFinished))
    })
  }

  start(commandId: number, command: KubectlCommand, awaitsRetry: boolean): void {
    this.cluster.system.operate(toStartOperation(this.cluster, commandId, command, awaitsRetry))
  }

  inspect(commandId: number): CommandState {
    const process = toAddress(commandId)
    const readContext = (address: Address) => this.cluster.system.peek(address)?.context as CommandContext | undefined
    const root = readContext(process)
    // A command line runs a wait or a drain in a child, which hands its output to the root only when it ends.
    const flow = readContext(getFlowAddress(process))
    return { ...(flow ?? root), ...appendOutput(root ?? { output: NO_OUTPUT }, flow?.output ?? {}) }
  }

  findFollowing(commandId: number): Progress['follows'] {
    return this.findProgress(commandId)?.follows
  }

  stop(commandId: number): CommandState {
    const state = this.inspect(commandId)
    this.cluster.system.operate({ op: 'stop', process: toAddress(commandId) })
    return state
  }

  request(request: ApiRequest, withinMs: number): ApiResponse | CallLostEvent | undefined {
    const { system, clock } = this.cluster
    const replies = new Map<number, ApiResponse | CallLostEvent>()
    system.bindExternal(CLIENT_ADDRESS, (reply) => replies.set(reply.number, reply.event as ApiResponse))
    const id = system.operate(toCallOperation(this.cluster, request))
    clock.advance(() => replies.has(id), { withinMs, every: 'step' })
    if (!replies.has(id)) system.operate({ op: 'closeChannel', number: id, from: CLIENT_ADDRESS })
    return system.toPrivate(replies.get(id))
  }

  findProgress(commandId: number): Progress | undefined {
    return this.cluster.system.peek(toAddress(commandId))?.context as Progress | undefined
  }

  resume(commandId: number, event: KubectlRetry): void {
    this.cluster.system.send(toAddress(commandId), event, SHELL_ADDRESS)
  }

  planRepeat(request: AdminRequest): RepeatPlan | undefined {
    return planRequestRepeat(this.cluster.reader, request)
  }
}

/** Returns the operation that starts a command. A real cluster only announces it to the running test. */
export function toStartOperation(
  { system, options }: ObservedControlPlane,
  commandId: number,
  command: KubectlCommand,
  awaitsRetry: boolean,
): ExternalOperation {
  const revision = getKubeconfigRevision(system.notes)
  const input: KubectlInput = {
    apiserver: getControlPlaneEndpoint(options),
    user: ADMIN_USER,
    command,
    notify: SHELL_ADDRESS,
    ...(awaitsRetry && { awaitsRetry }),
    ...(revision > 0 && { kubeconfigRevision: revision }),
  }
  return { op: 'spawn', ...describeActor(toAddress(commandId), getKubectlMachineId(command), input) }
}

/** Returns the operation that sends a request. A real cluster only announces it to the running test. */
export const toCallOperation = ({ options }: ObservedControlPlane, event: ApiRequest) =>
  ({ op: 'call', to: getControlPlaneEndpoint(options), event, from: CLIENT_ADDRESS }) as const

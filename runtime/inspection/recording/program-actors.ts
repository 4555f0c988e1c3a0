/** Records the XState actors inside Node.js programs like the actors of the simulation. */
import { createMachine, type StateValue } from 'xstate'
import { isCredentialName } from '#base/credentials'
import type { ContainerContext } from '#machines/container/container-context'
import { findMachineStep, type ProgramActorStepped } from '#machines/container/node-process/observation'
import type { ProgramActorChanged } from '#protocol/program'
import type { ActorSystem } from '#runtime/actor-system/actor-system'
import type { TraceRecord } from '#runtime/actor-system/observation/trace'
import { isProcessRunning } from '#runtime/cluster-state/queries/programs'
import { describeStatechart, listActiveStatePaths, type Statechart } from '#runtime/diagrams/statechart/model'
import { REDACTED, type SecretRedactor } from '../redaction/redact.ts'
import type { TraceStep, TraceStepDetails } from '../trace/trace.ts'
import { abbreviateValue, diffActorContexts } from './abbreviate.ts'
import { formatEventType, toProgramMachineId } from './labels.ts'

/** The part of a trace recorder that this one writes to. */
interface TraceWriter {
  addStatechart(statechart: Statechart): void
  addActor(address: string, machine: string, parent: string, process: string): number
  addStep(step: Partial<TraceStep>, details: TraceStepDetails): void
  stopActor(id: number): void
}

interface RunningActor {
  readonly id: number
  /** The addresses of its `node-process` actor and of that actor's container. */
  readonly process: string
  readonly container: string
  /** The redacted context after its latest step. */
  context?: unknown
}

export class ProgramActorRecorder {
  private readonly system: ActorSystem
  private readonly redactor: SecretRedactor
  private readonly writer: TraceWriter
  private readonly running = new Map<string, RunningActor>()
  private readonly machines = new Set<string>()

  constructor(system: ActorSystem, redactor: SecretRedactor, writer: TraceWriter) {
    this.system = system
    this.redactor = redactor
    this.writer = writer
  }

  /** Adds the actors that a container knows when the trace begins. Any others appear with their next step. */
  addRunningActors(container: string, context: ContainerContext): void {
    for (const { process, change } of new Set(context.programActors?.values()))
      if (change.status === 'active' && isProcessRunning(context, process))
        this.addStep(container, process, change, { label: 'already running', transitions: [] })
  }

  /** The container only stores a step, so the trace gives it to the actor inside the program. */
  recordStep({ from, to, event }: TraceRecord, context: ContainerContext, origin: Partial<TraceStep>): void {
    const { change } = event as ProgramActorStepped
    // The stored step has the machine's configuration.
    this.addStep(to, from, findMachineStep(context.programActors, change.machineId) ?? change, origin)
  }

  /** @param lastAddress The actor that has taken the latest step. */
  stopEndedActors(lastAddress: string): void {
    for (const [address, { process, container }] of this.running) {
      const context = this.system.internals.actors.get(container)?.snapshot.context as ContainerContext | undefined
      if (context === undefined || (container === lastAddress && !isProcessRunning(context, process)))
        this.stop(address)
    }
  }

  private addStep(container: string, process: string, change: ProgramActorChanged, fields: Partial<TraceStep>): void {
    const { machineId, sessionId, event, transitions = [] } = change
    const address = `${machineId.replaceAll('/', '-')}${process.slice(process.indexOf('/'))}/${sessionId}`
    const actor = this.running.get(address) ?? this.start(address, container, process, change)
    const context = this.redact(change.context)
    const details = { event: abbreviateValue(this.redact(event)), patches: diffActorContexts(actor.context, context) }
    actor.context = context
    const label = formatEventType(event.type)
    const states = listActiveStatePaths(change.value as StateValue)
    this.writer.addStep({ actor: actor.id, label, states, transitions, ...fields }, details)
    if (change.status !== 'active') this.stop(address)
  }

  private start(address: string, container: string, process: string, change: ProgramActorChanged): RunningActor {
    const machine = toProgramMachineId(change.machineId)
    if (!this.machines.has(machine))
      this.writer.addStatechart({ ...describeStatechart(createMachine(change.config ?? {})), id: machine })
    this.machines.add(machine)
    const actor = { id: this.writer.addActor(address, machine, process, container), process, container }
    this.running.set(address, actor)
    return actor
  }

  private stop(address: string): void {
    this.writer.stopActor(this.running.get(address)?.id ?? -1)
    this.running.delete(address)
  }

  /** A program's data has no known shape, so every string is searched for Secrets, and no field name is exempt. */
  private redact(data: unknown): unknown {
    const json = JSON.stringify(data ?? null, (key, value: unknown) => {
      if (isCredentialName(key)) return REDACTED
      return typeof value === 'string' ? this.redactor.redactField(key, value) : value
    })
    return JSON.parse(json)
  }
}

/** The commands that the inspector's controls send to a running cluster, and the trace that it gets back. */

import { UsageError } from '#actor-model/options/usage-error'
import { CommandLineError } from '#machines/kubectl/command-line'
import { describeFault } from '#runtime/faults/kinds'
import { TraceRecorder } from '#runtime/inspection/recording/recorder'
import { MAX_TRACE_STEPS } from '#runtime/inspection/recording/replay'
import { redactCommandLine } from '#runtime/inspection/redaction/redact-command-line'
import type { TraceChunk } from '#runtime/inspection/trace/trace'
import type { Cluster } from '../cluster.ts'
import { createCommandLine } from '../commands/kubectl-line.ts'
import { getDefaultLimitMs } from '../commands/kubectl-runner.ts'
import {
  type FaultCommandHelp,
  type FaultCommandLine,
  listFaultKindHelp,
  runFaultCommand,
  stopFaults,
} from './fault-commands.ts'

export type InspectorCommand =
  | { readonly type: 'speed'; readonly factor: number }
  | { readonly type: 'apply'; readonly yaml: string }
  | { readonly type: 'kubectl'; readonly line: string }
  | ({ readonly type: 'fault' } & FaultCommandLine)
  | { readonly type: 'endFault'; readonly id: number }

/** What the inspector's fault controls show. */
export interface FaultMenu {
  readonly kinds: readonly FaultCommandHelp[]
  /** The pending and active faults. */
  readonly open: readonly { readonly id: number; readonly text: string }[]
}

/** A kubectl command line of the inspector, with what it has printed so far. Secret values are redacted. */
export interface TerminalEntry {
  readonly text: string
  readonly stdout: string
  readonly stderr: string
  /** Absent while the command runs. */
  readonly exitCode?: number
  /** The simulated time for which the command may run. */
  readonly limitMs: number
}

/** The number of command lines whose output is kept, beside those that still run. */
const MAX_TERMINAL_ENTRIES = 20

export class LiveSession {
  private readonly cluster: Cluster
  private readonly setSpeed: (factor: number) => void
  private recorder: TraceRecorder
  private commands: { entry: TerminalEntry; readonly id: number; readonly startMs: number; isExtended?: true }[] = []

  /** @param setSpeed Sets the ratio of simulated to real time; 0 pauses. */
  constructor(cluster: Cluster, setSpeed: (factor: number) => void) {
    this.cluster = cluster
    this.setSpeed = setSpeed
    this.recorder = new TraceRecorder(cluster)
    cluster.system.observers.restores.subscribe(() => {
      this.commands = []
      this.restartTrace('A snapshot was restored.')
    })
  }

  /** Returns what happened since the previous call. A chunk whose `firstStep` is 0 starts a new trace. */
  takeChunk(): TraceChunk {
    const chunk = this.recorder.takeChunk()
    this.updateCommands()
    if (this.recorder.stepCount > MAX_TRACE_STEPS)
      this.restartTrace(`Earlier history was dropped after ${MAX_TRACE_STEPS} steps.`)
    return chunk
  }

  get faultMenu(): FaultMenu {
    const open = this.cluster.faults.list().filter(({ status }) => status !== 'ended')
    return {
      kinds: listFaultKindHelp(),
      open: open.map(({ id, fault, status }) => ({ id, text: `${describeFault(fault)} (${status})` })),
    }
  }

  /** The latest command lines, as of the previous chunk. */
  get terminal(): TerminalEntry[] {
    return this.commands.map(({ entry }) => entry)
  }

  /** Collects the output of the running command lines, and ends those that have reached their limit. */
  private updateCommands(): void {
    const { runner } = this.cluster.kubectl
    const redact = this.recorder.redactor.redactText
    for (const command of this.commands.filter(({ entry }) => entry.exitCode === undefined)) {
      const { id, startMs } = command
      let { entry } = command
      const { now } = this.cluster
      if (now >= startMs + entry.limitMs && !command.isExtended) {
        entry = { ...entry, limitMs: entry.limitMs + runner.getLimitExtensionMs(id) }
        command.isExtended = true
      }
      const isLate = now >= startMs + entry.limitMs
      const result = runner.getResult(id) ?? (isLate ? runner.interrupt(id, entry.limitMs) : undefined)
      const { stdout, stderr } = result ?? runner.inspect(id).output
      const output = { text: redact(entry.text), stdout: redact(stdout), stderr: redact(stderr) }
      command.entry = { ...entry, ...output, ...(result && { exitCode: result.exitCode }) }
    }
    const firstKept = this.commands.length - MAX_TERMINAL_ENTRIES
    this.commands = this.commands.filter(({ entry }, i) => i >= firstKept || entry.exitCode === undefined)
  }

  private startCommandLine(line: string): void {
    // The page must not reach the files of the host that serves it.
    const command = createCommandLine(line, undefined, () => {
      throw new CommandLineError('the inspector has no files; apply YAML in the Manifests panel')
    })
    const limitMs = getDefaultLimitMs(command)
    const entry = { text: redactCommandLine(command), stdout: '', stderr: '', limitMs }
    const { runner } = this.cluster.kubectl
    const id = runner.start(runner.withContext(command))
    this.commands.push({ entry, id, startMs: this.cluster.now })
  }

  private restartTrace(note: string): void {
    this.recorder.stop()
    this.recorder = new TraceRecorder(this.cluster)
    this.recorder.mark('note', note)
  }

  /**
   * Starts a command without advancing time. If the API server rejects it, the timeline gets a warning.
   *
   * @throws {Error} When the command is malformed or names an unknown host or process.
   */
  execute(command: InspectorCommand): void {
    const { kubectl } = this.cluster
    switch (command.type) {
      case 'speed':
        return this.setSpeed(requireNonNegative('speed', command.factor))
      case 'apply': {
        const objects = this.cluster.read(String(command.yaml))
        if (objects.length === 0) throw new UsageError('the YAML contains no objects')
        return void kubectl.runner.start({ command: 'apply', objects })
      }
      case 'kubectl':
        return this.startCommandLine(command.line)
      case 'fault':
        return void runFaultCommand(this.cluster, { fault: command.fault, args: command.args })
      case 'endFault':
        return stopFaults(this.cluster, Number(command.id))
      default:
        throw new UsageError('unknown inspector command')
    }
  }
}

function requireNonNegative(name: string, value: number): number {
  if (!Number.isFinite(value) || value < 0) throw new UsageError(`${name} must be a number that is not negative`)
  return value
}

/** An operator's process during one run: its starts, kills and exits, and its log. */
import { type Actor, createActor, type StateValueFrom } from 'xstate'
import type { Cluster } from '#runtime/cluster/cluster'
import { getControlPlaneEndpoint } from '#runtime/cluster-state/topology/topology'
import type { Fault } from '#runtime/faults/kinds'
import { listScheduledFaults } from '#runtime/faults/schedule'
import { RunEndedError } from '#runtime/testing/engine/errors'
import type { TestRun } from '#runtime/testing/engine/run'
import { InvalidInputError } from '../../common/errors.ts'
import type { OperatorConnection } from './connection.ts'
import { LeaderLocks } from './leader-locks.ts'
import { operatorProcessMachine } from './lifecycle.ts'
import { OperatorLog } from './log.ts'
import type { OperatorSettings } from './options.ts'
import type { RelayEvent } from './protocol.ts'
import type { Relay } from './relay.ts'

const MAX_OPERATOR_EXITS = 5

const isStaleRestart = ({ fault }: { readonly fault: Fault }): boolean => fault.kind === 'stale-client-restart'

/** What the process needs from its session. */
interface ProcessOwner {
  readonly run: TestRun
  readonly relay: Relay
  readonly connection: OperatorConnection
  readonly launch: OperatorSettings & { readonly command: string }
  onStart(): void
  /** Called when the process has become idle for the first time since its start. */
  onRunning(): void
  onStop(): void
}

export class OperatorProcess {
  readonly log = new OperatorLog()
  readonly locks = new LeaderLocks()
  readonly lifecycle: Actor<typeof operatorProcessMachine>
  private readonly owner: ProcessOwner
  private readonly cluster: Cluster
  /** What the log says when the process is killed. */
  private killReason = ''
  private exits = 0

  constructor(owner: ProcessOwner) {
    const { relay, connection, launch } = owner
    this.owner = owner
    this.cluster = owner.run.cluster
    const actions = {
      'spawn process': () => {
        relay.send({ type: 'start', command: launch.command, webhookPort: launch.webhookPort })
        owner.onStart()
      },
      'release leader locks': () => this.releaseLocks(),
      'send waiting webhook calls': owner.onRunning,
    }
    const guards = {
      'downtime is over': () =>
        !this.listEffectiveFaults().some(
          ({ fault, status }) => status === 'active' && fault.kind === 'downtime' && fault.client,
        ),
    }
    const clock = {
      setTimeout: (callback: () => void, delayMs: number) => connection.setTimer(delayMs, callback),
      clearTimeout: (cancel: () => void) => cancel(),
    }
    this.lifecycle = createActor(operatorProcessMachine.provide({ actions, guards }), { clock }).start()
  }

  isIn(state: StateValueFrom<typeof operatorProcessMachine>): boolean {
    return this.lifecycle.getSnapshot().matches(state)
  }

  kill(reason: string): void {
    this.killReason = reason
    this.lifecycle.send({ type: 'kill' })
  }

  stop(type: 'ended' | 'finish'): void {
    const { relay } = this.owner
    this.lifecycle.send({ type })
    this.owner.onStop()
    if (!relay.isOpen) return
    relay.send({ type: 'stop' })
    relay.awaitEvent('stopped', (event) => event.type === 'log' && this.addLog(event.lines))
  }

  restart(reason = this.killReason): true {
    this.stop('ended')
    this.addLog([])
    this.log.noteRestart(this.cluster.now, reason)
    this.owner.connection.closeAll()
    return true
  }

  private releaseLocks(): void {
    const { system, options } = this.cluster
    for (const request of this.locks.listReleases())
      system.call(getControlPlaneEndpoint(options), request, 'client/workstation')
  }

  addLog(lines: readonly string[]): void {
    const { now } = this.cluster
    const fired = this.listEffectiveFaults().find(({ owner }) => owner === 'generated')
    if (fired !== undefined) this.log.markFault(isStaleRestart(fired) ? now : (fired.startedAtMs ?? now))
    this.log.add(now, lines)
  }

  /** Lists the faults that have affected the operator. A `stale-client-restart` fault does so only when it ends. */
  listEffectiveFaults() {
    return listScheduledFaults(this.cluster.system).filter(
      (each) => each.startedAtMs !== undefined && !(isStaleRestart(each) && each.status === 'active'),
    )
  }

  /** Returns the part of the operator's log to include in a failure report. */
  formatLog(writeAtMs?: number): string[] {
    this.addLog([])
    return this.log.formatAroundFault(writeAtMs)
  }

  private get hasFaults(): boolean {
    return listScheduledFaults(this.cluster.system).some(({ startedAtMs }) => startedAtMs !== undefined)
  }

  /**
   * Restarts an operator that exited after a fault, as a kubelet would. Throws if it exits without one, or too often.
   */
  handleExit({ code, signal }: Extract<RelayEvent, { type: 'exited' }>): void {
    const ending = code === null ? `was ended by ${signal}` : `exited with code ${code}`
    const property = 'the operator keeps running'
    if (!this.hasFaults || ++this.exits > MAX_OPERATOR_EXITS) {
      const when = this.isIn({ alive: 'connecting' }) ? ' before it sent a request' : ''
      throw this.createError(
        property,
        `${ending}${this.exits > 0 ? `, ${this.exits} times` : when}`,
        EXIT_ADVICE[code ?? -1] ?? DEFAULT_EXIT_ADVICE,
      )
    }
    const message = `The operator ${ending} after a fault, and was restarted.`
    this.owner.run.warn({
      id: 'operator-exited',
      property,
      message,
      details: this.log.formatTail(),
      why: 'Kubernetes would restart it too, but it reconciles nothing until it is back.',
      fix: "handle the error that its log shows. If the exit is intended, as after a lost leader election, set warnings: { 'operator-exited': 'off' }.",
    })
    this.restart(ending)
  }

  /** Creates a test failure if a fault has been injected. Otherwise the setup is wrong, which is an input error. */
  createError(property: string, problem: string, advice: string): Error {
    if (this.hasFaults)
      return new RunEndedError('failed', {
        kind: 'invariant',
        property,
        message: `the operator ${problem}`,
        // A slow machine can also exceed a limit in real time, whereas the advice on exits is only about the setup.
        details: this.exits > MAX_OPERATOR_EXITS ? [] : [advice],
      })
    const lines = [`the operator ${problem}: ${this.owner.launch.command}`, advice, ...this.log.formatTail()]
    return new InvalidInputError(lines.join('\n  '))
  }
}

/** Advice for the user, by the exit code of the shell. */
const EXIT_ADVICE: Readonly<Record<number, string>> = {
  0: 'The operator must keep running in the foreground.',
  126: 'The command is not executable. Build the operator first.',
  127: 'The command was not found. Build the operator first, and give its path, such as ./bin/manager.',
}
const DEFAULT_EXIT_ADVICE = 'If the log shows that a port is in use, turn that port off or pass --workers 1.'

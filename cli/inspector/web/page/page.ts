/**
 * Runs the page's machine. The controls call the methods of `Page`, which send events to the machine. The machine's
 * states then invoke the work: opening a script, moving the cursor through history, and letting the cluster run.
 */

import { type Actor, createActor, fromCallback, type SnapshotFrom } from 'xstate'
import { deepEqual } from '#base/collections/equality'
import { ClusterTrace } from '#runtime/inspection/trace/trace'
import type { CommandReply, InspectorPageConfig, InspectorSelection } from '../../protocol.ts'
import { resolveShortNames } from '../../short-names.ts'
import type { PageCommand, TraceSource } from '../sources.ts'
import { editorDraft, watchRisks } from '../storage.ts'
import { type Cursor, findStop, getStayMs } from '../timeline/stops.ts'
import { Connection, type Outcome } from './connection.ts'
import {
  AT_END,
  describeLoss,
  getPastMs,
  getScriptMode,
  placeCursor,
  planAdvance,
  planInterrupt,
  startsClock,
} from './decisions.ts'
import { formatLinkTime, isFirstVisit, type Link, LinkWriter, readLink, resolveLink } from './link.ts'
import { pageMachine } from './machine.ts'
import { getStoredScript, openScript, saveScript } from './scripts.ts'
import { PageStore } from './store.ts'

/** The real time between two advances of the cluster. */
const TICK_MS = 200
/** A user who presses Play has already read the caption at the cursor. */
const MAX_FIRST_STAY_MS = 1_000
/** These commands are not about a moment. */
const TIMELESS_COMMANDS = new Set(['advance', 'undo', 'reset', 'clear'])
/** These commands wait for a running one. The others, such as Undo, refer to what the page showed before it. */
const QUEUED_COMMANDS = new Set(['kubectl', 'clear', 'apply', 'fault', 'printTest'])
/** The real time after which the page says that a command is still running. */
const PROGRESS_DELAY_MS = 1_000

interface SentCommand {
  readonly command: PageCommand
  readonly reply: Promise<CommandReply>
}

interface QueuedCommand extends SentCommand {
  /** Gives `reply` its result. */
  readonly settle: (reply: Promise<CommandReply>) => void
}

export class Page {
  readonly store: PageStore
  readonly source: TraceSource
  private readonly config: InspectorPageConfig
  private readonly connection: Connection
  private readonly actor: Actor<typeof pageMachine>
  private readonly linkWriter = new LinkWriter()
  /** What the state `opening` opens. */
  private requestedLink: Link
  /** The tabs that the user has clicked in the state `opening`. They take precedence over those of the link. */
  private chosenTabs: InspectorSelection = {}
  /** Where the user has left their own cluster for a lesson. */
  private ownLink: Link = {}
  /** The command that the state `busy` waits for. */
  private pending: SentCommand | undefined
  /** The commands that were given in the state `busy`. */
  private readonly queue: QueuedCommand[] = []

  constructor(config: InspectorPageConfig, source: TraceSource) {
    const { lessons = [] } = config
    this.config = config
    this.source = source
    this.store = new PageStore(config)
    this.requestedLink = lessons.length === 1 && isFirstVisit() ? { lesson: lessons[0] } : readLink()
    this.connection = new Connection(
      source,
      (update, cause) => {
        if (update.session !== undefined) saveScript(update.session, cause)
        this.store.apply(update)
      },
      ({ message }) => this.store.set({ error: message }),
    )
    this.actor = createActor(
      pageMachine.provide({
        actors: {
          'open script': fromCallback(() => this.startOpening()),
          'move cursor': fromCallback(() => this.startMovingCursor()),
          'run cluster': fromCallback(() => this.startTicking()),
        },
        actions: {
          'rewind if ended': () => this.rewindIfEnded(),
          'hold cursor': () => this.holdCursor(),
          'follow end': () => this.followEnd(),
        },
      }),
    )
  }

  start(): void {
    // A changed lesson can be at risk since before a reload, even if it is not shown again.
    for (const lesson of this.config.lessons ?? []) getStoredScript(lesson)
    watchRisks(() => this.store.notify())
    editorDraft.hasSecret = async (text) => (await this.source.send?.({ type: 'checkText', text }))?.hasSecret !== false
    this.source.onProgress?.((progress) => this.store.set({ progress }))
    this.actor.subscribe(() => this.store.notify())
    this.store.subscribe(() => {
      if (!this.modes.matches({ script: 'opening' })) this.linkWriter.write(this.link)
    })
    addEventListener('hashchange', () => this.navigate(readLink()))
    this.actor.start()
  }

  get modes(): SnapshotFrom<typeof pageMachine> {
    return this.actor.getSnapshot()
  }

  /** Whether the cluster has a clock of its own, as under `orrery serve --inspect`. */
  get isServed(): boolean {
    return this.config.source === 'live' && this.config.model === undefined && this.store.data.session === undefined
  }

  get cursor(): Cursor {
    const { trace = new ClusterTrace(), selection } = this.store.data
    return { trace, step: this.store.step, selection, isLesson: this.modes.matches({ script: 'lesson' }) }
  }

  /** The command that the simulator is computing, and then those that wait for it. */
  get unanswered(): PageCommand[] {
    return this.pending === undefined ? [] : [this.pending, ...this.queue].map(({ command }) => command)
  }

  /** A link without a moment plays, so the link of a paused cluster names its end. */
  private get link(): Link {
    const { selection, session } = this.store.data
    const { trace, step } = this.cursor
    const hasMoment = selection.step !== undefined || (session !== undefined && this.modes.matches({ clock: 'paused' }))
    return {
      ...selection,
      ...(hasMoment && step >= 0 && { step: String(step), at: formatLinkTime(trace.getTimeMs(step)) }),
      lesson: session?.lesson?.title,
      branch: session?.lesson?.isChanged ? 'on' : undefined,
    }
  }

  /** Merges changes into the selection. A change of the step pauses Play, and so does a question to Why. */
  readonly select = (changes: InspectorSelection): void => {
    // A question belongs to the moment shown, so the cursor must not move on with a live cluster.
    const pinned = changes.why === undefined ? changes : { step: String(this.cursor.step), ...changes }
    if ('step' in pinned) this.actor.send({ type: 'seek' })
    const { view, below } = changes
    if (this.modes.matches({ script: 'opening' }))
      this.chosenTabs = { ...this.chosenTabs, ...(view && { view }), ...(below && { below }) }
    this.store.select(pinned)
  }

  togglePlay(): void {
    this.actor.send({ type: this.modes.matches({ clock: 'playing' }) ? 'pause' : 'play' })
  }

  /** Goes to the end of history, and plays from there. */
  playFromEnd(): void {
    this.select(AT_END)
    this.actor.send({ type: 'play' })
  }

  /** Lets a duration of simulated time pass from the cursor on. */
  advance(durationMs: number): void {
    const plan = planAdvance(this.cursor, this.store.data.session?.nowMs ?? 0, durationMs)
    if ('step' in plan) this.select({ ...AT_END, step: String(plan.step) })
    else this.perform({ type: 'advance', ms: plan.clusterMs })
  }

  /** Sets the ratio of simulated to real time on the server, where 0 pauses. */
  setServerSpeed(factor: number): void {
    if (factor > 0) this.playFromEnd()
    this.source.send?.({ type: 'speed', factor }).catch(this.report)
  }

  /** Lets the cluster of a lesson run on from its end, which makes it the user's version. */
  continueLesson(): void {
    this.send({ type: 'advance', ms: TICK_MS }).then(() => this.playFromEnd(), this.report)
  }

  /** Shows a lesson as it was recorded or, with `isChanged`, the user's version of it. */
  openLesson(lesson: string, isChanged = false): void {
    if (this.modes.matches({ script: 'own' })) this.ownLink = this.link
    this.open({ lesson, branch: isChanged ? 'on' : undefined })
  }

  exitLesson(): void {
    this.open(this.ownLink)
  }

  /** Ends the command that runs at the cursor, as Ctrl-C does, and drops those that wait. */
  interrupt(): void {
    this.dropQueue('not run, because of Ctrl-C')
    if (this.modes.matches({ input: 'busy' })) return this.actor.send({ type: 'interrupt' })
    this.perform(planInterrupt(this.store.data.terminal, getPastMs(this.cursor)))
  }

  /** Sends a command, and shows its failure as a notice. */
  perform(command: PageCommand): void {
    this.send(command).catch(this.report)
  }

  /**
   * Sends a command about the moment that is shown. While another one runs, it waits, as in a shell. A repeated click
   * gets the reply to the first, which makes a double click harmless.
   */
  readonly send = (command: PageCommand): Promise<CommandReply> => {
    if (this.modes.can({ type: 'send' })) return this.sendNow(command)
    const last = this.queue.at(-1) ?? this.pending
    if (last !== undefined && command.type !== 'kubectl' && deepEqual(last.command, command)) return last.reply
    if (last === undefined || !QUEUED_COMMANDS.has(command.type))
      return Promise.reject(new Error('The cluster is still busy. Try again in a moment.'))
    const { promise: reply, resolve: settle } = Promise.withResolvers<CommandReply>()
    this.queue.push({ command, reply, settle })
    this.store.notify()
    return reply
  }

  private dropQueue(message: string): void {
    for (const { settle } of this.queue.splice(0)) settle(Promise.reject(new Error(message)))
    this.store.notify()
  }

  private sendNow(command: PageCommand): Promise<CommandReply> {
    const isTimeless = TIMELESS_COMMANDS.has(command.type) || this.store.data.session === undefined
    const atMs = isTimeless ? undefined : getPastMs(this.cursor)
    const named = resolveShortNames(this.cursor.trace, command)
    const timed = atMs === undefined ? named : { atMs, ...named }
    const reply: Promise<CommandReply> = this.connection.enqueue(() =>
      this.run(timed, () => this.pending?.reply === reply),
    )
    this.pending = { command, reply }
    this.actor.send({ type: 'send' })
    return reply
  }

  private readonly report = ({ message }: Error): void => this.store.set({ notice: message })

  /** @param isAwaited Returns false once the user has left for another script. */
  private async run(command: PageCommand, isAwaited: () => boolean): Promise<CommandReply> {
    // A server sends no progress while it computes.
    const showProgress = () => isAwaited() && this.store.set({ progress: this.store.data.progress ?? 'Still running…' })
    const timer = setTimeout(showProgress, PROGRESS_DELAY_MS)
    const { reply, error } = await this.exchange(command, isAwaited)
    // The simulation cannot stop in the middle of a command, so the command is cut afterwards.
    const isInterrupted = isAwaited() && this.modes.matches({ input: { busy: 'interrupting' } })
    if (isInterrupted && command.type === 'kubectl')
      await this.exchange(planInterrupt(this.store.data.terminal, reply.startMs), isAwaited)
    clearTimeout(timer)
    if (isAwaited()) {
      this.pending = undefined
      this.store.set({ progress: undefined })
      this.actor.send({ type: 'done' })
      const next = this.queue.shift()
      // The cursor is at the start of a long command, where the next one would cut it.
      if (next !== undefined && reply.isChange) this.store.select(AT_END)
      next?.settle(this.sendNow(next.command))
    }
    if (error !== undefined) throw error
    return reply
  }

  private exchange(command: PageCommand, isAwaited: () => boolean): Promise<Outcome> {
    const before = this.store.data
    return this.connection.exchange(command, (outcome) => {
      if (!isAwaited()) return outcome
      const { reply } = outcome
      const { trace, session } = this.store.data
      // A rejected command has no reply, but may have created some of its objects.
      const hasMoved = session !== undefined && (trace !== before.trace || session.nowMs !== before.session?.nowMs)
      const script = getScriptMode(session)
      if (!reply.isChange && !hasMoved) {
        // A check makes a lesson the user's own version, and moves nothing.
        if (script !== getScriptMode(before.session)) this.actor.send({ type: 'change', script, startsClock: false })
        return outcome
      }
      const loss = command.type === 'undo' ? reply.notice : describeLoss(command, before.session?.nowMs ?? 0)
      this.store.set({ loss: session?.canUndo ? loss : undefined })
      // The limit of steps has a lasting notice of its own.
      if (command.type !== 'undo' && reply.notice && !session?.isFull) this.store.set({ notice: reply.notice })
      this.store.select(placeCursor(this.cursor.trace, command, reply, session?.nowMs))
      const { object } = this.store.data.selection
      if (object !== undefined && !this.cursor.trace.objects.has(object)) this.store.select({ object: undefined })
      this.actor.send({ type: 'change', script, startsClock: startsClock(command) })
      return outcome
    })
  }

  private open(link: Link): void {
    this.requestedLink = link
    this.chosenTabs = {}
    this.pending = undefined
    this.actor.send({ type: 'open' })
    this.dropQueue('not run, because the page has opened another cluster')
  }

  private navigate(link: Link): void {
    this.linkWriter.noteNavigation()
    const shown = this.link
    const isSameScript = link.lesson === shown.lesson && link.branch === shown.branch
    const isOpening = this.modes.matches({ script: 'opening' })
    if (isOpening || (!isSameScript && this.config.source === 'playground')) return this.open(link)
    this.show(link)
  }

  /** Shows the moment and the selection of a link. Without a moment, a cluster that can run does. */
  private show(link: Link): void {
    const selection = resolveLink(link, this.cursor.trace)
    this.store.set({ selection })
    this.actor.send({ type: selection.step === undefined && this.canContinue ? 'play' : 'seek' })
  }

  /** Whether Play goes on at the end of history. */
  private get canContinue(): boolean {
    return this.isServed || (this.store.data.session !== undefined && !this.modes.matches({ script: 'lesson' }))
  }

  private startOpening(): () => void {
    const link = this.requestedLink
    let isWanted = true
    const conclude = (notice: string) => {
      if (!isWanted) return
      const { session } = this.store.data
      const isAsRequested = link.lesson === session?.lesson?.title
      const selection = { ...(isAsRequested && resolveLink(link, this.cursor.trace)), ...this.chosenTabs }
      this.store.set({ selection, notice: notice || undefined, loss: undefined, progress: undefined })
      this.actor.send({ type: 'opened', script: getScriptMode(session) })
      this.show(selection)
    }
    const opening =
      this.config.source === 'playground'
        ? this.connection.enqueue(async () => (isWanted ? openScript(this.connection, link, conclude) : undefined))
        : this.connection.firstUpdate.then(() => conclude(''))
    opening.catch(({ message }: Error) => this.store.set({ error: message }))
    return () => void (isWanted = false)
  }

  private rewindIfEnded(): void {
    if (!this.canContinue && findStop(this.cursor, 'play') === undefined) this.store.select({ ...AT_END, step: '0' })
  }

  /** A served cluster runs on while the page is paused. Any other stays at its end, where a tick may still arrive. */
  private holdCursor(): void {
    if (this.isServed) this.store.select({ step: String(this.store.step), change: this.store.data.selection.change })
  }

  private followEnd(): void {
    if (this.store.data.selection.step !== undefined) this.store.select(AT_END)
  }

  private startMovingCursor(): () => void {
    let timer: ReturnType<typeof setTimeout> | undefined
    let { playSpeed } = this.store.data
    const stay = (maxStayMs: number) => {
      clearTimeout(timer)
      const isAtEnd = this.store.data.selection.step === undefined && this.canContinue
      if (isAtEnd || findStop(this.cursor, 'play') === undefined)
        return this.actor.send({ type: 'reachEnd', canContinue: this.canContinue })
      const move = () => {
        this.store.select(findStop(this.cursor, 'play') ?? {})
        stay(Infinity)
      }
      timer = setTimeout(move, Math.min(maxStayMs, getStayMs(this.cursor)) / playSpeed)
    }
    const unsubscribe = this.store.subscribe(() => {
      if (this.store.data.playSpeed === playSpeed) return
      playSpeed = this.store.data.playSpeed
      stay(MAX_FIRST_STAY_MS)
    })
    stay(MAX_FIRST_STAY_MS)
    return () => {
      clearTimeout(timer)
      unsubscribe()
    }
  }

  private startTicking(): () => void {
    let isTicking = !this.isServed
    const tick = async () => {
      if (!isTicking) return
      await this.connection.exchange({ type: 'tick', ms: TICK_MS * this.store.data.playSpeed }, ({ error }) => {
        const { session } = this.store.data
        if (error !== undefined) this.report(error)
        if (!isTicking) return
        if (error !== undefined) this.actor.send({ type: 'pause' })
        else if (session?.isFull) this.actor.send({ type: 'reachLimit' })
        else if (session?.isSettled) this.actor.send({ type: 'settle' })
      })
    }
    const repeat = async () => {
      if (!isTicking) return
      // The next tick waits for this one, so a slow machine plays more slowly and stays responsive.
      await Promise.all([this.connection.enqueue(tick), new Promise((resolve) => setTimeout(resolve, TICK_MS))])
      void repeat()
    }
    void repeat()
    return () => void (isTicking = false)
  }
}

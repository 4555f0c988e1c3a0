/** Applies the effects of users' XState actors in XState's order, by working through the call stack of their tree. */
import type { Address, Effect, SpawnEffect } from '#actor-model/contract'
import { type CallFrame, type CallStack, findFrame, type TreeMessage } from '../engines/call-stack.ts'
import type { ActorSnapshot } from '../engines/logic.ts'
import {
  type ActorIdentity,
  ChildInput,
  findXStateSnapshot,
  isXStateSnapshot,
  STOP_EVENT,
  toParentEvent,
} from '../engines/xstate/snapshot.ts'
import { terminateActor } from '../processes/lifecycle.ts'
import { endSupervision } from '../processes/supervision.ts'
import { enqueueUrgentMessage } from '../state/scheduling.ts'
import type { ActorSystemState } from '../state/state.ts'

/** Applies effects as for any other actor, unless the actor has ended. */
type ApplyEffects = (address: Address, effects: readonly Effect[]) => void

export class TreeEffects {
  private readonly state: ActorSystemState
  private readonly applyEffects: ApplyEffects

  constructor(state: ActorSystemState, applyEffects: ApplyEffects) {
    this.state = state
    this.applyEffects = applyEffects
  }

  /** Keeps the initial effects of a child until its parent reaches the effect that starts it. */
  hold({ root, self }: ActorIdentity, effects: readonly Effect[]): void {
    const frame = this.createFrame(self.actorAddress, effects)
    this.getStack(root).unstarted.set(frame.address, frame)
    this.createChildren(frame)
  }

  /** Applies the effects of a step, and then those of its callers, up to the next delivery within the tree. */
  apply({ root, self }: ActorIdentity, effects: readonly Effect[]): void {
    if (effects.length === 0 && !this.state.callStacks.has(root)) return this.endIfDone(self.actorAddress)
    const stack = this.getStack(root)
    const wasBusy = stack.frames.at(-1)?.address === self.actorAddress
    const previous = wasBusy ? stack.frames.pop() : undefined
    const frame = this.createFrame(self.actorAddress, effects, previous)
    stack.frames.push(frame)
    this.createChildren(frame)
    this.unwind(root, stack)
  }

  /** Sends a delayed event. In XState its clock does that, so the sender is not busy meanwhile. */
  sendDelayed({ root, self }: ActorIdentity, effects: readonly Effect[]): void {
    const from = self.actorAddress
    const [effect] = effects
    if (effect?.do !== 'send' || !this.isInTree(root, effect.to)) return this.applyEffects(from, effects)
    const message = this.route(undefined, { from, to: effect.to, event: effect.event, cause: this.state.cause })
    if (message !== undefined) enqueueUrgentMessage(this.state, message)
  }

  private getStack(root: Address): CallStack {
    return this.state.callStacks.getOrInsertComputed(root, () => ({ frames: [], unstarted: new Map() }))
  }

  private createFrame(address: Address, effects: readonly Effect[], previous?: CallFrame): CallFrame {
    return {
      address,
      effects: effects.filter((effect) => effect.do !== 'choose'),
      cause: this.state.cause,
      position: 0,
      isPublished: false,
      choices: [...(previous?.choices ?? []), ...effects.filter((effect) => effect.do === 'choose')],
      mailbox: previous?.mailbox ?? [],
    }
  }

  /** All children of a step exist before the first one starts, so that they can send to each other. */
  private createChildren({ address, effects }: CallFrame): void {
    if (effects.some(startsChild)) this.applyEffects(address, effects.filter(startsChild))
  }

  private unwind(root: Address, stack: CallStack): void {
    const { state } = this
    // An effect that ends the root also removes the stack.
    while (state.callStacks.get(root) === stack) {
      const frame = stack.frames.at(-1)
      if (frame === undefined) return void state.callStacks.delete(root)
      if (this.offerChoice(frame)) return
      const message = this.advance(root, stack, frame)
      if (message !== undefined) return enqueueUrgentMessage(state, message)
    }
  }

  /** Applies the next `choose` of a frame that has no other effects left. Returns whether `chosen` now follows. */
  private offerChoice(frame: CallFrame): boolean {
    const { address, effects, position, choices } = frame
    if (choices.length === 0 || position < effects.length || !this.state.actors.has(address)) return false
    frame.isPublished = true
    frame.choices = choices.slice(1)
    this.state.cause = frame.cause
    this.applyEffects(address, choices.slice(0, 1))
    return true
  }

  /** Does the next piece of a frame's work. Returns a message if that must be delivered before any further work. */
  private advance(root: Address, stack: CallStack, frame: CallFrame): TreeMessage | undefined {
    const { address, effects, cause } = frame
    if (!this.state.actors.has(address)) return void stack.frames.pop()
    const effect = effects[frame.position]
    if (effect === undefined) {
      frame.isPublished = true
      if (frame.mailbox.length > 0) return frame.mailbox.shift()
      stack.frames.pop()
      return void this.endIfDone(address)
    }
    this.state.cause = cause
    const start = frame.position++
    if (!this.actsOnTree(root, address, effect)) {
      // These are applied together, so that a timer that is cancelled and set again is recognized as a watchdog.
      while (frame.position < effects.length && !this.actsOnTree(root, address, effects[frame.position] as Effect))
        frame.position++
      this.applyEffects(address, effects.slice(start, frame.position))
    } else if (effect.do === 'send') {
      // XState calls an actor's subscribers before it tells the parent.
      frame.isPublished = frame.position === effects.length && this.notifiesParent(address)
      return this.route(stack, { from: address, to: effect.to, event: effect.event, cause })
    } else if (effect.do === 'spawn') {
      stack.frames.push(stack.unstarted.get(effect.address) as CallFrame)
      stack.unstarted.delete(effect.address)
    } else this.removeStoppedActor(address)
    return undefined
  }

  /** Whether an effect sends within the tree, starts a child, or is the last one of a stopped child. */
  private actsOnTree(root: Address, address: Address, effect: Effect): boolean {
    if (effect.do === 'send') return this.isInTree(root, effect.to)
    if (effect.do === 'stop') return effect.address === address && address !== root
    return startsChild(effect)
  }

  /** Whether an actor of the tree is at the address, or was. */
  private isInTree(root: Address, address: Address): boolean {
    if (!this.state.actors.has(address)) return address.startsWith(`${root}/`)
    return findXStateSnapshot(this.state, address)?.identity.root === root
  }

  private notifiesParent(address: Address): boolean {
    const snapshot = findXStateSnapshot(this.state, address)
    return snapshot?.identity.parent !== undefined && toParentEvent(snapshot.identity, snapshot.xstate) !== undefined
  }

  /** Returns the message if its receiver is idle. As in XState, a stop discards the events that are waiting. */
  private route(stack: CallStack | undefined, message: TreeMessage): TreeMessage | undefined {
    const receiver = findFrame(stack, message.to)
    if (!this.state.actors.has(message.to)) this.state.deadLetters++
    else if (receiver === undefined) return message
    else if (message.event.type === STOP_EVENT) receiver.mailbox = [message]
    else receiver.mailbox.push(message)
    return undefined
  }

  private endIfDone(address: Address): void {
    if (findXStateSnapshot(this.state, address)?.xstate.status === 'done') endSupervision(this.state, address)
    if (this.state.actors.get(address)?.snapshot.status === 'done') terminateActor(this.state, address, 'ended')
  }

  /** A stopped actor stays while it has children: a busy one stops later, and XState never stops those of an actor that threw. */
  private removeStoppedActor(address: Address): void {
    const { state } = this
    const isXStateChild = (child: Address) => findXStateSnapshot(state, child)?.identity.parent !== undefined
    if ([...(state.actors.get(address)?.children ?? [])].some(isXStateChild)) return
    const parent = findXStateSnapshot(state, address)?.identity.parent?.actorAddress ?? ''
    terminateActor(state, address, 'ended')
    const snapshot = findXStateSnapshot(state, parent)
    if (snapshot === undefined || findFrame(state.callStacks.get(snapshot.identity.root), parent)) return
    const siblings = findXStateSnapshot(state, snapshot.identity.parent?.actorAddress ?? '')?.children
    const wasStopped = snapshot.xstate.status !== 'active' && siblings?.includes(snapshot.identity) === false
    if (wasStopped) this.removeStoppedActor(parent)
  }
}

export const startsChild = (effect: Effect): effect is SpawnEffect =>
  effect.do === 'spawn' && effect.input instanceof ChildInput

/** Whether the receivers of a step's events are still at work, so that XState would not yet call the subscribers. */
export function isUnpublished({ callStacks }: ActorSystemState, snapshot: ActorSnapshot): boolean {
  if (!isXStateSnapshot(snapshot)) return false
  const { root, self } = snapshot.identity
  return findFrame(callStacks.get(root), self.actorAddress)?.isPublished === false
}

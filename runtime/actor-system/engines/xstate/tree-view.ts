/** What a step can read of other actors: their snapshots, and the registry behind `system.get`. */
import type { AnyMachineSnapshot, AnyStateMachine } from 'xstate'
import type { Address } from '#actor-model/contract'
import { type CallFrame, findFrame } from '../call-stack.ts'
import type { StepEnvironment } from '../logic.ts'
import { type ActorReference, getAddressReference } from './actor-reference.ts'
import { refuseReadAfterSend, refuseReadOfStoppedActor } from './refusals.ts'
import { type ActorIdentity, findXStateSnapshot } from './snapshot.ts'

interface TreeMember {
  readonly identity: ActorIdentity
  /** Undefined while the actor computes its initial snapshot. */
  readonly xstate: AnyMachineSnapshot | undefined
  readonly children: readonly ActorIdentity[]
}

/** An actor whose step is being computed. */
export interface SteppingMember extends TreeMember {
  readonly machine: AnyStateMachine
  readonly phase: 'created' | 'running' | 'finished'
}

const SNAPSHOT_FIELDS = ['value', 'context', 'output', 'error', 'children', 'tags', 'matches', 'hasTag', 'can']

/** One view serves an actor's step and the first steps of the descendants that it creates. */
export class TreeView {
  readonly environment: StepEnvironment
  /** These members are newer than their snapshots in the environment. */
  readonly stepping = new Map<Address, SteppingMember>()
  private readonly root: Address
  /** The actors that would have handled an event by now in XState. */
  private outdated: Set<Address> | undefined

  constructor(root: Address, environment: StepEnvironment) {
    this.root = root
    this.environment = environment
  }

  get rootMachine(): AnyStateMachine {
    const root = this.stepping.get(this.root) ?? this.environment.actors.get(this.root)?.incarnation.logic
    return root?.machine as AnyStateMachine
  }

  findMember(address: Address): TreeMember | undefined {
    return this.stepping.get(address) ?? findXStateSnapshot(this.environment, address)
  }

  noteSend(to: Address): void {
    const receiver = this.findMember(to)
    if (receiver?.identity.root !== this.root || receiver.xstate?.status !== 'active') return
    const step = this.stepping.get(to)
    const isIdle = step === undefined ? this.findFrame(to) === undefined : step.phase === 'finished'
    if (isIdle) this.outdated = (this.outdated ?? new Set()).add(to)
  }

  /** @throws {ActorUsageError} When XState would return a newer snapshot. */
  readSnapshot(reader: Address, address: Address): unknown {
    if (this.outdated?.has(address)) refuseReadAfterSend(reader, address)
    const member = this.findMember(address)
    if (member !== undefined) return member.xstate
    const builtIn = this.environment.actors.get(address)
    if (builtIn !== undefined) return builtIn.incarnation.logic.machine.resolveState(builtIn.snapshot as never)
    const stopped = { status: 'stopped' }
    // XState keeps the last snapshot of a child, whereas a process that is down has no counterpart there.
    if (address.startsWith(`${this.root}/`))
      for (const field of SNAPSHOT_FIELDS)
        Object.defineProperty(stopped, field, { get: () => refuseReadOfStoppedActor(reader, address, field) })
    return stopped
  }

  /** Maps each `systemId` in the tree to its actor. */
  listRegisteredActors(): Map<string, ActorReference> {
    const registered = new Map<string, ActorReference>()
    const visit = (address: Address): void => {
      const member = this.findMember(address)
      if (member === undefined) return
      const { systemId, self } = member.identity
      if (systemId && !this.hasEnded(address, member)) registered.set(systemId, self)
      for (const child of member.children) visit(child.self.actorAddress)
    }
    visit(this.root)
    return registered
  }

  /** Finds an actor by its `systemId` in the tree, by a name that the whole system knows, or by its address. */
  findActor(name: string): ActorReference | undefined {
    const registered = this.listRegisteredActors().get(name)
    if (registered !== undefined) return registered
    const address = this.environment.options?.systemIds?.get(name) ?? name
    if (!address.includes('/')) return undefined
    return this.findMember(address)?.identity.self ?? getAddressReference(address)
  }

  /** In XState, a finished actor stays registered while it sends its last events. */
  private hasEnded(address: Address, { xstate }: TreeMember): boolean {
    if (xstate === undefined || xstate.status === 'active') return false
    const step = this.stepping.get(address)
    if (step !== undefined) return step.phase !== 'running'
    const frames = this.environment.callStacks?.get(this.root)?.frames ?? []
    return !frames.some((frame) => frame.address === address && !frame.isPublished)
  }

  private findFrame(address: Address): CallFrame | undefined {
    return findFrame(this.environment.callStacks?.get(this.root), address)
  }
}

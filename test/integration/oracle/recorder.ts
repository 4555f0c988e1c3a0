/**
 * Plays a case on a cluster, one event at a time, and records every state. It follows etcd's revisions itself, and uses
 * neither the cluster's queries nor its waits.
 */
import type { Cluster } from '#cluster/cluster'
import { KubectlError } from '#cluster/kubectl-result'
import type { MvccKeyChange, MvccStore } from '#control-plane/etcd/mvcc/store'
import type { Fault } from '#faults/kinds'
import { type FaultState, listScheduledFaults } from '#faults/schedule'
import type { ApiObject } from '#protocol/objects'
import type { Step } from './case.ts'
import { evaluate, type State } from './state.ts'

/** A state is repeated at each multiple of this, so conditions on time must change only then. */
const TICK_MS = 100
const RECORDED_KINDS = ['ConfigMap', 'Deployment', 'Namespace', 'Node', 'Pod']
const STORAGE_PROCESSES = ['etcd/cp-1', 'kube-apiserver/cp-1']

export class Recorder {
  readonly states: State[] = []
  /** The last state, if a command or `runUntil` ended the script with an error. */
  error: State | undefined
  /** When the script and its timed faults were over. */
  readonly closingIndex: number
  private readonly cluster: Cluster
  private readonly poweredOff = new Set<string>()
  private faults: readonly FaultState[] = []
  private revision = 0
  private state: State = {
    atMs: 0,
    step: -1,
    objects: new Map(),
    hostsUp: [],
    silentNodes: [],
    controlPlane: 'writing',
    lastWriteMs: 0,
    hasUnmatchedFault: false,
    hasGeneratedFault: false,
  }

  constructor(cluster: Cluster, script: readonly Step[], generated: readonly Fault[]) {
    this.cluster = cluster
    this.recordCommands()
    this.recordChanges()
    this.states.length = 0
    for (const fault of generated) cluster.faults.inject(fault, { owner: 'generated' })
    for (const [index, step] of script.entries()) {
      this.beginStep(index)
      if (this.tryStep(step)) continue
      this.add({})
      this.error = this.state
      break
    }
    this.beginStep(script.length)
    if (this.error === undefined) this.finishFaults()
    this.add({})
    this.closingIndex = this.states.length - 1
  }

  /** Records up to a time, or until `isDone` accepts a state. Returns whether it did. */
  runTo(untilMs: number, isDone: (state: State) => boolean = () => false): boolean {
    const { system } = this.cluster
    for (let seen = this.states.length - 1; ; system.step()) {
      if (this.states.slice(seen).some(isDone)) return true
      seen = this.states.length
      if (system.due === undefined || system.due > untilMs) break
    }
    system.sleep(untilMs)
    this.add({})
    return false
  }

  /** kubectl advances the system by itself, so the states are recorded inside `step`. */
  private recordCommands(): void {
    const { system } = this.cluster
    const step = system.step.bind(system)
    system.step = () => {
      const hasStepped = step()
      this.recordChanges()
      return hasStepped
    }
  }

  private beginStep(step: number): void {
    this.recordChanges()
    this.add({ step })
  }

  private tryStep(step: Step): boolean {
    if (step.type === 'runUntil')
      return this.runTo(this.cluster.now + step.within, (state) => evaluate(step.condition, state) === true)
    try {
      this.perform(step)
      return true
    } catch (error) {
      if (!(error instanceof KubectlError)) throw error
      return 'isCaught' in step && step.isCaught
    }
  }

  private perform(step: Step): void {
    const { cluster } = this
    if (step.type === 'run') this.runTo(cluster.now + step.ms)
    if (step.type === 'apply') cluster.apply(JSON.stringify(step.manifest))
    if (step.type === 'scale') cluster.kubectl.scale('deployment/web', step.replicas)
    if (step.type === 'delete') cluster.kubectl.delete(step.object, { wait: false })
    if (step.type === 'inject') cluster.faults.inject(step.fault)
    if (step.type === 'powerOff') {
      cluster.faults.powerOff(step.host)
      this.poweredOff.add(step.host)
    }
    if (step.type === 'powerOn') {
      this.poweredOff.delete(step.host)
      cluster.faults.powerOn(step.host)
    }
  }

  /** No generated fault starts any more. The script's faults start as planned, and all timed ones run to their end. */
  private finishFaults(): void {
    const faults = this.cluster.faults.list()
    for (const fault of faults) if (fault.owner === 'generated' && fault.status === 'pending') fault.end()
    const isUnfinished = ({ status, endsAtMs }: FaultState): boolean =>
      status === 'pending' || (status === 'active' && endsAtMs !== undefined)
    while (faults.some(isUnfinished)) this.cluster.system.step()
  }

  private recordChanges(): void {
    const { system } = this.cluster
    const member = system.snapshot('etcd/cp-1')?.context as { replica: { store: MvccStore } } | undefined
    if (member !== undefined && member.replica.store.revision > this.revision)
      member.replica.store.changes.range(this.revision + 1, ({ revision, changes }) => {
        const { objects, controlPlane } = this.state
        this.revision = revision
        this.add({
          objects: changes.reduce(applyChange, objects),
          controlPlane: controlPlane === 'recovering' ? 'writing' : controlPlane,
          lastWriteMs: system.now,
        })
        return true
      })
    const faults = listScheduledFaults(system)
    const controlPlane = this.getControlPlane()
    if (faults === this.faults && controlPlane === this.state.controlPlane && this.states.length > 0) return
    this.faults = faults
    this.recordFaults()
  }

  private recordFaults(): void {
    const { system } = this.cluster
    const hostsUp = system.hosts.filter((host) => system.isUp(host))
    const revived = hostsUp.find((host) => this.poweredOff.has(host))
    if (revived !== undefined) throw new Error(`${revived} is on, although the script has powered it off`)
    const isSilent = (node: string): boolean =>
      !hostsUp.includes(node) ||
      this.listActiveFaults().some((fault) => fault.kind === 'partition' && fault.from === node)
    this.add({
      hostsUp,
      silentNodes: ['node-1', 'node-2'].filter((node) => system.hosts.includes(node) && isSilent(node)),
      controlPlane: this.getControlPlane(),
      hasUnmatchedFault: this.faults.some(
        ({ fault, owner, injected }) => owner === 'script' && fault.kind === 'fail-request' && injected === 0,
      ),
      hasGeneratedFault: this.faults.some(({ owner, injected }) => owner === 'generated' && injected > 0),
    })
  }

  private getControlPlane(): State['controlPlane'] {
    if (STORAGE_PROCESSES.some((process) => this.cluster.system.snapshot(process) === undefined)) return 'down'
    if (this.listActiveFaults().some((fault) => fault.kind === 'pause' && STORAGE_PROCESSES.includes(fault.process)))
      return 'frozen'
    return this.state.controlPlane === 'writing' ? 'writing' : 'recovering'
  }

  private listActiveFaults(): readonly Fault[] {
    return this.faults.flatMap(({ status, fault }) => (status === 'active' ? [fault] : []))
  }

  private add(change: Partial<State>): void {
    const { now } = this.cluster
    const firstTickMs = (Math.floor(this.state.atMs / TICK_MS) + 1) * TICK_MS
    for (let atMs = firstTickMs; atMs <= now; atMs += TICK_MS) this.states.push({ ...this.state, atMs })
    this.state = { ...this.state, ...change, atMs: now }
    this.states.push(this.state)
  }
}

function applyChange(objects: State['objects'], { kv, prev }: MvccKeyChange): State['objects'] {
  const isDeleted = kv.version === 0
  const object = (isDeleted ? prev : kv)?.value as ApiObject | undefined
  if (object === undefined || !RECORDED_KINDS.includes(object.kind)) return objects
  const key = [object.kind, object.metadata.namespace, object.metadata.name].filter(Boolean).join('/')
  const next = new Map(objects).set(key, object)
  if (isDeleted) next.delete(key)
  return next
}

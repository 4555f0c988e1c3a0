/**
 * Runs a cluster one event at a time, and records every state. It follows etcd's revisions itself, and uses
 * neither the cluster's queries nor its waits.
 */

import type { MvccKeyChange, MvccStore } from '#machines/control-plane/etcd/mvcc/store'
import type { ApiObject } from '#protocol/objects'
import type { Cluster } from '#runtime/cluster/cluster'
import { KubectlError } from '#runtime/cluster/commands/kubectl-result'
import type { Traffic } from '#runtime/cluster/traffic/traffic'
import type { Fault } from '#runtime/faults/kinds'
import { type FaultState, listScheduledFaults } from '#runtime/faults/schedule'
import { type Step, TRAFFIC } from './case.ts'
import type { State } from './state.ts'

/** A state is repeated at each multiple of this, so conditions on time must change only then. */
const TICK_MS = 100
const RECORDED_KINDS = ['ConfigMap', 'Deployment', 'Namespace', 'Node', 'Pod', 'Service']
const STORAGE_PROCESSES = ['etcd/cp-1', 'kube-apiserver/cp-1']
const MANAGER = 'kube-controller-manager/cp-1'
const NODE_CONTROLLER = 'node-lifecycle-controller/cp-1'
const DEPLOYMENT_ACTOR = 'deployment-controller/cp-1/default/web'

export class Recorder {
  readonly states: State[] = []
  private readonly cluster: Cluster
  private readonly poweredOff = new Set<string>()
  private faults: readonly FaultState[] = []
  private revision = 0
  private traffic: Traffic | undefined
  private results = { succeeded: 0, failed: 0 }
  private state: State = {
    atMs: 0,
    objects: new Map(),
    hostsUp: [],
    silentNodes: [],
    controlPlane: 'writing',
    lastWriteMs: 0,
    isStatusFrozen: false,
    hasUnmatchedFault: false,
    scriptFaults: new Map(),
    startedFaults: 0,
    hasScheduledFault: false,
    timedFaults: [],
    actorState: undefined,
    lastResultMs: -Infinity,
    lastFailureMs: -Infinity,
  }

  constructor(cluster: Cluster) {
    this.cluster = cluster
    this.recordCommands()
    this.recordChanges()
    this.states.length = 0
    this.add({})
  }

  /** Records up to a time, or until `isDone` accepts a new state. */
  runTo(untilMs: number, isDone: (state: State) => boolean = () => false): void {
    const { system } = this.cluster
    while (system.due !== undefined && system.due <= untilMs) {
      const seen = this.states.length
      system.step()
      if (this.states.slice(seen).some(isDone)) return
    }
    system.sleep(untilMs)
    this.add({})
  }

  /** Performs a command or fault, and returns whether it has succeeded. */
  tryAction(step: Step): boolean {
    try {
      this.perform(step)
      return true
    } catch (error) {
      if (!(error instanceof KubectlError)) throw error
      return false
    } finally {
      this.recordChanges()
      this.add({})
    }
  }

  injectGenerated(faults: readonly Fault[]): void {
    for (const fault of faults) this.cluster.faults.inject(fault, { owner: 'generated' })
    this.recordChanges()
  }

  /** Cancels the generated faults that have not started, and returns them. */
  cancelGenerated(): Fault[] {
    const pending = this.cluster.faults
      .list()
      .filter(({ owner, status }) => owner === 'generated' && status === 'pending')
    for (const { stop } of pending) stop()
    return pending.map(({ fault }) => fault)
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

  private perform(step: Step): void {
    const { cluster } = this
    if (step.type === 'apply') cluster.apply(JSON.stringify(step.manifest))
    if (step.type === 'scale') cluster.kubectl.scale('deployment/web', step.replicas)
    if (step.type === 'delete') cluster.kubectl.delete(step.object, { wait: false })
    if (step.type === 'inject') cluster.faults.inject(step.fault)
    if (step.type === 'startTraffic') this.traffic = cluster.traffic(TRAFFIC.url, TRAFFIC.options)
    if (step.type === 'stopTraffic') this.traffic?.stop()
    if (step.type === 'powerOff') {
      cluster.faults.powerOff(step.host)
      this.poweredOff.add(step.host)
    }
    if (step.type === 'powerOn') {
      this.poweredOff.delete(step.host)
      cluster.faults.powerOn(step.host)
    }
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
    this.recordFrozenStatus()
    this.recordActor()
    this.recordTraffic()
    const faults = listScheduledFaults(system)
    const controlPlane = this.getControlPlane()
    if (faults === this.faults && controlPlane === this.state.controlPlane && this.states.length > 0) return
    this.faults = faults
    this.recordFaults()
  }

  private recordFrozenStatus(): void {
    const { system } = this.cluster
    const faults = listScheduledFaults(system).filter(({ status }) => status === 'active')
    const isPaused = faults.some(
      ({ fault }) => fault.kind === 'pause' && 'process' in fault && fault.process === MANAGER,
    )
    const isStopped = [...STORAGE_PROCESSES, NODE_CONTROLLER].some((address) => system.peek(address) === undefined)
    const isStatusFrozen = (isStopped || isPaused) && faults.some(({ owner }) => owner === 'script')
    if (isStatusFrozen !== this.state.isStatusFrozen) this.add({ isStatusFrozen })
  }

  private recordActor(): void {
    const value = this.cluster.system.snapshot(DEPLOYMENT_ACTOR)?.value
    const actorState = typeof value === 'object' ? Object.keys(value)[0] : value
    if (actorState !== this.state.actorState) this.add({ actorState })
  }

  private recordTraffic(): void {
    const { traffic, results } = this
    if (traffic === undefined) return
    const { succeeded, failed } = traffic
    const { now } = this.cluster
    if (failed > results.failed) this.add({ lastResultMs: now, lastFailureMs: now })
    if (succeeded > results.succeeded) this.add({ lastResultMs: now })
    this.results = { succeeded, failed }
  }

  private recordFaults(): void {
    const { system } = this.cluster
    const hostsUp = system.hosts.filter((host) => system.isUp(host))
    const revived = hostsUp.find((host) => this.poweredOff.has(host))
    if (revived !== undefined) throw new Error(`${revived} is on, although the script has powered it off`)
    const isSilent = (node: string): boolean =>
      !hostsUp.includes(node) ||
      this.listActiveFaults().some((fault) => fault.kind === 'partition' && 'from' in fault && fault.from === node)
    const scriptFaults = new Map<string, boolean>()
    for (const { fault, injected } of this.faults.filter(({ owner }) => owner === 'script')) {
      const key = JSON.stringify(fault)
      scriptFaults.set(key, scriptFaults.get(key) || injected > 0)
    }
    this.add({
      hostsUp,
      scriptFaults,
      silentNodes: ['node-1', 'node-2'].filter((node) => system.hosts.includes(node) && isSilent(node)),
      controlPlane: this.getControlPlane(),
      hasUnmatchedFault: this.faults.some(
        ({ fault, owner, injected }) => owner === 'script' && fault.kind === 'fail-request' && injected === 0,
      ),
      startedFaults: this.faults.filter(({ startedAtMs }) => startedAtMs !== undefined).length,
      hasScheduledFault: this.faults.some(({ owner, status }) => owner === 'script' && status === 'pending'),
      timedFaults: this.faults.flatMap(({ owner, status, endsAtMs }) =>
        status === 'active' && endsAtMs !== undefined ? [owner] : [],
      ),
    })
  }

  private getControlPlane(): State['controlPlane'] {
    if (STORAGE_PROCESSES.some((process) => this.cluster.system.snapshot(process) === undefined)) return 'down'
    if (
      this.listActiveFaults().some(
        (fault) => fault.kind === 'pause' && 'process' in fault && STORAGE_PROCESSES.includes(fault.process),
      )
    )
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

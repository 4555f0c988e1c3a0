/** A `RealConnection` whose server is a script. It takes no real time. */
import { getNewestApiProfile } from '#api/versions/profile'
import type { ApiResponse } from '#protocol/api'
import type { KubectlCommandLine } from '#protocol/kubectl'
import type { ApiObject } from '#protocol/objects'
import type { AdminRequest } from '#runtime/cluster/commands/command-effects'
import type { KubectlResult } from '#runtime/cluster/commands/kubectl-result'
import {
  type DiscoveredResource,
  RealClusterError,
  type RealConnection,
  type RealEvent,
  type ResourceReference,
  type TimedRealEvent,
} from '#runtime/cluster/real-connection/connection'

const WIDGETS = {
  group: 'example.com',
  version: 'v1',
  otherVersions: ['v2'],
  kind: 'Widget',
  plural: 'widgets',
  singular: 'widget',
  shortNames: ['wd'],
  namespaced: true,
}
const SUCCESS: KubectlResult = { exitCode: 0, stdout: '', stderr: '', warnings: [] }

export class ScriptedConnection implements RealConnection {
  server = { context: 'scripted', version: 'v1.34.3' }
  readonly namespace: string
  readonly kubeconfig = '/sandbox/kubeconfig'
  readonly epochMs = 1_800_000_000_000
  readonly resources: readonly DiscoveredResource[] = [
    ...getNewestApiProfile().resources.filter(({ verbs }) => verbs.includes('watch')),
    WIDGETS,
  ]
  elapsedMs = 0
  /** A silent connection delivers nothing, and a broken one throws. */
  status: 'connected' | 'silent' | 'broken' = 'connected'
  hasLeaders = true
  readonly commands: (KubectlCommandLine & { readonly atMs: number })[] = []
  readonly watches = new Map<string | undefined, ResourceReference>()
  /** Returns undefined for a command that runs until it is interrupted. */
  onCommand: (command: KubectlCommandLine, id: number) => Partial<KubectlResult> | undefined = () => ({})
  onRequest: (request: AdminRequest) => ApiResponse = () => ({ type: 'api.response', code: 200 })
  private readonly objects = new Map<string, ApiObject>()
  private readonly events: TimedRealEvent[] = []
  private readonly timers: { readonly atMs: number; readonly action: () => void }[] = []
  private version = 7_000

  constructor(namespace = 'default') {
    this.namespace = namespace
    const beat = (): void => {
      this.emit({ type: 'heartbeat' })
      this.at(this.elapsedMs + 2_000, beat)
    }
    this.at(2_000, beat)
    this.write({ apiVersion: 'v1', kind: 'Namespace', metadata: { name: namespace } })
  }

  at(atMs: number, action: () => void): void {
    this.timers.push({ atMs, action })
    this.timers.sort((a, b) => a.atMs - b.atMs)
  }

  /** Lets time pass while nobody receives, as a script that computes does. */
  spend(durationMs: number, isDone = () => false): void {
    const untilMs = this.elapsedMs + Math.max(0, durationMs)
    while (!isDone()) {
      const [timer] = this.timers
      this.elapsedMs = Math.min(untilMs, timer?.atMs ?? untilMs)
      if (timer === undefined || timer.atMs > untilMs) return
      this.timers.shift()
      timer.action()
    }
  }

  emit(event: RealEvent): void {
    if (this.status === 'connected') this.events.push({ ...event, atMs: this.elapsedMs })
  }

  write<T extends ApiObject>(written: T, isDeleted = false): void {
    const key = `${written.kind}/${written.metadata.name}`
    const object = { ...written, metadata: { uid: key, ...written.metadata, resourceVersion: String(++this.version) } }
    if (isDeleted) this.objects.delete(key)
    else this.objects.set(key, object)
    const resource = this.watches.get(object.kind)
    if (resource !== undefined) this.emit({ type: 'write', resource, object, isDeleted })
  }

  relist(kind: string): void {
    const resource = this.watches.get(kind) as ResourceReference
    this.emit({ type: 'relist', resource, objects: this.list(resource) })
  }

  receive(untilMs: number): TimedRealEvent | undefined {
    this.spend(untilMs - this.elapsedMs, () => this.events.length > 0)
    if (this.status === 'broken') throw new RealClusterError('the token has expired')
    return (this.events[0]?.atMs ?? Infinity) <= untilMs ? this.events.shift() : undefined
  }

  watch(resource: ResourceReference): readonly ApiObject[] {
    if (this.watches.has(resource.kind)) throw new Error(`${resource.kind} is watched twice`)
    this.watches.set(resource.kind, resource)
    return this.list(resource)
  }

  list(resource: ResourceReference): readonly ApiObject[] {
    return [...this.objects.values()].filter(({ kind }) => kind === resource.kind)
  }

  start(id: number, command: KubectlCommandLine): void {
    this.commands.push({ ...command, atMs: this.elapsedMs })
    this.at(this.elapsedMs + 100, () => {
      const result = this.onCommand(command, id)
      if (result !== undefined) this.emit({ type: 'exit', id, result: { ...SUCCESS, ...result } })
    })
  }

  startHelm(): void {
    throw new Error('the script has no Helm')
  }

  restoreNamespace(text: string): string {
    return text.replaceAll('orrery-scripted', 'default')
  }

  interrupt(id: number): void {
    this.emit({ type: 'exit', id, result: { ...SUCCESS, exitCode: 130 } })
  }

  send(id: number, _resource: ResourceReference, request: AdminRequest): void {
    this.at(this.elapsedMs + 10, () => this.emit({ type: 'response', id, response: this.onRequest(request) }))
  }

  confirmLeaders(): void {
    if (!this.hasLeaders) throw new RealClusterError('kube-scheduler does not renew its Lease')
  }

  close(): void {
    this.status = 'broken'
  }
}

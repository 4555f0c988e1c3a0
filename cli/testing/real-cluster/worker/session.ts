/** The asynchronous half of a connection. Its methods are the `SessionCalls`. */
import { join } from 'node:path'
import type { PriorityClass } from 'kubernetes-types/scheduling/v1.js'
import { getErrorMessage } from '#actor-model/base/error-message'
import type { ApiObject, Lease } from '#protocol/objects'
import type { ResourceReference, StartOptions } from '#runtime/cluster/real-connection/connection'
import { NAMESPACES_PATH } from '../paths.ts'
import {
  type PreparedCommand,
  type RestRequest,
  readClock,
  type SessionCalls,
  type SessionOptions,
  type WorkerEvent,
} from '../protocol.ts'
import { restoreNamespace } from '../rename.ts'
import { ApiClient } from './api-client.ts'
import { EventQueue } from './event-queue.ts'
import { listGuards, NAMESPACE_LABELS } from './guards.ts'
import { KubectlProcess, suggestCommand } from './kubectl-process.ts'
import { confirmLeader, listLeaderLeases } from './leaders.ts'
import { describeFinalizers, describeOtherRuns } from './leftovers.ts'
import { Mirror } from './mirror.ts'
import { type Discovery, discover, readClusterEntry, requireDisposable } from './preflight.ts'
import { listObjects } from './resource-watch.ts'
import { createKubeconfig, verifySandbox } from './sandbox.ts'
import { createWorkspace, type Workspace, writePrivateFile } from './workspace.ts'

const PRIORITY_CLASSES_PATH = '/apis/scheduling.k8s.io/v1/priorityclasses'

type AsyncCalls = {
  [Method in keyof SessionCalls]: (
    ...args: Parameters<SessionCalls[Method]>
  ) => ReturnType<SessionCalls[Method]> | Promise<ReturnType<SessionCalls[Method]>>
}

export class Session implements AsyncCalls {
  private readonly options: SessionOptions
  /** Has the user's rights. Nothing that the test has written is sent through it. */
  private readonly user: ApiClient
  private readonly test: ApiClient
  private readonly kubeconfig: string
  private readonly queue: EventQueue
  private readonly mirror: Mirror
  private readonly commands = new Map<number, KubectlProcess>()
  private workspace: Workspace | undefined
  private clusterEntry: object = {}
  private discovery: Discovery = { resources: [], groups: [], coreResources: [] }
  private initialLeases: readonly Lease[] = []
  /** Set once the namespace exists. */
  private deleteOptions: string | undefined

  constructor(options: SessionOptions, emit: (event: WorkerEvent) => void) {
    this.options = options
    this.user = new ApiClient('user', options)
    this.test = new ApiClient('test', options)
    this.kubeconfig = join(options.folder, 'kubeconfig')
    this.queue = new EventQueue(emit)
    this.mirror = new Mirror(this.user, this.queue)
  }

  async inspect() {
    const { user, options } = this
    this.clusterEntry = await readClusterEntry(options)
    this.workspace = createWorkspace(options)
    await user.start([`--context=${options.context}`])
    await requireDisposable(user)
    this.discovery = await discover(user)
    const { gitVersion } = await user.get<{ gitVersion: string }>('/version')
    return { version: gitVersion, resources: this.discovery.resources, notes: await describeOtherRuns(user) }
  }

  async createSandbox(): Promise<string> {
    const { user, test } = this
    const name = this.options.namespace
    const created = await user.create<ApiObject>(NAMESPACES_PATH, { metadata: { name, labels: NAMESPACE_LABELS } })
    const uid = created.metadata.uid as string
    this.deleteOptions = JSON.stringify({ apiVersion: 'v1', kind: 'DeleteOptions', preconditions: { uid } })
    this.workspace?.deleteNamespaceOnExit(this.deleteOptions)
    const priorities = await user.get<{ items: PriorityClass[] }>(PRIORITY_CLASSES_PATH)
    for (const [path, object] of listGuards(name, uid, this.discovery, priorities.items))
      await user.create(path, object)
    writePrivateFile(this.kubeconfig, await createKubeconfig(user, this.clusterEntry))
    await test.start([`--kubeconfig=${this.kubeconfig}`])
    await verifySandbox(test)
    this.initialLeases = await listLeaderLeases(user)
    void this.mirror.sendHeartbeats()
    return this.kubeconfig
  }

  watch(resource: ResourceReference): Promise<ApiObject[]> {
    return this.mirror.watch(resource)
  }

  async list(resource: ResourceReference): Promise<ApiObject[]> {
    return (await this.user.retry(() => listObjects(this.user, resource))).items
  }

  async listServiceNames(): Promise<string[]> {
    const { user, options } = this
    const list = (namespace: string) =>
      user.retry(() => user.get<{ items: ApiObject[] }>(`${NAMESPACES_PATH}/${namespace}/services`))
    const lists = await Promise.all([options.namespace, options.alias].map(list))
    return lists.flatMap(({ items }) => items.map(({ metadata }) => metadata.name))
  }

  confirm(): Promise<boolean> {
    return this.mirror.confirm()
  }

  async confirmLeaders(): Promise<void> {
    await Promise.all(this.initialLeases.map((lease) => confirmLeader(this.user, lease)))
  }

  start(id: number, command: PreparedCommand, { streams, isEncoded }: StartOptions): void {
    const { files, isEndless, helm } = command
    for (const { path, content } of files) if (content !== undefined) writePrivateFile(path, content)
    const startMs = readClock()
    const child = this.startProcess(command)
    this.commands.set(id, child)
    if (streams)
      child.onLine((line) => this.queue.add({ type: 'line', id, line: isEncoded ? line : this.restore(line) }))
    void child.output.then(async ({ exitCode, stdout, stderr }) => {
      this.commands.delete(id)
      if (child.signal !== null && !child.isInterrupted)
        throw new Error(
          `something else has ended ${helm ? 'helm' : 'kubectl'} with ${child.signal}. Run the test again.`,
        )
      // `kubectl get --watch` reports success when its connection breaks.
      if (isEndless && exitCode === 0 && !child.isInterrupted)
        throw this.test.createUnreachableError('the watch of kubectl get has ended')
      // kubectl has many words for a lost connection or an expired token, so the server is asked directly.
      if (exitCode !== 0) await Promise.all([this.test.get('/api'), this.mirror.confirm()])
      await this.mirror.catchUp()
      this.queue.add({
        type: 'exit',
        hadOutage: !child.isInterrupted && this.mirror.outageEndMs > startMs,
        id,
        output: { exitCode, stdout: helm?.isPlan ? stdout : this.restore(stdout), stderr: this.restore(stderr) },
      })
    })
  }

  interrupt(id: number): void {
    this.commands.get(id)?.interrupt()
  }

  send(id: number, request: RestRequest): void {
    void this.test.send(request).then(async ({ code, body, warnings }) => {
      await this.mirror.catchUp()
      const response = { code, body: this.restore(body), warnings: warnings.map((each) => this.restore(each)) }
      this.queue.add({ type: 'response', id, response })
    })
  }

  async close(): Promise<string[]> {
    const { context, namespace } = this.options
    for (const kubectl of this.commands.values()) kubectl.kill()
    let isDeleted = false
    try {
      if (this.deleteOptions === undefined) return []
      const path = `${NAMESPACES_PATH}/${namespace}`
      const response = await this.user.send({ method: 'DELETE', path, body: this.deleteOptions })
      // After a conflict, the name belongs to a namespace that this run has not created.
      const isGone = response.code === 404 || response.code === 409
      if (!isGone) this.user.requireSuccess(response, path)
      isDeleted = true
      return isGone ? [] : await describeFinalizers(this.user, this.discovery.resources)
    } catch (error) {
      const command = suggestCommand(context, `delete namespace ${namespace}`)
      return [
        `The namespace ${namespace} could not be deleted: ${getErrorMessage(error)}`,
        `To delete it, run: ${command}`,
      ]
    } finally {
      this.workspace?.close(isDeleted)
    }
  }

  private startProcess({ argv, stdin, helm }: PreparedCommand): KubectlProcess {
    if (helm !== undefined)
      return new KubectlProcess(argv, stdin, { program: 'helm', env: { ...helm.env, KUBECONFIG: this.kubeconfig } })
    const flags = [`--kubeconfig=${this.kubeconfig}`, `--cache-dir=${join(this.options.folder, 'cache')}`]
    return new KubectlProcess([...flags, ...argv], stdin)
  }

  private restore(text: string): string {
    return restoreNamespace(text, this.options)
  }
}

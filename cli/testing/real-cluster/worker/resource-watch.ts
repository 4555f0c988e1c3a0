/** Lists and watches one resource, as client-go's Reflector does. */
import { setTimeout as sleep } from 'node:timers/promises'
import type { Status } from '#protocol/api'
import type { ApiObject } from '#protocol/objects'
import type { ResourceReference } from '#runtime/cluster/real-connection/connection'
import { excludeHidden } from '../names.ts'
import { isNamespaceResource, toApiVersion, toCollectionPath } from '../paths.ts'
import type { WorkerEvent } from '../protocol.ts'
import { restoreNamespace } from '../rename.ts'
import type { ApiClient } from './api-client.ts'
import { poll } from './waiting.ts'

const OK = 200
const GONE = 410
const WATCH_TIMEOUT_SECONDS = 300
const RECONNECT_DELAY_MS = 200
const METADATA_ONLY = 'application/json;as=PartialObjectMetadataList;g=meta.k8s.io;v=v1,application/json'

interface Versioned {
  readonly metadata: { readonly resourceVersion?: string | undefined }
}
interface ObjectList extends Versioned {
  readonly items: ApiObject[]
}
type WatchEvent =
  | { readonly type: 'ADDED' | 'MODIFIED' | 'DELETED' | 'BOOKMARK'; readonly object: ApiObject }
  | { readonly type: 'ERROR'; readonly object: Status }

/** The versions of some hosted clusters exceed 2^53. */
export const getVersion = ({ metadata }: Versioned): bigint => BigInt(metadata.resourceVersion ?? 0)

function toListPath(resource: ResourceReference, namespace: string): string {
  const query = new URLSearchParams({ labelSelector: excludeHidden() })
  if (isNamespaceResource(resource)) query.set('fieldSelector', `metadata.name=${namespace}`)
  return `${toCollectionPath(resource, namespace)}?${query}`
}

export async function listObjects(
  api: ApiClient,
  resource: ResourceReference,
  accept = 'application/json',
): Promise<ObjectList> {
  const { namespace } = api.options
  const path = toListPath(resource, namespace)
  const body = api.requireSuccess(await api.send({ method: 'GET', path, headers: { accept } }), path)
  const { metadata, items }: ObjectList = JSON.parse(restoreNamespace(body, api.options))
  const type = { apiVersion: toApiVersion(resource), kind: resource.kind }
  return { metadata, items: (items ?? []).map((item) => ({ ...type, ...item })) }
}

export const listMetadata = (api: ApiClient, resource: ResourceReference): Promise<ObjectList> =>
  listObjects(api, resource, METADATA_ONLY)

export interface WatchListener {
  onEvent(event: WorkerEvent): void
  /** @param isBroken False if the server has ended the watch in order, as it does every few minutes. */
  onDisconnect(isBroken: boolean): void
}

export class ResourceWatch {
  readonly resource: ResourceReference
  private readonly api: ApiClient
  private readonly listener: WatchListener
  /** The version of each present object, by its UID. */
  private known = new Map<string | undefined, bigint>()
  private version = 0n
  private isConnected = false

  constructor(api: ApiClient, resource: ResourceReference, listener: WatchListener) {
    this.api = api
    this.resource = resource
    this.listener = listener
  }

  /** Returns the present objects, and watches until the thread ends. */
  async start(): Promise<ApiObject[]> {
    const objects = await this.list()
    void this.run()
    await this.waitUntil(() => this.isConnected)
    return objects
  }

  /** Returns when the watch is connected, and has reported every write that a list shows now. */
  async catchUp(): Promise<void> {
    const list = await this.api.retry(() => listMetadata(this.api, this.resource))
    const uids = new Set(list.items.map(({ metadata }) => metadata.uid))
    // The list's own version counts the writes of all resources, so the watch may never reach it.
    const lacksWrite = () => list.items.some((item) => getVersion(item) > this.version)
    const lacksDeletion = () => [...this.known].some(([uid, version]) => version <= getVersion(list) && !uids.has(uid))
    await this.waitUntil(() => this.isConnected && !lacksWrite() && !lacksDeletion())
  }

  private async waitUntil(condition: () => boolean): Promise<void> {
    if (!(await poll(condition, this.api.options.timeoutMs)))
      throw this.api.createUnreachableError(`the watch of ${this.resource.plural} does not deliver`)
  }

  private async list(): Promise<ApiObject[]> {
    const list = await this.api.retry(() => listObjects(this.api, this.resource))
    this.version = getVersion(list)
    this.known = new Map(list.items.map((item) => [item.metadata.uid, getVersion(item)]))
    return list.items
  }

  /** The listener answers a disconnection with `catchUp`, which explains and limits a lasting failure. */
  private async run(): Promise<never> {
    for (;;) {
      const code = await this.follow().catch(() => undefined)
      this.isConnected = false
      this.listener.onDisconnect(code !== OK && code !== GONE)
      if (code === GONE) this.listener.onEvent({ type: 'relist', resource: this.resource, objects: await this.list() })
      await sleep(RECONNECT_DELAY_MS)
    }
  }

  /** Reports the events of one request. Returns the code of the error that has ended it, or else 200. */
  private async follow(): Promise<number | undefined> {
    const { namespace, timeoutMs } = this.api.options
    const query = `watch=true&allowWatchBookmarks=true&timeoutSeconds=${WATCH_TIMEOUT_SECONDS}&resourceVersion=${this.version}`
    const path = `${toListPath(this.resource, namespace)}&${query}`
    const response = await this.api.open(
      { method: 'GET', path },
      AbortSignal.timeout(WATCH_TIMEOUT_SECONDS * 1_000 + timeoutMs),
    )
    if (response.statusCode !== OK) return response.destroy().statusCode
    this.isConnected = true
    let partial = ''
    for await (const chunk of response.setEncoding('utf8')) {
      const lines = `${partial}${chunk}`.split('\n')
      partial = lines.pop() ?? ''
      for (const line of lines) {
        const event: WatchEvent = JSON.parse(restoreNamespace(line, this.api.options))
        if (event.type === 'ERROR') return event.object.code
        this.version = getVersion(event.object)
        if (event.type !== 'BOOKMARK') this.report(event.object, event.type === 'DELETED')
      }
    }
    return OK
  }

  private report(object: ApiObject, isDeleted: boolean): void {
    if (isDeleted) this.known.delete(object.metadata.uid)
    else this.known.set(object.metadata.uid, getVersion(object))
    this.listener.onEvent({ type: 'write', resource: this.resource, object, isDeleted })
  }
}

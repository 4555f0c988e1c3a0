/** The requests and watches of a recorder, over HTTP. */
import type { IncomingMessage } from 'node:http'
import { get } from 'node:https'
import { createInterface } from 'node:readline'
import type { ApiRequest } from '#protocol/api'
import type { ApiObject } from '#protocol/objects'
import type { RealApiServer } from '#test/support/real-kubernetes'
import { POD_METRICS_RESOURCE } from '../pod-metrics.ts'
import type { ObjectVersion } from '../trace.ts'

const VERSIONS_BY_GROUP: Readonly<Record<string, string>> = {
  autoscaling: 'v2',
  [POD_METRICS_RESOURCE.group]: POD_METRICS_RESOURCE.version,
}
const METHODS: Readonly<Record<string, string>> = { create: 'POST', update: 'PUT', patch: 'PATCH', delete: 'DELETE' }
const PATCH_FORMATS: Readonly<Record<string, string>> = {
  apply: 'apply-patch+yaml',
  json: 'json-patch+json',
  merge: 'merge-patch+json',
  strategic: 'strategic-merge-patch+json',
}

export interface WatchEvent {
  readonly type: ObjectVersion['type']
  readonly object: ApiObject
}

export function getCollectionPath(resource: string, namespace?: string): string {
  const [plural, ...groupParts] = resource.split('.')
  const group = groupParts.join('.')
  const root = group === '' ? '/api/v1' : `/apis/${group}/${VERSIONS_BY_GROUP[group] ?? 'v1'}`
  return namespace === undefined ? `${root}/${plural}` : `${root}/namespaces/${namespace}/${plural}`
}

export function encodeRequest(request: ApiRequest) {
  const { verb, resource, namespace, name, subresource, patchType, options } = request
  const objectPath = verb === 'create' && subresource === undefined ? [] : [name ?? [], subresource ?? []].flat()
  const query = patchType === 'apply' ? `?fieldManager=${options?.fieldManager}&force=${options?.force ?? false}` : ''
  return {
    method: METHODS[verb] ?? 'GET',
    path: [getCollectionPath(resource, namespace), ...objectPath].join('/') + query,
    headers: {
      'content-type': `application/${PATCH_FORMATS[patchType ?? ''] ?? 'json'}`,
      ...(request.userAgent === undefined ? {} : { 'user-agent': request.userAgent }),
    },
    body: Buffer.from(JSON.stringify(request.body ?? options ?? {})),
  }
}

/** Watches until the process exits. A watch that ends earlier ends the process, because the recording has a gap. */
export async function watchResource(
  { config }: RealApiServer,
  resource: string,
  onEvent: (event: WatchEvent) => void,
): Promise<void> {
  const url = `${config.getCurrentCluster()?.server}${getCollectionPath(resource)}?watch=true&resourceVersion=0`
  const headers = { authorization: `Bearer ${config.getCurrentUser()?.token}` }
  const input = await new Promise<IncomingMessage>((resolve, reject) => {
    get(url, { headers, rejectUnauthorized: false, agent: false }, resolve).on('error', reject)
  })
  const lines = createInterface({ input })
  lines.on('line', (line) => onEvent(JSON.parse(line) as WatchEvent))
  lines.on('close', () => {
    throw new Error(`the watch of ${resource} ended`)
  })
}

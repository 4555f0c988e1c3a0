/** Fills etcd, repairs it and restores it twice, and notes what the clients of the API server see. */

export const QUOTA_BYTES = 8 * 1_024 * 1_024
const LARGE_VALUE_BYTES = 100_000
const LOST_WRITES = 30

export interface ObjectRequest {
  readonly verb: 'create' | 'update' | 'delete' | 'get' | 'list'
  /** Default `configmaps`. */
  readonly resource?: string
  readonly name?: string
  readonly body?: object
  readonly options?: { readonly resourceVersion?: string; readonly limit?: number; readonly dryRun?: true }
}

export interface ObjectResponse {
  readonly code: number
  readonly message: string | undefined
  readonly resourceVersion: string
  readonly names: readonly string[] | undefined
}

/** An API server and its etcd, real or simulated. Requests and watches are for the namespace `default`. */
export interface ControlPlane {
  send(request: ObjectRequest): Promise<ObjectResponse>
  /** Returns a growing list of entries such as `ADDED a`, `ERROR 410` and `closed`. */
  watch(resourceVersion: string): string[]
  isReady(): Promise<boolean>
  sleep(ms: number): Promise<void>
  status(): { readonly sizeBytes: number; readonly alarms: readonly string[] }
  compact(): void
  defragment(): void
  disarm(): void
  /** Returns the function that restores the snapshot. */
  snapshot(): (bumpRevision: number) => Promise<void>
}

const write = (verb: 'create' | 'update', name: string, value = '', resourceVersion?: string): ObjectRequest => ({
  verb,
  ...(verb === 'update' && { name }),
  body: {
    apiVersion: 'v1',
    kind: 'ConfigMap',
    metadata: { name, ...(resourceVersion && { resourceVersion }) },
    data: { value },
  },
})

const LIST_FROM_CACHE: ObjectRequest = { verb: 'list', options: { resourceVersion: '0' } }

async function describeResponse(plane: ControlPlane, request: ObjectRequest): Promise<string> {
  const { code, message, names } = await plane.send(request)
  const withoutUid = message?.replaceAll(/[\da-f-]{36}/g, 'UID')
  return [code, withoutUid, names?.join()].filter(Boolean).join(' ')
}

async function exhaustQuota(plane: ControlPlane) {
  const ask = (request: ObjectRequest) => describeResponse(plane, request)
  const emptyBytes = plane.status().sizeBytes
  await plane.send(write('create', 'small'))
  let last = await plane.send(write('create', 'large'))
  let acceptedWrites = -1
  while (last.code < 300 && ++acceptedWrites < 1_000) {
    last = await plane.send(write('update', 'large', String(acceptedWrites).padEnd(LARGE_VALUE_BYTES, 'x')))
    // etcd learns the size of its file when it commits a batch, every 100 ms.
    await plane.sleep(110)
  }
  const fullBytes = plane.status().sizeBytes
  const events = plane.watch((await plane.send(LIST_FROM_CACHE)).resourceVersion)
  const seen: Record<string, unknown> = {
    alarms: plane.status().alarms,
    readyz: await plane.isReady(),
    create: await ask(write('create', 'new')),
    update: await ask(write('update', 'small', 'changed')),
    'update without a change': await ask(write('update', 'small')),
    'dry run': await ask({ ...write('create', 'new'), options: { dryRun: true } }),
    get: await ask({ verb: 'get', name: 'small' }),
    list: await ask({ verb: 'list' }),
    delete: await ask({ verb: 'delete', name: 'small' }),
  }
  for (const steps of [['disarm'], ['compact', 'disarm'], ['defragment'], ['disarm']] as const) {
    for (const step of steps) plane[step]()
    const response = await ask(write('update', 'large', 'y'.repeat(LARGE_VALUE_BYTES)))
    seen[`${Object.keys(seen).length}. update after ${steps.join(' and ')}`] = [response, ...plane.status().alarms]
  }
  await plane.sleep(500)
  seen['watch'] = [...events]
  const repairedBytes = plane.status().sizeBytes
  await plane.send({ verb: 'delete', name: 'large' })
  return {
    seen,
    sizes: { emptyBytes, acceptedWrites, fullBytes, repairedBytes, workloadBytes: await measureWorkloads(plane) },
  }
}

/** Returns by how much 500 objects with a pod template grow the database. */
async function measureWorkloads(plane: ControlPlane): Promise<number> {
  const before = plane.status().sizeBytes
  const container = {
    name: 'web',
    image: 'nginx:1.27',
    ports: [{ containerPort: 80 }],
    readinessProbe: { httpGet: { port: 80 } },
    resources: { requests: { cpu: '100m', memory: '64Mi' } },
  }
  const spec = { template: { metadata: { labels: { app: 'web' } }, spec: { containers: [container] } } }
  for (let i = 0; i < 500; i++) {
    const body = { apiVersion: 'v1', kind: 'ReplicationController', metadata: { name: `web-${i}` }, spec }
    await plane.send({ verb: 'create', resource: 'replicationcontrollers', body })
  }
  await plane.sleep(500)
  return plane.status().sizeBytes - before
}

async function restoreSnapshot(plane: ControlPlane, bumpRevision: number) {
  const ask = (request: ObjectRequest) => describeResponse(plane, request)
  for (const name of ['changed', 'deleted', 'filler']) await plane.send(write('create', name))
  const restore = plane.snapshot()
  for (let i = 0; i < LOST_WRITES; i++) await plane.send(write('update', 'filler', `lost ${i}`))
  await plane.send({ verb: 'delete', name: 'deleted' })
  await plane.send(write('create', 'lost'))
  const { resourceVersion } = await plane.send(write('update', 'changed', 'lost'))
  const events = plane.watch(resourceVersion)
  await plane.sleep(500)
  await restore(bumpRevision)
  await plane.sleep(10_000)
  const resumedEvents = plane.watch(resourceVersion)
  const created = await plane.send(write('create', 'new'))
  await plane.sleep(500)
  const seen: Record<string, unknown> = {
    'resourceVersion went back': Number(created.resourceVersion) < Number(resourceVersion),
    'get of a lost object': await ask({ verb: 'get', name: 'lost' }),
    'get of a lost object from the cache': await ask({ verb: 'get', name: 'lost', options: { resourceVersion: '0' } }),
    'get of a deleted object': await ask({ verb: 'get', name: 'deleted' }),
    'list from the cache': await ask(LIST_FROM_CACHE),
    'paginated list': await ask({ verb: 'list', options: { limit: 500 } }),
    'update of a lost version': await ask(write('update', 'changed', 'again', resourceVersion)),
    'delete of a lost object': await ask({ verb: 'delete', name: 'lost' }),
    'open watch': [...events],
    'resumed watch': [...resumedEvents],
  }
  for (let i = 0; i < 2 * LOST_WRITES; i++) await plane.send(write('update', 'filler', `new ${i}`))
  await plane.sleep(500)
  seen['open watch after the revision has caught up'] = [...new Set(events)]
  seen['list from the cache after the revision has caught up'] = await ask(LIST_FROM_CACHE)
  for (const name of ['changed', 'deleted', 'filler', 'new']) await plane.send({ verb: 'delete', name })
  return seen
}

/** The restore without a bump comes last, because the watch cache does not recover from it. */
export const runMaintenanceConversation = async (plane: ControlPlane) => ({
  quota: await exhaustQuota(plane),
  restoreWithBump: await restoreSnapshot(plane, 200),
  restore: await restoreSnapshot(plane, 0),
})

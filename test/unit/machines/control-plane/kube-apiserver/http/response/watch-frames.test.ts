import { expect, test } from 'vitest'
import type { ResourceInfo } from '#api/schema/schema'
import { findResourceByName } from '#api/schema/schema'
import { encodeWatchFrames } from '#machines/control-plane/kube-apiserver/http/response/watch-frames'
import type { ResponseFormat } from '#machines/control-plane/kube-apiserver/http/types'
import type { WatchEvents } from '#protocol/api'
import { profile } from '#test/support/profile'

const nodes = findResourceByName(profile, 'nodes') as ResourceInfo
const jsonFormat: ResponseFormat = {
  media: 'application/json',
  as: 'object',
  metaVersion: 'v1',
  includeObject: 'Metadata',
  pretty: false,
}
const object = { apiVersion: 'v1', kind: 'Node', metadata: { name: 'n1', resourceVersion: '5' } }
const events = (...types: readonly ('ADDED' | 'MODIFIED' | 'DELETED')[]): WatchEvents => ({
  type: 'watch.events',
  changes: types.map((type) => ({ type, key: 'n1', object })),
  resourceVersion: '5',
})
const encodeAndParse = (event: Parameters<typeof encodeWatchFrames>[2], format = jsonFormat, hasSentEvents = false) =>
  String(encodeWatchFrames(nodes, format, event, 0, hasSentEvents))
    .trim()
    .split('\n')
    .map((line) => JSON.parse(line))

test('each change is encoded as one line', () => {
  expect(encodeAndParse(events('ADDED', 'DELETED'))).toEqual([
    { type: 'ADDED', object },
    { type: 'DELETED', object },
  ])
})
test('an event without changes becomes a bookmark, which can mark the end of initial events', () => {
  expect(encodeAndParse({ ...events(), initialEventsEnd: true })).toMatchObject([
    {
      type: 'BOOKMARK',
      object: {
        kind: 'Node',
        metadata: { resourceVersion: '5', annotations: { 'k8s.io/initial-events-end': 'true' } },
      },
    },
  ])
})
test('a watch failure becomes an ERROR event with its Status', () => {
  const status = {
    kind: 'Status',
    apiVersion: 'v1',
    status: 'Failure',
    message: 'm',
    reason: 'Expired',
    code: 410,
  } as const
  expect(encodeAndParse({ type: 'watch.failed', status })).toMatchObject([{ type: 'ERROR', object: { code: 410 } }])
})
test('only the first Table includes column definitions', () => {
  const table = encodeAndParse(events('ADDED', 'MODIFIED'), { ...jsonFormat, as: 'table' })
  expect(table.map(({ object: { columnDefinitions } }) => columnDefinitions?.length ?? null)).toEqual([10, null])
  expect(encodeAndParse(events('ADDED'), { ...jsonFormat, as: 'table' }, true)[0].object.columnDefinitions).toBeNull()
})

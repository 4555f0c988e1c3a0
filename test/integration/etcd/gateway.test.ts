/** Tests both sides of the JSON gateway against requests and responses recorded from a real etcd. */
import { join } from 'node:path'
import { describe, expect, test } from 'vitest'
import type { EtcdErrorResponse, EtcdResponse, EtcdWatchResponse } from '#protocol/etcd'
import { getRecordingsDir, readJsonLines } from '#test/reference/recording-files'
import {
  decodeEtcdGatewayResponse,
  decodeWatchResponse,
  encodeEtcdGatewayRequest,
} from '#test/support/etcd/gateway/client'
import {
  decodeEtcdGatewayRequest,
  encodeEtcdGatewayResponse,
  encodeWatchResponse,
  etcdResponseToJson,
  parseEtcdGatewayRequest,
} from '#test/support/etcd/gateway/server'
import { type EtcdGatewayJson, fromEtcdWireJson, toEtcdWireJson } from '#test/support/etcd/gateway/wire'
import { takeTurns } from '#test/support/soak'

interface Step {
  readonly path: string
  readonly req: EtcdGatewayJson
  readonly res: EtcdGatewayJson & { readonly status?: number }
}
const steps: readonly Step[] = ['kv-1', 'kv-2'].flatMap((name) =>
  (readJsonLines<{ readonly steps: readonly Step[] }>(join(getRecordingsDir(), 'etcd', `${name}.jsonl`)) ?? []).flatMap(
    (recording) => recording.steps,
  ),
)
const plain = steps.filter(({ path, res }) => path !== '/v3/watch' && !('crash' in res))

describe('recorded', () => {
  test('requests survive an encode and decode round trip', () => {
    expect(steps.length).toBeGreaterThan(10_000)
    for (const { path, req } of takeTurns(steps, 0, 10)) {
      const request = parseEtcdGatewayRequest(path, req)
      expect(request).toBeDefined()
      expect(decodeEtcdGatewayRequest(path, toEtcdWireJson(req))).toEqual(request)
      const [encodedPath, body] = encodeEtcdGatewayRequest(request as never)
      expect([encodedPath, decodeEtcdGatewayRequest(encodedPath, body)]).toEqual([path, request])
    }
  })

  test('responses survive a decode and encode round trip', () => {
    for (const { path, res } of plain) {
      const { status = 200, ...body } = res
      const answer = decodeEtcdGatewayResponse(path, status, toEtcdWireJson(body))
      expect(etcdResponseToJson(path, answer)).toEqual(res)
      const sent = encodeEtcdGatewayResponse(path, answer)
      expect(sent.status).toBe(status)
      expect(decodeEtcdGatewayResponse(path, sent.status, sent.body)).toEqual(answer)
    }
  })
})

describe('on the wire', () => {
  test('keys and values are base64, and 64-bit integers are strings', () => {
    const body = { key: 'ä', value: 'x', range_end: '\0', lease: 7, prev_kv: true, keys: ['a', 'b'] }
    const wire = { key: 'w6Q=', value: 'eA==', range_end: 'AA==', lease: '7', prev_kv: true, keys: ['YQ==', 'Yg=='] }
    expect(toEtcdWireJson(body)).toEqual(wire)
    expect(fromEtcdWireJson(wire)).toEqual(body)
    expect(fromEtcdWireJson({ key: 'w6Q', version: '3.5.33' })).toEqual({ key: 'ä', version: '3.5.33' })
    expect(toEtcdWireJson({ value: { kind: 'Pod' } })).toEqual({ value: 'eyJraW5kIjoiUG9kIn0=' })
    expect(() => fromEtcdWireJson({ key: '!' })).toThrow('illegal base64 data at input byte 0')
  })

  test('an error has a code and repeats its text in error and message', () => {
    const failed: EtcdErrorResponse = {
      type: 'etcd.failed',
      code: 11,
      error: 'etcdserver: mvcc: required revision is a future revision',
    }
    expect(encodeEtcdGatewayResponse('/v3/kv/range', failed)).toEqual({
      status: 400,
      body: { error: failed.error, message: failed.error, code: 11 },
    })
    expect(
      decodeEtcdGatewayResponse('/v3/kv/range', 400, encodeEtcdGatewayResponse('/v3/kv/range', failed).body),
    ).toEqual(failed)
  })

  test('a watch request is wrapped in create_request, and responses are streamed as lines', () => {
    const request = parseEtcdGatewayRequest('/v3/watch', {
      key: 'a',
      start_revision: 3,
      filters: ['NOPUT'],
      fragment: true,
    })
    const [path, body] = encodeEtcdGatewayRequest(request as never)
    expect([path, body]).toEqual([
      '/v3/watch',
      { create_request: { key: 'YQ==', start_revision: '3', filters: ['NOPUT'], fragment: true } },
    ])
    const kv = { key: 'a', value: 'x', createRevision: 2, modRevision: 3, version: 2 }
    const responses: EtcdWatchResponse[] = [
      { type: 'etcd.watchResponse', revision: 3, events: [], created: true },
      { type: 'etcd.watchResponse', revision: 3, events: [{ type: 'PUT', kv, prevKv: { ...kv, lease: 9 } }] },
      { type: 'etcd.watchResponse', revision: 3, events: [{ type: 'PUT', kv }], fragment: true },
      { type: 'etcd.watchResponse', revision: 5, events: [], canceled: '', compactRevision: 4 },
    ]
    expect(responses.map((response) => decodeWatchResponse(encodeWatchResponse(response)))).toEqual(responses)
  })

  test('ignores unknown paths and accepts legacy lease paths', () => {
    expect(decodeEtcdGatewayRequest('/v3/nothing', {})).toBeUndefined()
    expect(decodeEtcdGatewayRequest('/v3/kv/lease/leases', {})).toEqual({ type: 'etcd.LeaseLeases' })
    const leases: EtcdResponse = { type: 'etcd.response', revision: 2, reply: { leases: [5] } }
    expect(encodeEtcdGatewayResponse('/v3/kv/lease/leases', leases).body).toEqual({
      header: { revision: '2' },
      leases: [{ ID: '5' }],
    })
  })
})

describe('admin requests', () => {
  const member = { id: 5, name: 'm1', peerUrls: ['http://m1:2380'], clientUrls: ['http://m1:2379'], isLearner: true }
  test.each([
    [
      { type: 'etcd.MemberAdd', peerUrls: ['http://m4:2380'], isLearner: true },
      { members: [member], member },
    ],
    [{ type: 'etcd.MemberRemove', id: 5 }, { members: [member] }],
    [
      { type: 'etcd.MemberUpdate', id: 5, peerUrls: ['http://m5:2380'] },
      { members: [{ ...member, isLearner: false }] },
    ],
    [{ type: 'etcd.MemberPromote', id: 5 }, { members: [] }],
    [{ type: 'etcd.MemberList', linearizable: true }, { members: [{ ...member, name: '', clientUrls: [] }] }],
    [
      { type: 'etcd.HashKV', revision: 4 },
      { hash: 77, compactRevision: 3 },
    ],
    [
      { type: 'etcd.Alarm', action: 'activate', memberId: 5, alarm: 'nospace' },
      { alarms: [{ memberId: 5, alarm: 'nospace' }] },
    ],
    [{ type: 'etcd.MoveLeader', targetId: 5 }, {}],
    [{ type: 'etcd.Defragment' }, {}],
    [
      { type: 'etcd.Status' },
      {
        ...{
          version: '3.5.33',
          leader: 5,
          raftIndex: 9,
          raftAppliedIndex: 9,
          raftTerm: 2,
          dbSize: 20,
          dbSizeInUse: 10,
        },
        ...{ isLearner: false, errors: ['etcdserver: no leader'] },
      },
    ],
  ])('round-trips %j', (request, reply) => {
    const [path, body] = encodeEtcdGatewayRequest(request as never)
    expect(decodeEtcdGatewayRequest(path, body)).toEqual(request)
    const answer = { type: 'etcd.response', revision: 3, reply } as EtcdResponse
    expect(decodeEtcdGatewayResponse(path, 200, encodeEtcdGatewayResponse(path, answer).body)).toEqual(answer)
  })
})

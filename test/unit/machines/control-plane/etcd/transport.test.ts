import { expect, test } from 'vitest'
import { currentEventDeliveryMetadata } from '#actor-model/contract'
import type { EtcdMemberContext } from '#machines/control-plane/etcd/context'
import { toPendingEtcdRequest } from '#machines/control-plane/etcd/pending-request'
import { sendRaftMessages } from '#machines/control-plane/etcd/transport'

const message = { type: 'MsgTimeoutNow', term: 3 } as const
const from = (id: string) => ({ id, self: 'etcd/a' }) as EtcdMemberContext

test('omits member IDs between initial members', () => {
  expect(sendRaftMessages(from('etcd/a'), [{ to: 'etcd/b', message }])).toEqual([
    { do: 'send', to: 'etcd/b', event: message },
  ])
})

test('includes member IDs if either member was added later', () => {
  expect(sendRaftMessages(from('etcd/a#7'), [{ to: 'etcd/b', message }])).toMatchObject([
    { to: 'etcd/b', event: { from: 'etcd/a#7', to: 'etcd/b' } },
  ])
  expect(sendRaftMessages(from('etcd/a'), [{ to: 'etcd/b#9', message }])).toMatchObject([
    { to: 'etcd/b', event: { from: 'etcd/a', to: 'etcd/b#9' } },
  ])
})

test('a pending request records its caller and arrival time', () => {
  expect(toPendingEtcdRequest({ ...currentEventDeliveryMetadata, from: 'client/1', call: 5, at: 9 })).toEqual({
    from: 'client/1',
    call: 5,
    since: 9,
  })
})

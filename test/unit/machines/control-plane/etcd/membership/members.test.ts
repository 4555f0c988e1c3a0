import { expect, test } from 'vitest'
import {
  areValidPeerUrls,
  createMemberId,
  getMemberAddress,
  peerUrlToAddress,
  toNumericMemberId,
} from '#machines/control-plane/etcd/membership/identity'
import {
  applyMembershipChange,
  EMPTY_MEMBERSHIP,
  listEtcdMembers,
  validateConfigurationChange,
  withInitialMember,
} from '#machines/control-plane/etcd/membership/members'
import type { ResolvedMemberAddRequest } from '#protocol/raft'

const three = ['etcd/cp-1', 'etcd/cp-2', 'etcd/cp-3'].reduce(withInitialMember, EMPTY_MEMBERSHIP)
const addRequest = (rest: Partial<ResolvedMemberAddRequest> = {}): ResolvedMemberAddRequest => ({
  type: 'etcd.MemberAdd',
  peerUrls: ['http://cp-4:2380'],
  member: 'etcd/cp-4#7',
  ...rest,
})

test('derives member IDs from the address and the second of addition', () => {
  expect(createMemberId('etcd/cp-4', 7_900)).toBe('etcd/cp-4#7')
  expect([getMemberAddress('etcd/cp-4#7'), getMemberAddress('etcd/cp-4')]).toEqual(['etcd/cp-4', 'etcd/cp-4'])
  expect(Number.isSafeInteger(toNumericMemberId('etcd/cp-4#7'))).toBe(true)
  expect(toNumericMemberId('etcd/cp-4#8')).not.toBe(toNumericMemberId('etcd/cp-4#7'))
})

test('a peer URL must have a scheme, a host and a port', () => {
  expect(peerUrlToAddress('https://cp-4:2380')).toBe('etcd/cp-4')
  for (const url of ['cp-4:2380', 'ftp://cp-4:1', 'http://cp-4', 'http://cp-4:2380/path'])
    expect(areValidPeerUrls([url]), url).toBe(false)
  expect(areValidPeerUrls([])).toBe(false)
})

test('rejects invalid changes with the error messages of etcd', () => {
  const four = applyMembershipChange(three, addRequest())
  const numericId = toNumericMemberId('etcd/cp-4#7')
  const errorFor = (membership: typeof three, change: Parameters<typeof validateConfigurationChange>[1]) =>
    validateConfigurationChange(membership, change)?.error.replace('etcdserver: ', '')
  expect(errorFor(three, addRequest())).toBeUndefined()
  expect(errorFor(four, addRequest())).toBe('member ID already exist')
  expect(errorFor(four, addRequest({ member: 'etcd/cp-4#8' }))).toBe('Peer URLs already exists')
  expect(errorFor(applyMembershipChange(four, { type: 'etcd.MemberRemove', id: numericId }), addRequest())).toBe(
    'member not found',
  )
  expect(errorFor(four, { type: 'etcd.MemberRemove', id: 5 })).toBe('member not found')
  expect(errorFor(four, { type: 'etcd.MemberPromote', id: numericId })).toBe('can only promote a learner member')
  const withLearner = applyMembershipChange(three, addRequest({ isLearner: true }))
  const another = { member: 'etcd/cp-5#8', peerUrls: ['http://cp-5:2380'], isLearner: true }
  expect(errorFor(withLearner, addRequest(another))).toBe('too many learner members in cluster')
  expect(errorFor(withLearner, { type: 'etcd.MemberPromote', id: numericId })).toBeUndefined()
  const update = { type: 'etcd.MemberUpdate' as const, id: numericId, peerUrls: ['http://cp-1:2380'] }
  expect(errorFor(four, update)).toBe('Peer URLs already exists')
  expect(errorFor(four, { ...update, peerUrls: ['http://cp-4:9'] })).toBeUndefined()
})

test('the member list reflects changes and is sorted by numeric ID', () => {
  const id = toNumericMemberId('etcd/cp-4#7')
  const four = applyMembershipChange(three, addRequest({ isLearner: true }))
  expect(listEtcdMembers(four).map((member) => member.id)).toEqual(
    listEtcdMembers(four)
      .map((member) => member.id)
      .toSorted((a, b) => a - b),
  )
  expect(listEtcdMembers(four).find((member) => member.id === id)).toEqual({
    id,
    name: '',
    peerUrls: ['http://cp-4:2380'],
    clientUrls: [],
    isLearner: true,
  })
  const promoted = applyMembershipChange(four, { type: 'etcd.MemberPromote', id })
  const named = applyMembershipChange(promoted, { type: 'etcd.Publish', member: 'etcd/cp-4#7', name: 'cp-4' })
  const moved = applyMembershipChange(named, { type: 'etcd.MemberUpdate', id, peerUrls: ['http://cp-4:9'] })
  expect(listEtcdMembers(moved).find((member) => member.id === id)).toEqual({
    id,
    name: 'cp-4',
    peerUrls: ['http://cp-4:9'],
    clientUrls: ['http://cp-4:2379'],
    isLearner: false,
  })
})

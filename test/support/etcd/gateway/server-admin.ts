/** The server side of the JSON gateway for etcd's Cluster and Maintenance services. */

import type { EtcdRequest } from '#protocol/etcd'
import type {
  AlarmKind,
  AlarmReply,
  EtcdMember,
  EtcdMembersReply,
  EtcdStatusReply,
  HashKvReply,
} from '#protocol/etcd-admin'
import { toLowerCase, toNumber, toStrings } from './client-admin.ts'
import type { EtcdGatewayJson } from './wire.ts'

export const ETCD_ADMIN_REQUEST_PARSERS: Readonly<Record<string, (body: EtcdGatewayJson) => EtcdRequest>> = {
  '/v3/cluster/member/add': ({ peerURLs, isLearner }) => ({
    type: 'etcd.MemberAdd',
    peerUrls: toStrings(peerURLs),
    isLearner: isLearner === true,
  }),
  '/v3/cluster/member/remove': ({ ID }) => ({ type: 'etcd.MemberRemove', id: toNumber(ID) }),
  '/v3/cluster/member/update': ({ ID, peerURLs }) => ({
    type: 'etcd.MemberUpdate',
    id: toNumber(ID),
    peerUrls: toStrings(peerURLs),
  }),
  '/v3/cluster/member/promote': ({ ID }) => ({ type: 'etcd.MemberPromote', id: toNumber(ID) }),
  '/v3/cluster/member/list': ({ linearizable }) => ({ type: 'etcd.MemberList', linearizable: linearizable === true }),
  '/v3/maintenance/status': () => ({ type: 'etcd.Status' }),
  '/v3/maintenance/hash': ({ revision }) => ({ type: 'etcd.HashKV', revision: toNumber(revision) }),
  '/v3/maintenance/defragment': () => ({ type: 'etcd.Defragment' }),
  '/v3/maintenance/transfer-leadership': ({ targetID }) => ({ type: 'etcd.MoveLeader', targetId: toNumber(targetID) }),
  '/v3/maintenance/alarm': ({ action, memberID, alarm }) => ({
    type: 'etcd.Alarm',
    action: (toLowerCase(action) || 'get') as 'get',
    memberId: toNumber(memberID),
    alarm: (toLowerCase(alarm) || 'none') as AlarmKind,
  }),
}

const writeMember = ({ id: ID, name, peerUrls, clientUrls, isLearner }: EtcdMember): EtcdGatewayJson => ({
  ID,
  ...(name === '' ? {} : { name }),
  ...(peerUrls.length === 0 ? {} : { peerURLs: peerUrls }),
  ...(clientUrls.length === 0 ? {} : { clientURLs: clientUrls }),
  ...(isLearner ? { isLearner } : {}),
})
const writeMembers = ({ members, member }: EtcdMembersReply): EtcdGatewayJson => ({
  member: member && writeMember(member),
  members: members.map(writeMember),
})

export const ETCD_ADMIN_REPLY_SERIALIZERS: Readonly<Record<string, (reply: never) => EtcdGatewayJson>> = {
  '/v3/cluster/member/add': writeMembers,
  '/v3/cluster/member/remove': writeMembers,
  '/v3/cluster/member/update': writeMembers,
  '/v3/cluster/member/promote': writeMembers,
  '/v3/cluster/member/list': writeMembers,
  '/v3/maintenance/status': (reply: EtcdStatusReply) => ({ ...reply }),
  '/v3/maintenance/hash': ({ hash, compactRevision: compact_revision }: HashKvReply) => ({ hash, compact_revision }),
  '/v3/maintenance/alarm': ({ alarms }: AlarmReply) => ({
    alarms: alarms.map(({ memberId: memberID, alarm }) => ({ memberID, alarm: alarm.toUpperCase() })),
  }),
} satisfies Readonly<Record<string, (reply: never) => EtcdGatewayJson>> as Readonly<
  Record<string, (reply: never) => EtcdGatewayJson>
>

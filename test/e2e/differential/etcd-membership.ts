/** Asks three members of etcd, real or simulated, for the changes that kubeadm makes, and notes their answers. */
import { setTimeout as sleep } from 'node:timers/promises'
import type { EtcdErrorResponse, EtcdRequest, EtcdResponse } from '#protocol/etcd'
import type { EtcdMember, EtcdMembersReply } from '#protocol/etcd-admin'
import { createEtcdCluster } from '#test/support/etcd/etcd-cluster'
import { findFreePort, type RealEtcd, startEtcd } from '#test/support/real-etcd'

type Response = EtcdResponse | EtcdErrorResponse
type Member = Pick<EtcdMember, 'id' | 'name' | 'isLearner'>

/** The members are named `m-1` to `m-3`. */
interface EtcdTrio {
  /** Sends a request to `m-1`. */
  request(request: EtcdRequest): Promise<Response>
  listMembers(): Promise<readonly Member[]>
  kill(ordinal: number): Promise<unknown>
  sleep(ms: number): Promise<unknown>
}

/** Outlasts an election, and the five seconds for which a peer must be connected to count as healthy. */
const SETTLE_MS = 7_000

async function changeMembers(etcd: EtcdTrio): Promise<Record<string, string>> {
  const ask = async (request: EtcdRequest): Promise<string> => {
    const response = await etcd.request(request)
    // The leader drops a change until it has applied the previous one.
    await etcd.sleep(300)
    return response.type === 'etcd.response' ? 'ok' : response.error
  }
  const add = (host: number) => ask({ type: 'etcd.MemberAdd', peerUrls: [`http://127.0.0.${host}:1`], isLearner: true })
  const change = async (type: 'etcd.MemberRemove' | 'etcd.MemberPromote', name: string) => {
    const members = await etcd.listMembers()
    const member = members.find((each) => (each.isLearner ? 'learner' : each.name) === name)
    return ask({ type, id: member?.id ?? 1 })
  }
  await etcd.sleep(SETTLE_MS)
  const healthy = {
    'add a learner': await add(4),
    'add a second learner': await add(5),
    'promote a learner that has not started': await change('etcd.MemberPromote', 'learner'),
    'promote a voter': await change('etcd.MemberPromote', 'm-2'),
    'remove the learner': await change('etcd.MemberRemove', 'learner'),
    'remove an unknown member': await change('etcd.MemberRemove', 'unknown'),
  }
  await etcd.kill(3)
  await etcd.sleep(SETTLE_MS)
  return {
    ...healthy,
    'add beside a dead member': await add(5),
    'remove a live member beside a dead one': await change('etcd.MemberRemove', 'm-2'),
    'remove the dead member': await change('etcd.MemberRemove', 'm-3'),
    'add its replacement': await add(5),
  }
}

export function changeSimulatedMembers() {
  const system = createEtcdCluster({ members: 3 })
  const client = 'etcdctl/m-1'
  const responses: Response[] = []
  system.bindExternal(client, ({ event }) => responses.push(event as Response))
  return changeMembers({
    async request(request) {
      system.call('etcd/m-1', request, client)
      while (responses.length === 0 && system.step()) {}
      return responses.pop() as Response
    },
    async listMembers() {
      const { reply } = (await this.request({ type: 'etcd.MemberList' })) as EtcdResponse
      return (reply as EtcdMembersReply).members
    },
    kill: async (ordinal) => system.operate({ op: 'crash', process: `etcd/m-${ordinal}` }),
    sleep: async (ms) => system.run(system.now + ms),
  })
}

/** Real IDs have 64 bits, which the client would round. They are sent back as the strings in which they arrive. */
async function listRealMembers(url: string): Promise<Member[]> {
  const response = await fetch(`${url}/v3/cluster/member/list`, { method: 'POST', body: '{}' })
  const { members } = (await response.json()) as { members: (Member & { ID: Member['id'] })[] }
  return members.map((member) => ({ ...member, id: member.ID }))
}

export async function changeRealMembers() {
  const ports = await Promise.all([findFreePort(), findFreePort(), findFreePort()])
  const urls = ports.map((port) => `http://127.0.0.1:${port}`)
  const peers = urls.map((url, i) => `m-${i + 1}=${url}`).join()
  const starts = urls.map((url, i) =>
    startEtcd([
      `--name=m-${i + 1}`,
      `--listen-peer-urls=${url}`,
      `--initial-advertise-peer-urls=${url}`,
      `--initial-cluster=${peers}`,
    ]),
  )
  try {
    const members = await Promise.all(starts)
    const { store, url } = members[0] as RealEtcd
    return await changeMembers({
      request: (request) => store.request(request),
      listMembers: () => listRealMembers(url),
      kill: async (ordinal) => members[ordinal - 1]?.kill(),
      sleep,
    })
  } finally {
    for (const start of await Promise.allSettled(starts)) if (start.status === 'fulfilled') start.value.stop()
  }
}

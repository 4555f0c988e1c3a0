/** What three etcd members promise: a majority elects a leader, and never loses a write that it has acknowledged. */
import assert from 'node:assert/strict'
import { type Cluster, type ClusterOptions, createCluster } from 'kube-orrery'
import type { ModelTest } from 'kube-orrery/testing'
import { createMachine } from 'xstate'

export const machine = createMachine({
  id: 'etcd',
  initial: 'threeMembers',
  states: {
    threeMembers: {
      on: {
        write: { meta: { answer: 'acknowledged' } },
        writeAndCutAllPower: { target: 'threeMembers', meta: { answer: 'acknowledged' } },
        read: { meta: { answer: 'no write is lost' } },
        stopFollower: { target: 'twoMembers', meta: { answer: 'same leader' } },
        stopLeader: { target: 'twoMembers', meta: { answer: 'new leader' } },
        isolateLeader: { target: 'oldLeaderSteppedDown', meta: { answer: 'new leader' } },
      },
    },
    oldLeaderSteppedDown: {
      on: {
        write: { meta: { answer: 'acknowledged' } },
        reconnect: { target: 'threeMembers', meta: { answer: 'same leader' } },
      },
    },
    twoMembers: {
      on: {
        write: { meta: { answer: 'acknowledged' } },
        swapLeaderForStaleMember: { target: 'twoMembers', meta: { answer: 'up-to-date member leads' } },
        startMember: { target: 'threeMembers', meta: { answer: 'same leader' } },
        isolateFollowerAndWrite: { target: 'noQuorumNoLeader', meta: { answer: 'refused' } },
        stopFollowerAndWrite: { target: 'noQuorumNoLeader', meta: { answer: 'refused' } },
        stopFollowerAndRead: { target: 'noQuorumNoLeader', meta: { answer: 'refused' } },
      },
    },
    noQuorumNoLeader: { on: { repair: 'threeMembers' } },
  },
})

/** The cluster, and the ConfigMaps whose creation was acknowledged. */
type System = { cluster: Cluster; written: string[] }

/** Returns the members that have a role, such as `etcd/cp-1`. */
const list = ({ cluster }: System, role: string) =>
  cluster.etcd.status().flatMap((status) => (status.role === role ? status.member : []))
const find = (s: System, role: string) => list(s, role)[0] ?? assert.fail(`no member is ${role}`)
const hasRoles = (s: System, leaders: number, followers: number) =>
  list(s, 'leader').length === leaders && list(s, 'follower').length === followers
const stop = (s: System, role: string): unknown => s.cluster.faults.stop(find(s, role))
const isolate = (s: System, role: string) => s.cluster.faults.partition(find(s, role).replace('etcd/', ''), '*')
const endFaults = ({ cluster }: System) => cluster.faults.list().forEach((fault) => fault.stop())

/** Tries a command for 20 seconds, because the load balancer may choose an API server whose member is down. */
function send({ cluster }: System, createCommand: () => string): string | undefined {
  const deadline = cluster.now + 20_000
  while (cluster.now < deadline) {
    const { exitCode, stdout } = cluster.kubectl.attempt(createCommand(), { within: '2s' })
    if (exitCode === 0) return stdout.trim()
    cluster.run('1s')
  }
  return undefined
}

function write(s: System): string {
  const name = send(s, () => `create configmap key-${s.cluster.now} -o name`)
  if (name === undefined) return 'refused'
  s.written.push(name)
  return 'acknowledged'
}

function read(s: System): string {
  const names = send(s, () => 'get configmaps -o name')?.split('\n')
  if (names === undefined) return 'refused'
  return s.written.every((name) => names.includes(name)) ? 'no write is lost' : 'a write is lost'
}

/** Makes a change, and tells who leads after five seconds. An election timeout lasts one to two seconds. */
function watchLeader(s: System, change: () => void): string {
  const before = find(s, 'leader')
  change()
  s.cluster.run('5s')
  return find(s, 'leader') === before ? 'same leader' : 'new leader'
}

/** Loses the last follower, and sends a request before the leader steps down. Only the leader's API server is left. */
function loseQuorum(s: System, lose: typeof stop, request: (s: System) => string): string {
  for (const role of ['follower', 'down']) s.cluster.faults.stop(find(s, role).replace('etcd', 'kube-apiserver'))
  assert.equal(write(s), 'acknowledged')
  lose(s, 'follower')
  return request(s)
}

export const createModel = (clusterOptions: ClusterOptions = {}): ModelTest<typeof machine, System> => ({
  machine,
  setup: () => ({ cluster: createCluster({ apiOnly: true, controlPlanes: 3, ...clusterOptions }), written: [] }),
  events: {
    write,
    read,
    stopFollower: (s) => watchLeader(s, () => stop(s, 'follower')),
    stopLeader: (s) => watchLeader(s, () => stop(s, 'leader')),
    isolateLeader: (s) => watchLeader(s, () => isolate(s, 'leader')),
    reconnect: (s) => watchLeader(s, () => endFaults(s)),
    startMember: (s) => watchLeader(s, () => endFaults(s)),
    repair: endFaults,
    isolateFollowerAndWrite: (s) => loseQuorum(s, isolate, write),
    stopFollowerAndWrite: (s) => loseQuorum(s, stop, write),
    stopFollowerAndRead: (s) => loseQuorum(s, stop, read),
    swapLeaderForStaleMember(s) {
      write(s)
      const upToDate = find(s, 'follower')
      s.cluster.faults.start(find(s, 'down'))
      stop(s, 'leader')
      s.cluster.run('10s')
      return find(s, 'leader') === upToDate ? 'up-to-date member leads' : 'stale member leads'
    },
    writeAndCutAllPower(s) {
      const answer = write(s)
      for (const host of ['cp-1', 'cp-2', 'cp-3']) s.cluster.faults.inject({ kind: 'power', host, duration: '1s' })
      return answer
    },
  },
  states: {
    threeMembers: (s) => hasRoles(s, 1, 2),
    oldLeaderSteppedDown: (s) => hasRoles(s, 1, 2),
    twoMembers: (s) => hasRoles(s, 1, 1),
    noQuorumNoLeader: (s) => hasRoles(s, 0, 3 - list(s, 'down').length),
  },
  assertions: { threeMembers: (s) => assert.equal(read(s), 'no write is lost') },
  within: '30s',
  stableFor: '3s',
  lookAhead: 0,
})

export default createModel()

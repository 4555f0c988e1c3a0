/**
 * The etcd leader's host loses power during writes. The other two members elect a new leader, and no acknowledged write
 * is lost.
 */
import { type Cluster, scenario } from 'kube-orrery'

export const etcdLeaderLossScenario = scenario(
  'the etcd leader loses power during writes',
  { nodes: 1, controlPlanes: 3 },
  ({ cluster, faults, apply, run, runUntil, always, eventually, sometimes }) => {
    const written: string[] = []
    const write = (count: number): void => {
      for (let i = 0; i < count; i++) {
        const name = `note-${written.length + 1}`
        apply({ apiVersion: 'v1', kind: 'ConfigMap', metadata: { name, namespace: 'default' } })
        written.push(name)
        run('500ms')
      }
    }
    always('each raft term has at most one leader', () => {
      const terms = listLeaders(cluster).map((member) => getTerm(cluster, member))
      return new Set(terms).size === terms.length
    })
    sometimes('etcd has no leader', () => listLeaders(cluster).length === 0)

    write(10)
    runUntil(() => listLeaders(cluster).length > 0, { within: '1m' })
    const [leader = ''] = listLeaders(cluster)
    const host = leader.slice('etcd/'.length)
    faults.powerOff(host)
    write(20)
    runUntil(() => listLeaders(cluster).some((member) => member !== leader), { within: '2m' })
    faults.powerOn(host)
    write(10)
    eventually('every acknowledged write is stored', () => written.every((name) => cluster.get('cm', name)))
    eventually(
      'all etcd members are running',
      () => listLeaders(cluster).length + listMembers(cluster, 'follower').length === 3,
    )
  },
)

const listMembers = (cluster: Cluster, role: string): readonly string[] =>
  cluster
    .actors('etcd')
    .filter((member) => member.getSnapshot().matches(`serving.role.${role}`))
    .map(({ id }) => id)

const listLeaders = (cluster: Cluster): readonly string[] => listMembers(cluster, 'leader')

const getTerm = (cluster: Cluster, member: string): number | undefined =>
  (cluster.system.snapshot(member)?.context as { readonly term?: number } | undefined)?.term

import { type ClusterTrace, findAtStep } from './trace.ts'

/** Lists the hosts of the members that count towards etcd's quorum. Without a member list, every process counts. */
export function listEtcdVoters({ topologies, actors }: ClusterTrace, step: number): string[] {
  const { etcdMembers } = findAtStep(topologies, step) ?? {}
  if (etcdMembers !== undefined) return etcdMembers.filter(({ isLearner }) => !isLearner).map(({ host }) => host)
  const started = actors.filter(({ machine, firstStep }) => machine === 'etcd' && firstStep <= step)
  return [...new Set(started.map(({ host }) => host))]
}

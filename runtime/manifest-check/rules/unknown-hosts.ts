/** Finds the hosts that no connection was tried to, such as that of `MQ_HOST=rabbitmq` or of a Job, and that do not exist. */

import { getId } from '#runtime/cluster-state/queries/pod-templates'
import { clusterHost } from '#runtime/lint/references/hosts'
import { MISSING_SERVICE_FIX } from '../change/references.ts'
import { listFacts } from '../observation/facts.ts'
import type { Observation } from '../observation/observation.ts'
import { getManifestView, toDetection } from './lint.ts'
import type { Detection } from './rule.ts'

const getHost = (address: string): string => address.replace(/:.*/, '')

/** A workload that does not start has a finding already, and so has a host to which a connection has failed. */
export function findUnknownHosts(observation: Observation): Detection[] {
  const { objects, change } = observation.before
  const stuck = listFacts(observation, 'stuck').map(({ id }) => id)
  const working = objects.map(getId).filter((id) => !stuck.includes(id))
  const tried = listFacts(observation, 'bad-reference').filter(({ cause }) => cause === 'dependency')
  // A Service that leaves the manifests stays in the cluster if it is exempt from pruning.
  const removed = change?.removed.map(({ object }) => getId(object)) ?? []
  const kept = (change?.base?.cluster.get('services') ?? []).map(getId).filter((id) => !removed.includes(id))
  return clusterHost.detect(getManifestView(observation)).flatMap((problem): Detection | [] => {
    const { object } = problem
    const { missingService, address = '' } = problem.reference ?? {}
    if (!working.includes(object)) return []
    if (tried.some(({ workload, detail = '' }) => workload === object && getHost(detail) === getHost(address)))
      return []
    if (missingService !== undefined && kept.includes(missingService)) return []
    return toDetection({ ...problem, fix: missingService === undefined ? undefined : MISSING_SERVICE_FIX })
  })
}

/** Chooses the Deployment or StatefulSet that the first tests disrupt. */

import { parseImageName } from '#api/meta/image-name'
import type { ApiProfile } from '#api/schema/schema'
import { isHook } from '#manifests/hooks'
import type { ApiObject } from '#protocol/objects'
import { parseObjectName } from '#runtime/cluster-state/names/object-name'
import { InvalidInputError } from '../common/errors.ts'
import { compareRoutedRequests, listRequests, type TestRequest } from './requests.ts'
import { listServicesOf, listWorkloads, toFullName, type Workload } from './workloads.ts'

/** The images of servers that a team runs beside its own application. */
const DATA_STORE_IMAGE =
  /(^|\/)(postgres(ql)?|postgis|pgvector|timescaledb(-ha)?|pgbouncer|mysql|mariadb|mongo(db)?|redis(-stack(-server)?)?|valkey|memcached|rabbitmq|(cp-)?(kafka|zookeeper)|nats|minio|elasticsearch|opensearch|meilisearch|qdrant|clickhouse(-server)?|cassandra|neo4j|influxdb|etcd)$/
const MAX_LISTED_WORKLOADS = 10

export interface Candidate {
  readonly workload: Workload
  /** The ways to reach the workload, the best first. */
  readonly requests: readonly TestRequest[]
}

const isDataStore = ({ pod }: Workload): boolean =>
  DATA_STORE_IMAGE.test(parseImageName(pod.spec.containers[0]?.image ?? '').path)

/** Lists the Deployments and StatefulSets that have replicas, starting with the one behind the shortest route. */
export function listCandidates(objects: readonly ApiObject[]): Candidate[] {
  return listWorkloads(objects)
    .filter(({ object }) => ['Deployment', 'StatefulSet'].includes(object.kind) && !isHook({ resource: '', object }))
    .filter(({ fewestReplicas }) => fewestReplicas > 0)
    .map((workload) => {
      const requests = listRequests(workload, objects)
      // The clients of a database reconnect, so a refused connection is not yet a lost request.
      return { workload, requests: isDataStore(workload) ? requests.filter(({ isRouted }) => isRouted) : requests }
    })
    .sort(compareCandidates)
}

/** Says why the tests have no request for a workload, in a clause that follows "because". */
export function explainLackOfRequests({ workload, requests }: Candidate, objects: readonly ApiObject[]): string {
  if (requests.length > 0) return 'the simulator found no request that it answers'
  if (listServicesOf(workload, objects).length === 0) return 'no Service selects its pods'
  if (isDataStore(workload)) return 'it is a data store, whose clients are expected to reconnect'
  return 'its Services are headless, or have only ports for metrics or for a protocol other than TCP'
}

function getRank({ workload, requests: [request] }: Candidate): number {
  if (isDataStore(workload)) return 3
  if (request === undefined) return 2
  return request.isRouted ? 0 : 1
}

function compareCandidates(a: Candidate, b: Candidate): number {
  const [first, second] = [a.requests[0], b.requests[0]]
  const byRoute = first?.isRouted && second?.isRouted ? compareRoutedRequests(first, second) : 0
  return getRank(a) - getRank(b) || byRoute || b.workload.fewestReplicas - a.workload.fewestReplicas
}

/**
 * Returns the workload that `--workload` names, or else the first candidate.
 *
 * @throws {InvalidInputError} When the name fits no candidate or several, or if there is no name although the
 * candidates span several namespaces, and not exactly one of those has a workload behind a route.
 */
export function chooseWorkload(
  candidates: readonly Candidate[],
  name: string | undefined,
  profile: ApiProfile,
): Candidate | undefined {
  if (name === undefined) {
    const namespaces = countNamespaces(candidates)
    const routed = candidates.filter((each) => getRank(each) === 0)
    if (namespaces <= 1 || countNamespaces(routed) === 1) return candidates[0]
    throw new InvalidInputError(
      `the manifests have workloads in ${namespaces} namespaces, and their routes do not show which is your application.${formatChoices(candidates)}`,
    )
  }
  const wanted = name.includes('/') ? parseObjectName(name, { call: '--workload', profile }) : undefined
  const matching = candidates.filter(({ workload: { object } }) => {
    if (wanted === undefined) return object.metadata.name === name
    const isInNamespace = wanted.namespace === undefined || wanted.namespace === object.metadata.namespace
    return isInNamespace && object.kind === wanted.resource.kind && object.metadata.name === wanted.name
  })
  if (matching.length === 1) return matching[0]
  if (matching.length > 1)
    throw new InvalidInputError(`--workload ${name}: several workloads have this name.${formatChoices(matching)}`)
  throw new InvalidInputError(
    `--workload ${name}: the manifests have no such Deployment or StatefulSet with replicas.${formatChoices(candidates)}`,
  )
}

const countNamespaces = (candidates: readonly Candidate[]): number =>
  new Set(candidates.map(({ workload }) => workload.object.metadata.namespace)).size

function formatChoices(candidates: readonly Candidate[]): string {
  if (candidates.length === 0) return ''
  const lines = candidates.map(({ workload }) => `\n  --workload ${toFullName(workload.object)}`)
  const omitted = lines.length - MAX_LISTED_WORKLOADS
  const rest = omitted > 0 ? `\n  and ${omitted} more` : ''
  return ` Run init again with the one to test:${lines.slice(0, MAX_LISTED_WORKLOADS).join('')}${rest}`
}

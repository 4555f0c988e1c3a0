/** Starts the application once, to learn which request the tests can send. */

import type { RequestResult } from '#machines/container/network/types'
import type { Cluster } from '#runtime/cluster/cluster'
import { createCluster } from '#runtime/cluster/create'
import { listRejectedObjects } from '#runtime/cluster/install/refused-manifests'
import type { ClusterOptions } from '#runtime/cluster-state/options/options'
import { listPassedPolicies } from '#runtime/cluster-state/queries/unenforced-policies'
import type { TestRequest } from './requests.ts'
import type { TestTarget } from './test-files.ts'

type Traffic = Pick<TestTarget, 'request' | 'refusingPolicies' | 'unenforcedPolicies'>

interface TrialResult extends Pick<RequestResult, 'failure' | 'status' | 'server'> {
  /** The policies that might have blocked the request, if the simulator enforced their kind. */
  readonly unenforcedPolicies?: readonly string[]
}

/** The outcome of a request, or undefined if the cluster has no way to send it. */
export type SendRequest = (request: TestRequest) => TrialResult | undefined

/**
 * Returns the first request that the workload should answer. A request that fails is kept, so that a broken route makes
 * the tests fail, unless the failure says more about the request than about the application.
 */
export function chooseTraffic(requests: readonly TestRequest[], send: SendRequest): Traffic {
  for (const request of requests) {
    const result = send(request)
    if (result === undefined) continue
    const { failure, status = 0, unenforcedPolicies = [] } = result
    if (failure?.policies !== undefined) return { request: undefined, refusingPolicies: failure.policies }
    // A test that sent this request would be inconclusive.
    if (unenforcedPolicies.length > 0) return { request: undefined, refusingPolicies: undefined, unenforcedPolicies }
    const isRedirect = status >= 300 && status < 400
    // The application may well answer 404 or 401 to a path that was taken from a route.
    const isDeclined = failure?.hop === 'container' && status >= 400 && status < 500
    const isWrongGuess = request.isGuess && (failure?.unrouted !== undefined || (failure && !request.isRouted))
    if (!isRedirect && !isDeclined && !isWrongGuess) return { request, refusingPolicies: undefined }
  }
  return { request: undefined, refusingPolicies: undefined }
}

/** The ready cluster, or else a sentence that says how far the start got. The first test then fails, and says why. */
type Start = { readonly cluster: Cluster } | { readonly problem: string }

export function startApplication(options: ClusterOptions, timeoutMinutes: number | undefined): Start {
  let cluster: Cluster | undefined
  try {
    cluster = createCluster(options)
    cluster.waitForReady(timeoutMinutes === undefined ? {} : { within: `${timeoutMinutes}m` })
    return { cluster }
  } catch (error) {
    if (cluster !== undefined) return { problem: 'The application does not become ready in the simulator.' }
    const rejected = listRejectedObjects(error)
    if (rejected.length === 0) return { problem: 'The application cannot be installed in the simulator.' }
    return { problem: `The simulated API server rejects ${rejected.join(', ')}.` }
  }
}

export const createSender =
  (cluster: Cluster): SendRequest =>
  ({ url, isRouted }) => {
    // Manifests with an IngressClass bring their own controller, which the simulator does not run.
    if (isRouted && !cluster.options.ingress) return undefined
    const result = cluster.request(url, isRouted ? { from: 'outside' } : {})
    if (result.pod === undefined) return result
    const [namespace] = result.server?.split('/') ?? []
    const passed = listPassedPolicies(cluster.reader, { server: `${namespace}/${result.pod}` })
    return { ...result, unenforcedPolicies: passed.filter(({ mayBlock }) => mayBlock).map(({ object }) => object) }
  }

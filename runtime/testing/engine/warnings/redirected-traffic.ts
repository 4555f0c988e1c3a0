/**
 * Warns of traffic that has succeeded without reaching a backend, because the ingress proxy redirected every request,
 * as from HTTP to HTTPS. "No request fails" would then hold even if the application were down.
 */
import { LOAD_BALANCER_NETWORK } from '#machines/addons/ingress/load-balancer'
import { INGRESS_CONTROLLER_NAME, INGRESS_NAMESPACE } from '#machines/addons/ingress/manifests'
import { getRequestedHost } from '#machines/container/network/request-names'
import type { TrafficContext } from '#machines/container/network/traffic'
import type { Cluster } from '#runtime/cluster/cluster'
import { readTrafficContext } from '#runtime/cluster/traffic/traffic'
import { getClusterObservers } from '#runtime/faults/observers'
import type { CoverageCheck } from '../coverage/names.ts'
import { listTrafficGenerators } from '../coverage/traffic.ts'
import type { Monitor, RunContext } from '../run-context.ts'

const HTTP_ADVICE = 'send the traffic to the URL that the redirect leads to, such as the one with https://.'
const HTTPS_ADVICE =
  "if the redirect is meant only for HTTP, attach the application's route, and not the redirect, to a listener with the protocol HTTPS. Otherwise, send the traffic to the URL that the redirect leads to."

const isProxy = (server: string): boolean =>
  server === LOAD_BALANCER_NETWORK.pod || server.startsWith(`${INGRESS_NAMESPACE}/${INGRESS_CONTROLLER_NAME}-`)

export function monitorRedirectedTraffic({ cluster, diagnostics }: RunContext): Monitor {
  return {
    finish() {
      for (const { id, problem } of listRedirectChecks(cluster)) diagnostics.require(id, problem)
    },
  }
}

/** Checks that each generator of HTTP traffic with a success has had a response from a pod other than the ingress proxy. */
function listRedirectChecks(cluster: Cluster): CoverageCheck[] {
  if (cluster.real !== undefined || !cluster.options.ingress) return []
  return listTrafficGenerators(cluster.system).flatMap((address): CoverageCheck[] => {
    const { input, servers, succeeded, last } = readTrafficContext(cluster.system, address) as TrafficContext
    // The generator of a `request` is still there if no time has passed since. Its caller has seen the status.
    const isSingleRequest = input.limit === 1
    if (isSingleRequest || succeeded === 0 || input.request.payload?.kind !== 'http') return []
    const host = getRequestedHost(input.request)
    const property = `backend of the traffic to ${host}`
    const id = `${property} from ${address}`
    // A redirect is the only success with which the proxy itself responds.
    if (!Object.keys(servers).every(isProxy)) return [{ id, problem: undefined }]
    const rule = last?.failure ? undefined : last?.hops.findLast(({ hop }) => hop === 'ingress')
    const fix = rule?.isHttpsRedirect ? HTTPS_ADVICE : HTTP_ADVICE
    const message = `The traffic to ${host} never reached your pods: its only successes were redirects from ${rule?.detail ?? 'the proxy'}.`
    const why =
      'traffic() does not follow redirects, so these requests would succeed even if your application were down.'
    // A test that reads the status of a result may be checking the redirect itself.
    const isVoid = !getClusterObservers(cluster.system).resultReads.has(address)
    return [{ id, problem: { id: `redirected-traffic:${host}`, property, message, why, fix, isVoid } }]
  })
}

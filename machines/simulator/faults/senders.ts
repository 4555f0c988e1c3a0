/** Attributes a request to the controller that sent it. */
import { toControllerUser } from '#client/controller/service-account'
import { listClusterControllers } from '#cluster-core/topology/controllers'
import type { ClusterHosts } from '#cluster-core/topology/node-membership'
import { unitActor } from '#protocol/host'
import { type Address, getAddressHost } from '#runtime/contract'
import { getRole, type ServedRequest } from './targets.ts'

/** The machines that receive API requests. Behind the load balancer, an API server cannot tell who sent one. */
export const API_ENDPOINTS: ReadonlySet<string> = new Set(['kube-apiserver', 'load-balancer'])

/** The controller name given to all clients outside the simulation. They are distinguished by user name. */
export const OPERATOR_CONTROLLER = 'operator'

/** The sender of the requests of an operator that a search runs as a process. */
export const OPERATOR_ADDRESS: Address = `${OPERATOR_CONTROLLER}/workstation`

/** The sender of a fault's own requests. */
export const FAULT_CLIENT: Address = 'fault/workstation'

export interface RequestSender {
  readonly process: Address
  /** A controller of kube-controller-manager, such as `job`, or another program, such as `kubelet`. */
  readonly controller: string
}

/** Returns undefined for a user, and for a process that serves or forwards requests. */
export function findSender(cluster: ClusterHosts, client: Address, request: ServedRequest): RequestSender | undefined {
  const { system } = cluster
  const process = system.incarnation(client)?.process
  if (process === undefined)
    return 'userAgent' in request ? { process: client, controller: OPERATOR_CONTROLLER } : undefined
  const role = getRole(process)
  // A process that no init system restarts, such as kubectl, plays the part of a user.
  if (API_ENDPOINTS.has(role) || system.snapshot(unitActor.at(getAddressHost(process), role)) === undefined)
    return undefined
  const controller = role === 'kube-controller-manager' ? findControllerName(cluster, client, request) : role
  return controller === undefined ? undefined : { process, controller }
}

/** Several controllers can share a ServiceAccount, so the sending actor takes precedence over the user. */
function findControllerName({ options, system }: ClusterHosts, client: Address, { user }: ServedRequest) {
  const machine = system.machineId(client)
  if (machine === 'api-client') return /([^/]+)-controller$/.exec(client)?.[1]
  const controllers = listClusterControllers(options)
  const owners = controllers.filter(({ machines }) => machines.some(({ id }) => id === machine))
  const byUser = (owners.length > 0 ? owners : controllers).find(
    ({ descriptor: { name, serviceAccount = `${name}-controller` } }) =>
      toControllerUser(serviceAccount).name === user.name,
  )
  return (byUser ?? owners[0])?.descriptor.name
}

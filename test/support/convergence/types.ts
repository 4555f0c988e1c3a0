/** The definition of a controller convergence test: initial objects, user actions and the expected final state. */

import type { CustomResourceOptions } from '#api/schema/custom-resource'
import type { ControllerRegistration } from '#client/controller/registration'
import type { ApiRequest } from '#protocol/api'
import type { ApiObject } from '#protocol/objects'
import type { Cluster } from '#runtime/cluster/cluster'
import type { ResolvedClusterOptions } from '#runtime/cluster-state/options/options'

export interface ConvergenceTest {
  readonly controller: ControllerRegistration
  /** Other controllers that the controller under test depends on. */
  readonly dependencies?: readonly ControllerRegistration[]
  /** Runs a cloud API with this many instances, named `node-1` and so on. They have no kubelets. */
  readonly cloud?: { readonly provider: ResolvedClusterOptions['cloud']; readonly instances: number }
  /** The release of the API server. Default: that of `createCluster`. */
  readonly kubernetesVersion?: ResolvedClusterOptions['kubernetesVersion']
  /** The external systems that the controllers call. */
  readonly externalSystems?: ResolvedClusterOptions['externalSystems']
  /** Custom resources that the API server must serve. */
  readonly resources?: readonly CustomResourceOptions[]
  /**
   * Objects created in order, with their status, before the controller starts. The placeholder `uid of <Kind> <name>`
   * is replaced by the UID of an existing object.
   */
  readonly initialObjects?: readonly ApiObject[]
  /** User requests, sent one after another. */
  readonly userActions?: readonly ConvergenceTestUserAction[]
  /** Stand-ins for kubelets and other components, called after every change and once per second. */
  readonly reactors?: readonly Reactor[]
  /**
   * Field names excluded when comparing final states, because they depend on the run's history in real Kubernetes too.
   */
  readonly ignoredFields?: readonly string[]
  /** Describes the expected final state, which `isConverged` checks. */
  readonly expectedState: string
  readonly isConverged: (cluster: Cluster) => boolean
}
export interface ConvergenceTestUserAction {
  readonly description: string
  readonly request: (cluster: Cluster) => ApiRequest
  /** Delays the action until this returns true. An action always runs at least one second after the previous one. */
  readonly when?: (cluster: Cluster) => boolean
}
/**
 * Simulates another component by returning the API requests to send now. Identical requests are sent at most once per
 * second.
 */
export type Reactor = (cluster: Cluster) => readonly ApiRequest[]

/** The messages between the simulation and the thread that runs Helm. */

import type { HttpResponse } from '#machines/control-plane/kube-apiserver/http'
import type { HelmOutput } from '#runtime/cluster/helm/program'

/** The real time after which Helm is killed. */
export const HELM_TIMEOUT_MS = 100_000

/** A GET request to the view. */
export interface ViewRequest {
  /** The path with its query. */
  readonly path: string
  readonly accept: string
}

export type HelmThreadCommand =
  | {
      readonly type: 'run'
      readonly args: readonly string[]
      readonly env: NodeJS.ProcessEnv
      /** The path at which the thread writes the view's address and credential. */
      readonly kubeconfig: string
    }
  | { readonly type: 'respond'; readonly id: number; readonly response: HttpResponse }

export type HelmThreadEvent =
  | { readonly type: 'request'; readonly id: number; readonly request: ViewRequest }
  | { readonly type: 'exited'; readonly output: HelmOutput }
  | { readonly type: 'error'; readonly message: string }

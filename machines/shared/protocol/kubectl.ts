/** The commands of the simulated kubectl, and their results. */
import { defineActor, type Recipient } from '#runtime/contract'
import type { ApiServerAddress, Status, UserInfo } from './api.ts'
import type { ApiObject, ResourceName } from './objects.ts'

/** The user that kubectl runs as. */
export const ADMIN_USER = { name: 'kubernetes-admin', groups: ['system:masters', 'system:authenticated'] }

/** The object that a kubectl command acts on, such as `deployments.apps web` in a namespace. */
export interface KubectlTarget {
  readonly resource: ResourceName
  readonly namespace?: string
  readonly name: string
}
export type KubectlCommand =
  | { readonly command: 'apply' | 'create'; readonly objects: readonly ManifestObject[] }
  | { readonly command: 'get'; readonly resource: ResourceName; readonly namespace?: string; readonly name?: string }
  /** Waits for the object to be gone unless `wait` is false. With `uid`, it deletes no other object of that name. */
  | ({
      readonly command: 'delete'
      readonly wait: boolean
      readonly gracePeriodSeconds?: number
      readonly uid?: string
    } & KubectlTarget)
  | ({ readonly command: 'scale'; readonly replicas: number } & KubectlTarget)
  /** `images` is keyed by container name; `*` matches all containers. */
  | ({ readonly command: 'set image'; readonly images: Readonly<Record<string, string>> } & KubectlTarget)
  | ({ readonly command: 'rollout status'; readonly timeoutMs?: number } & KubectlTarget)
  | ({ readonly command: 'rollout undo'; readonly toRevision?: number } & KubectlTarget)
  | ({ readonly command: 'rollout restart' | 'rollout pause' | 'rollout resume' | 'rollout history' } & KubectlTarget)
  /** A `null` value removes the annotation. */
  | ({ readonly command: 'annotate'; readonly annotations: Readonly<Record<string, string | null>> } & KubectlTarget)
  | { readonly command: 'cordon' | 'uncordon'; readonly node: string }
  | {
      readonly command: 'drain'
      readonly node: string
      readonly gracePeriodSeconds?: number
      readonly timeoutMs?: number
    }

/** An object of a manifest with the resource that its kind belongs to. */
export interface ManifestObject {
  readonly resource: ResourceName
  /** The object without the last-applied annotation, which is computed from it. */
  readonly object: ApiObject
  /** Applies it as `--server-side --force-conflicts` does. */
  readonly serverSide?: boolean
}

/** Input of the `kubectl` machine. */
export interface KubectlInput {
  readonly apiserver: ApiServerAddress
  readonly user: UserInfo
  readonly command: KubectlCommand
  /** The actor that receives `kubectl.finished`. */
  readonly notify: Recipient<KubectlFinished>
}
/** Reports the exit code and output lines of a kubectl command. */
export interface KubectlFinished {
  readonly type: 'kubectl.finished'
  readonly code: number
  readonly lines: readonly string[]
  /** Absent on success. */
  readonly failures?: readonly KubectlFailure[]
}

/** Why a request got no response. After a reset or a timeout, it may have been executed. */
export type TransportFailureReason = 'ConnectionRefused' | 'ConnectionReset' | 'RequestTimeout'

/** One error of a kubectl command. */
export interface KubectlFailure {
  /**
   * The reason of `status`, such as `NotFound`. Without a Status: `ConnectionRefused`, `ConnectionReset`,
   * `RequestTimeout`, `WaitTimeout` when the command's own timeout expired, or `CommandFailed` when kubectl itself
   * gave up, as it does for a rollout past its progress deadline.
   */
  readonly reason: TransportFailureReason | 'WaitTimeout' | 'CommandFailed' | (string & {})
  /** The API server's response, if there was one. */
  readonly status?: Status
  /** The text that kubectl printed. */
  readonly message: string
  /** For `apply` and `create`: the position of the object in the command. */
  readonly objectIndex?: number
}

/** One command. The machine depends on the command. */
export interface KubectlProtocol {
  readonly machine:
    | 'kubectl-apply'
    | 'kubectl-create'
    | 'kubectl-get'
    | 'kubectl-wait'
    | 'kubectl-drain'
    | 'kubectl-change'
  readonly input: KubectlInput
}
export const kubectlActor = defineActor<KubectlProtocol, [host: string, commandId: number]>('kubectl')

import type { UserInfo } from './api.ts'
import type { ApiObject } from './objects.ts'

/** Holds the record of a leader election that uses a ConfigMap or Endpoints instead of a Lease. */
export const LEADER_ANNOTATION = 'control-plane.alpha.kubernetes.io/leader'

export const hasLeaderRecord = (object: Partial<ApiObject> | undefined): boolean =>
  object?.metadata?.annotations?.[LEADER_ANNOTATION] !== undefined

/** Releases the locks of an operator that a search has killed. Its writes are neither the script's nor the operator's. */
export const LOCK_RELEASE_USER: UserInfo = { name: 'lock-release', groups: ['system:masters', 'system:authenticated'] }

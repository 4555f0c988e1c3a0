/** Lets `rollout status` outlast its default limit, since a progress deadline counts from the last progress. */

import type { Deployment } from '#protocol/objects'

/** The extension is bounded, because each restart of a crashing pod can count as progress. */
const ROLLOUT_EXTENSION_MS = 3_600_000

/** Returns how much longer to wait for a Deployment: 0 unless its progress deadline can end the wait. */
export function getRolloutExtensionMs({ status }: Pick<Deployment, 'status'>): number {
  // A Deployment without a deadline has no such condition.
  const reason = status?.conditions?.find(({ type }) => type === 'Progressing')?.reason
  if (reason === undefined || reason === 'DeploymentPaused' || reason === 'NewReplicaSetAvailable') return 0
  return ROLLOUT_EXTENSION_MS
}

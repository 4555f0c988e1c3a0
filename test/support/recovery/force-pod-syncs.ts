/** Makes the kubelets do the periodic work that the simulation skips. */
import type { Cluster } from '#runtime/cluster/cluster'

/**
 * Makes every kubelet list its runtime again, and sync each active pod from that list. At rest this must change
 * nothing. It only sends events, so run the cluster for at least three seconds afterwards.
 */
export function forcePodSyncs({ system }: Cluster): void {
  // A PLEG that loses its event stream takes a full list, which replaces what each pod worker knows.
  const event = { type: 'stream.ended', channel: 'events', reason: 'reset' }
  for (const address of [...system.addresses]) {
    if (address.startsWith('pleg/')) system.send(address, event)
  }
}

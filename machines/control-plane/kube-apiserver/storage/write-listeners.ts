/**
 * Tells listeners about the objects that any cluster or fork of this thread stores. The output filter learns Secret
 * values here, because a run can create and delete them at any time. Listeners cannot affect the simulation.
 */

import type { Effect } from '#actor-model/contract'
import type { TxnRequest } from '#protocol/etcd'

type WriteListener = (value: unknown) => void

const listeners: WriteListener[] = []

export function addStorageWriteListener(listener: WriteListener): void {
  listeners.push(listener)
}

export function notifyStorageWriteListeners(value: unknown): void {
  for (const listener of listeners) listener(value)
}

/** Tells the listeners about the writes of a step whose result comes from a cache, so that no machine has built them. */
export function notifyOfRepeatedWrites(effects: readonly Effect[]): void {
  for (const effect of effects) {
    if (effect.do !== 'call' || effect.event.type !== 'etcd.Txn') continue
    for (const operation of (effect.event as TxnRequest).success)
      if (operation.type === 'etcd.Put') notifyStorageWriteListeners(operation.value)
  }
}

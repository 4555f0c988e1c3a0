/**
 * Tells listeners about the objects that any cluster or fork of this thread stores. The output filter learns Secret
 * values here, because a run can create and delete them at any time. Listeners cannot affect the simulation.
 */
type WriteListener = (value: unknown) => void

const listeners: WriteListener[] = []

export function addStorageWriteListener(listener: WriteListener): void {
  listeners.push(listener)
}

export function notifyStorageWriteListeners(value: unknown): void {
  for (const listener of listeners) listener(value)
}

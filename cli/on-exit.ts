/** Work that a long-running command must do however it is stopped. */

/** Calls `listener` when the process exits. Node.js emits no `exit` event for a signal that has no handler. */
export function onExit(listener: () => void): void {
  process.on('exit', listener)
  for (const signal of ['SIGINT', 'SIGTERM', 'SIGHUP']) process.on(signal, () => process.exit())
}

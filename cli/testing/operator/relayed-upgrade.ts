/**
 * Handles an operator's WebSocket and SPDY upgrades. Few operators need them, so this module is loaded on first use.
 */
import { once } from 'node:events'
import { acceptExecConnection } from '../../serve/exec-connection.ts'
import type { HttpUpgradeRequest } from '../../serve/upgrade.ts'
import type { RelayCommand } from './protocol.ts'

export { createNonUpgradeResponse } from '../../serve/upgrade.ts'
export { createWatchUpgradeResponse } from '../../serve/websocket-watch.ts'

const HANDSHAKE_LIMIT_MS = 5_000

/**
 * Sends the result of an exec. It resolves only afterwards, so the operator does not seem idle during the handshake.
 */
export async function answerExec(
  upgrade: HttpUpgradeRequest,
  { options, result }: Extract<RelayCommand, { type: 'exec' }>,
): Promise<void> {
  const answered = acceptExecConnection(upgrade, options).then((client) => {
    client.send(result)
    client.close()
  })
  const closed = once(upgrade.socket, 'close', { signal: AbortSignal.timeout(HANDSHAKE_LIMIT_MS) })
  await Promise.race([answered, closed]).catch(() => upgrade.socket.destroy())
}

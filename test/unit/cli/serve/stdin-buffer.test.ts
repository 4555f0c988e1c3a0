import { expect, test, vi } from 'vitest'
import type { ExecConnection } from '#cli/serve/exec-connection'
import { StdinBuffer } from '#cli/serve/stdin-buffer'

test('more than 64 MiB of input closes the connection, and is discarded', () => {
  const [onStdin, close] = [vi.fn<ExecConnection['onStdin']>(), vi.fn()]
  const stdin = new StdinBuffer({ canCloseStdin: true, send: vi.fn(), onStdin, onClose: vi.fn(), close })
  const receive = onStdin.mock.calls[0]?.[0]
  receive?.(new Uint8Array(64 * 2 ** 20))
  expect(close).not.toHaveBeenCalled()
  receive?.(new Uint8Array(1))
  expect(close).toHaveBeenCalledWith('stdin is limited to 64 MiB')
  expect(stdin.take().length).toBe(0)
})

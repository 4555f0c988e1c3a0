import { existsSync } from 'node:fs'
import { dirname } from 'node:path'
import { expect, onTestFinished, test, vi } from 'vitest'
import { Relay } from '#cli/testing/operator/relay'
import { isAlive } from './fixtures.ts'

test('a relay whose command has failed leaves no process or directory behind', async () => {
  vi.stubEnv('PYTHONUNBUFFERED', undefined)
  onTestFinished(() => void vi.unstubAllEnvs())
  const relay = Relay.shared
  const awaitLog = () => relay.awaitEvent('log', () => undefined)
  relay.send({
    type: 'start',
    command: 'echo $$ $PYTHONUNBUFFERED $TMPDIR $TMP $TEMP; exec sleep 100',
    webhookPort: undefined,
  })
  const [pid, unbuffered, ...directories] = awaitLog().lines.join().split(' ')
  expect(unbuffered).toBe('1')
  expect(isAlive(Number(pid))).toBe(true)
  relay.send({ type: 'start', command: 'no\0command', webhookPort: undefined })
  expect(awaitLog).toThrow('the operator cannot be run')
  const directory = dirname(relay.address.kubeconfig)
  await vi.waitFor(() => expect([isAlive(Number(pid)), existsSync(directory)]).toEqual([false, false]), 30_000)
  expect(directories).toEqual(Array(3).fill(`${directory}/tmp`))
})

import { expect, onTestFinished, test, vi } from 'vitest'
import { faultCommand } from '#cli/commands/fault'
import { startServer } from '#cli/serve/start-server'
import { createClient } from './client.ts'

test('orrery control fault schedules, lists and clears faults, and a snapshot keeps them', async () => {
  const server = await startServer({ apiOnly: true, speed: 'paused' })
  onTestFinished(() => server.close())
  const write = vi.spyOn(process.stdout, 'write').mockReturnValue(true)
  onTestFinished(() => write.mockRestore())
  const fault = async (line: string): Promise<string> => {
    const command = faultCommand()
    await command.parseAsync([...line.split(' '), '--kubeconfig', server.kubeconfig], { from: 'user' })
    return String(write.mock.lastCall?.[0]).trim()
  }
  const client = createClient(server)
  const create = async (name: string) => (await client.create(name)).code

  expect(await fault('fail-request --clients external --status 503 --after 1m --duration 1m')).toMatch(
    /^1 .*injected 0, pending$/,
  )
  expect(await create('before')).toBe(201)
  await server.time.advance('61s')
  server.snapshots.save('faulty')
  expect(await create('during')).toBe(503)
  await server.time.advance('1m')
  expect(await create('after')).toBe(201)
  expect(await fault('list')).toMatch(/^1 {2}fail-request .*injected 1, ended$/)

  server.snapshots.restore('faulty')
  expect(await create('restored')).toBe(503)
  expect(await fault('clear 1')).toBe('no faults')
  expect(await create('cleared')).toBe(201)
})

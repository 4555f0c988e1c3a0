import { expect, test } from 'vitest'
import { call, send } from '#actor-model/contract'
import type { ExternalOperation } from '#runtime/actor-system/actor-system'
import { RuntimeHarness } from '#test/support/systems/runtime-harness'

const PARTITION = { op: 'partition', from: 'a', to: 'b' } as const
const HEAL = { op: 'heal', from: 'a', to: 'b' } as const

type Step = ExternalOperation | ((harness: RuntimeHarness) => unknown)
const request =
  (name: string, client = 'client/a'): Step =>
  (harness) =>
    harness.perform(client, call('server/b', { type: 'request', name }, name))
const notify: Step = (harness) => harness.perform('client/a', send('server/b', { type: 'news', name: 'note' }))

/** Performs steps at times in seconds. The client last hears from the server at 0 s. Lists what each end receives later. */
function run(steps: readonly (readonly [number, Step])[], backoffRoles = ['server']) {
  const harness = new RuntimeHarness(['client/a', 'other/a', 'server/b'], { backoffRoles })
  harness.perform('server/b', send('client/a', { type: 'hello' }), send('other/a', { type: 'hello' }))
  for (const [seconds, step] of steps) {
    harness.system.run(seconds * 1_000)
    if (typeof step === 'function') step(harness)
    else harness.system.operate(step)
  }
  harness.wait(200_000)
  const { stalls, held } = harness.system.internals.network
  expect([...stalls.keys(), ...[...held.values()].flat()]).toEqual([])
  const list = (address: string) =>
    harness
      .received(address)
      .filter(({ at }) => at > 500)
      .map(({ event, at }) => `${'name' in event ? event.name : event.type} ${Math.round(at / 100) / 10}`)
  return { server: list('server/b'), client: list('client/a') }
}
const LOSS = [
  [1, PARTITION],
  [2, request('first')],
] as const

test('lost data arrives at its next retransmission, and later messages wait behind it', () => {
  const { server } = run([...LOSS, [20, HEAL], [21, notify], [22, request('second')], [30, request('third')]])
  expect(server).toEqual(['first 27.4', 'note 27.4', 'second 27.4', 'third 30'])
})

test('each connection has its own timer', () => {
  expect(run([...LOSS, [10, request('other', 'other/a')], [20, HEAL]]).server).toEqual(['other 22.6', 'first 27.4'])
})

test('other roles, and messages outside calls and streams, do not back off', () => {
  expect(run([...LOSS, [20, HEAL]], ['serve']).server).toEqual(['first 20'])
  expect(
    run([
      [1, PARTITION],
      [2, notify],
      [20, HEAL],
    ]).server,
  ).toEqual(['note 20'])
})

test('the health check closes a stalled connection 45 s after the client last read from it', () => {
  expect(run([...LOSS, [30, HEAL], [46, request('second')]])).toEqual({
    server: ['second 46'],
    client: ['call.lost 45'],
  })
})

test('a second partition drops the retransmission', () => {
  expect(run([...LOSS, [10, HEAL], [12, PARTITION], [16, HEAL]]).server).toEqual(['first 27.4'])
})

test('without acknowledgements, only the data before the first timeout arrives', () => {
  const oneWay = { op: 'partition', from: 'b', to: 'a', oneWay: true } as const
  const { server } = run([
    [1, oneWay],
    [2, request('first')],
    [2.1, request('second')],
    [2.3, request('third')],
    [20, HEAL],
  ])
  expect(server).toEqual(['first 2', 'second 2.1', 'third 27.4'])
})

test('a new connection is established by the next SYN, or by a new dial', () => {
  const dial = [
    [1, PARTITION],
    [50, request('first')],
    [60, HEAL],
  ] as const
  expect(run(dial).server).toEqual(['first 65'])
  expect(run([...dial, [61, request('second')]]).server).toEqual(['first 61', 'second 61'])
})

test('a dial times out if its last SYN was lost', () => {
  expect(
    run([
      [1, PARTITION],
      [50, request('first')],
      [70, HEAL],
    ]),
  ).toEqual({ server: [], client: ['call.lost 80'] })
})

test.each(['client/a', 'server/b'])('a restart of %s ends the back-off', (process) => {
  const restart: Step = ({ system }) => system.spawn(process, 'puppet', {})
  const { server } = run([...LOSS, [20, HEAL], [21, { op: 'crash', process }], [22, restart], [23, request('second')]])
  expect(server).toContain('second 23')
})

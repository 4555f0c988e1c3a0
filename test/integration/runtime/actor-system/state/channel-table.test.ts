import * as fc from 'fast-check'
import { expect, test } from 'vitest'
import type { OpenChannel } from '#runtime/actor-system/state/channel-table'
import { ChannelTable } from '#runtime/actor-system/state/channel-table'

const createChannel = (number: number): OpenChannel => ({
  channel: `call ${number}`,
  number,
  to: 'server/host',
  kind: 'call',
})

test('finds channels by name and number and lists them oldest first, at any size', async () => {
  const closing = fc.array(fc.nat(99), { maxLength: 60 })
  await fc.assert(
    fc.property(fc.integer({ min: 1, max: 60 }), closing, (opened, closed) => {
      let table = ChannelTable.empty
      let expected: readonly OpenChannel[] = []
      const expectConsistent = () => {
        expect(table.all).toEqual(expected)
        for (const channel of expected)
          expect([table.getByName(channel.channel), table.getByNumber(channel.number)]).toEqual([channel, channel])
      }
      for (let i = 0; i < opened; i++) {
        table = table.with(createChannel(i * 7))
        expected = [...expected, createChannel(i * 7)]
        expectConsistent()
      }
      for (const nth of closed) {
        const removed = expected[nth % Math.max(expected.length, 1)]
        if (removed === undefined) break
        table = table.without(removed)
        expected = expected.filter((channel) => channel !== removed)
        expectConsistent()
        expect([table.getByName(removed.channel), table.getByNumber(removed.number)]).toEqual([undefined, undefined])
      }
    }),
    { numRuns: 50 },
  )
})

test('updates do not change earlier versions', () => {
  const few = ChannelTable.empty.with(createChannel(1))
  const many = Array.from({ length: 40 }, (_, i) => createChannel(i + 2)).reduce(
    (table, channel) => table.with(channel),
    few,
  )
  expect([few.all.length, many.all.length, many.without(createChannel(1)).all.length, many.all.length]).toEqual([
    1, 41, 40, 41,
  ])
  expect(ChannelTable.empty.with(createChannel(1)).without(createChannel(1))).toBe(ChannelTable.empty)
})

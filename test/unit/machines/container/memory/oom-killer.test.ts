import { expect, test } from 'vitest'
import { oomKillerMachine } from '#machines/container/memory/oom-killer'
import { expectFullCoverage, startMachine } from '#test/support/machine-harness'

/** Each demand is `NAME BYTES OOM_SCORE_ADJ`, on a node of 1,000 bytes. */
function allocate(demands: string) {
  let actor = startMachine(oomKillerMachine, { capacityBytes: 1_000 }, 'oom-killer/node-1')
  for (const demand of demands.split(', ')) {
    const [name = '', bytes, adjustment] = demand.split(' ')
    const container = { name, processName: name, oomScoreAdj: Number(adjustment) }
    if (name === 'host')
      actor = actor.on({ type: 'usage.hostChanged', usage: { memoryBytes: Number(bytes) } }, { from: name })
    else actor = actor.on({ type: 'memory.demandChanged', container, neededBytes: Number(bytes) }, { from: name })
  }
  return actor
}

const listVictims = (actor: ReturnType<typeof allocate>) =>
  actor
    .after('memory allocation time')
    .effectsOfType('send')
    .filter(({ event }) => event.type === 'container.crash')
    .map(({ to }) => to)

test.each(['a 400 0, b 600 0', 'a 900 0, a 100 0, b 900 0', 'host 2000'])('%s kills nothing', (demands) => {
  expect(allocate(demands).state).toBe('idle')
})

test.each([
  ['the largest', 'a 400 0, b 601 0', ['b']],
  ['by what is held, not by what is needed', 'a 600 0, b 900 0', ['a']],
  ['the smaller if its adjustment outweighs the difference', 'a 400 201, b 700 0', ['a']],
  ['the larger otherwise', 'a 400 199, b 700 0', ['b']],
  ['until the rest fits', 'a 100 1000, b 100 900, c 100 800, d 850 -997', ['a', 'b']],
  ['at last a container that can never fit', 'a 100 1000, b 2000 -997', ['a', 'b']],
  ['no process outside pods', 'a 100 -997, host 2000', ['a']],
  ['nothing if memory is freed in time', 'a 600 0, b 600 0, a 0 0', []],
])('kills %s', (_, demands, victims) => {
  expect(listVictims(allocate(demands))).toEqual(victims)
})

test('a container that is removed by force frees its memory', () => {
  expect(listVictims(allocate('a 600 0, b 600 0').on({ type: 'peer.lost', address: 'a', reason: 'ended' }))).toEqual([])
})

test.each([
  [400, 0, [], 0],
  [401, 0, ['a'], 1],
  [1_001, 0, ['a'], 2],
  [1_001, 201, [], 1],
])('a peak of %i with the adjustment %i kills %j, in %i kills', (neededBytes, oomScoreAdj, victims, killCount) => {
  const container = { name: 'b', processName: 'b', oomScoreAdj }
  const actor = allocate('a 600 0, b 100 0').on({ type: 'memory.peaked', container, neededBytes }, { from: 'b' })
  const crashes = actor.effectsOfType('send').filter(({ event }) => event.type === 'container.crash')
  expect([crashes.map(({ to }) => to), actor.context.killCount]).toEqual([victims, killCount])
  expect(actor.context.consumers.at(-1)).toMatchObject({ address: 'b', neededBytes: 100, heldBytes: 100 })
})

expectFullCoverage(oomKillerMachine)

import { expect, test } from 'vitest'
import { describeKill, type NodeMemory, selectVictim, setDemand } from '#machines/container/memory/node-memory'

const MEBIBYTE = 2 ** 20

/** Each demand is `NAME MEBIBYTES [OOM_SCORE_ADJ]`, on a node of 2Gi. Processes outside pods have no adjustment. */
function allocate(demands: string): NodeMemory {
  let memory: NodeMemory = { capacityBytes: 2_048 * MEBIBYTE, consumers: [] }
  for (const demand of demands.split(', ')) {
    const [name = '', amount, adjustment] = demand.split(' ')
    const container = { name, processName: name, oomScoreAdj: Number(adjustment) }
    memory = setDemand(memory, {
      address: name,
      neededBytes: Number(amount) * MEBIBYTE,
      ...(adjustment && { container }),
    })
  }
  return memory
}

test.each([
  ['a 48, b 1000, c 1500, b 1200', { a: 48, b: 1_000, c: 1_000 }],
  ['a 2048, b 100, c 100, a 1898', { a: 1_898, b: 100, c: 50 }],
  ['a 1, a 0', {}],
])('after the demands %s, the memory is held as %j', (demands, expected) => {
  const held = allocate(demands).consumers.map(({ address, heldBytes }) => [address, heldBytes / MEBIBYTE])
  expect(Object.fromEntries(held)).toEqual(expected)
})

test.each(['a 2048 0', 'host 3000'])('%s has no victim', (demands) => {
  expect(selectVictim(allocate(demands))).toBeUndefined()
})

test.each([
  ['a 3000 0', '', '2Gi in use, oom_score_adj 0'],
  ['a 1024 0, b 2000 0', ' while b needed 2000Mi', '1Gi in use, oom_score_adj 0'],
  ['a 1536 0, b 600 499', ' while b needed 600Mi', '1536Mi in use, oom_score_adj 0'],
  ['a 1536 0, b 600 501', ' while a needed 1536Mi', '512Mi in use, oom_score_adj 501'],
  [
    'a 10 0, b 100 1000, host 1024, c 1000 0',
    ' while processes outside pods needed 1Gi and c needed 1000Mi',
    '100Mi in use, oom_score_adj 1000',
  ],
])('the kill after %s is explained', (demands, cause, score) => {
  const memory = allocate(demands)
  const victim = selectVictim(memory)
  expect(victim && describeKill(memory, victim, 'n')).toBe(
    `n ran out of memory${cause}, and this container had the highest OOM score (${score})`,
  )
})

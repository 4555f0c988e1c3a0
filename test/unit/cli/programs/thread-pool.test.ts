import { expect, test } from 'vitest'
import { ThreadPool } from '#cli/programs/thread-pool'

function createPool() {
  const memory = { isLow: false }
  const pool = new ThreadPool(() => memory.isLow)
  const ended: string[] = []
  const start = (clusterId: number, count = 1) =>
    Array.from({ length: count }, (_, index) => {
      const thread = { dispose: () => void ended.push(`${clusterId}.${index}`) }
      pool.use(thread, clusterId)
      return thread
    })
  return { memory, pool, ended, start }
}

test('the running cluster keeps all of its threads, and the others the eight that they used last', () => {
  const { pool, ended, start } = createPool()
  for (const thread of start(1, 10).slice(0, 1)) pool.use(thread, 1)
  start(2, 50)
  expect(ended).toEqual(['1.1', '1.2'])
})

test('clusters that take turns stop evicting each other', () => {
  const { ended, start } = createPool()
  start(1, 20)
  start(2, 20)
  start(1, ended.splice(0).length)
  expect(ended).toEqual([])
})

test('when memory is low, the other clusters lose their threads before a large running one does', () => {
  const { memory, ended, start } = createPool()
  start(1, 2)
  start(2, 16)
  memory.isLow = true
  start(2)
  expect(ended.splice(0)).toEqual(['1.0', '1.1'])
  start(2)
  expect(ended).toEqual(['2.0'])
})

test('a small running cluster keeps its threads even when memory is low', () => {
  const { memory, ended, start } = createPool()
  memory.isLow = true
  start(1, 16)
  expect(ended).toEqual([])
})

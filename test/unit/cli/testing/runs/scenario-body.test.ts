import { Console } from 'node:console'
import { stat } from 'node:fs'
import { Writable } from 'node:stream'
import { expect, test } from 'vitest'
import { requireSynchronous } from '#cli/testing/runs/scenario-body'
import type { ScenarioContext } from '#runtime/testing/scenario/context'

const runBody = (body: () => unknown) => requireSynchronous(() => void body())({} as ScenarioContext)
/** Flushes later, as vitest's console does. */
const stream = new Writable({
  write(_chunk, _encoding, done) {
    queueMicrotask(() => setTimeout(() => undefined))
    done()
  },
})
const { log } = new Console(stream)

test.each<[string, () => unknown]>([
  ['a console', () => log('text')],
  ["vitest's console", () => console.log('text')],
  ['a stream', () => stream.write('text')],
  ['expect', () => expect({ a: 1 }).toEqual({ a: expect.any(Number) })],
  ['a soft expect', () => expect.soft(1).toBe(1)],
  ['a snapshot', () => expect(1).toMatchInlineSnapshot('1')],
])('allows %s', (_, body) => {
  expect(() => runBody(body)).not.toThrow()
})

test.each<[string, () => unknown]>([
  ['a promise', () => Promise.resolve()],
  ['an immediate', () => setImmediate(() => undefined)],
  ['a callback of the file system', () => stat('.', () => undefined)],
  ['a timer after logging', () => [log('text'), setTimeout(() => undefined)]],
  ['an unreferenced timer', () => setTimeout(() => undefined).unref()],
  ['an async function', async () => undefined],
])('rejects %s', (_, body) => {
  expect(() => runBody(body)).toThrow('a scenario cannot start async functions')
})

import { readFileSync, writeFileSync } from 'node:fs'
import { createRequire } from 'node:module'
import { join } from 'node:path'
import { expect, test } from 'vitest'
import { pathsCommand } from '#cli/commands/paths'
import { createTempDirectory, runCliCommand } from '#test/support/cli'

const XSTATE = JSON.stringify(createRequire(import.meta.url).resolve('xstate'))
const file = join(createTempDirectory(), 'lock.cjs')
writeFileSync(
  file,
  `exports.lock = require(${XSTATE}).createMachine({
    id: 'lock', initial: 'locked', context: ({ input }) => ({ code: input.code }),
    states: {
      locked: { on: { enter: { guard: ({ context, event }) => context.code === event.code, target: 'open' } } },
      open: { after: { 5: 'alarm' } }, alarm: {},
    },
  })`,
)
const paths = (...args: string[]) => runCliCommand(pathsCommand() as never, ...args)

test('prints a path to each state', async () => {
  const { out } = await paths(file, '--input', '{"code":7}', '--events', '[{"type":"enter","code":7}]')
  expect(out).toContain('enter {"code":7} → xstate.after.5.lock.open')
  expect(out).toContain('lock: 3/3 states, 2/2 transitions are reachable')
  expect(out).not.toContain('Assumed')
})

test('names a dead end, but not a state at which the search was cut off', async () => {
  const args = [file, '--input', '{"code":7}', '--events', '[{"type":"enter","code":7}]']
  expect((await paths(...args)).out.match(/Dead end: \w+/g)).toEqual(['Dead end: alarm'])
  expect((await paths(...args, '--max-depth=1')).out).not.toContain('Dead end')
})

test('suggests a sample for an event on which the machine throws', async () => {
  const throwing = join(createTempDirectory(), 'throwing.cjs')
  writeFileSync(throwing, readFileSync(file, 'utf8').replace('event.code', 'event.key.code'))
  expect((await paths(throwing, '--input', '{"code":7}')).out).toContain(`--events '[{"type": "enter", …}]'`)
})

test('lists unreached states', async () => {
  const { out } = await paths(file, '--input', '{"code":7}', '--json')
  expect(JSON.parse(out).coverage.states.unreached).toEqual(['open', 'alarm'])
  const reason = 'It follows "open", which was not reached.'
  expect(JSON.parse(out).unreachedReasons.alarm).toBe(reason)
  expect((await paths(file, '--input', '{"code":7}')).out).toContain(`Not reached: alarm\n    ${reason}`)
})

test('rejects a missing machine, an unknown id and missing input', async () => {
  for (const args of [[], ['kubelt'], [file]]) expect((await paths(...args)).code).toBe(2)
})

const directory = createTempDirectory()
const COUNT = '{ actions: assign({ n: ({ context }) => Math.min(context.n + 1, 5) }) }'
const LEAVES_LATER = `{ always: { guard: ({ context }) => context.n === 5, target: 'start' } }`

test.each([
  ['a root handler that does nothing', '{ actions: () => {} }', '{}', [], 1],
  ['a root handler that changes the context', COUNT, '{}', [], 1],
  ['a dead end in a bounded search', COUNT, '{}', ['--max-depth=2'], 1],
  ['a root handler that leaves the state', `'.start'`, '{}', [], 0],
  ['a state that is left later', COUNT, LEAVES_LATER, [], 0],
  ['a state that is left beyond the bound', COUNT, LEAVES_LATER, ['--max-depth=2'], 2],
  ['a state that serves events', COUNT, '{ on: { ping: { actions: () => {} } } }', [], 0],
  ['a state at rest', COUNT, `{ tags: 'at rest' }`, [], 0],
  ['an unreachable state', COUNT, `{ type: 'final' }, lost: {}`, [], 1],
  ['a state beyond the bound', COUNT, `{ type: 'final' }`, ['--max-states=1'], 2],
])('--strict judges %s', async (name, handler, end, flags, code) => {
  const machine = join(directory, `${name}.cjs`)
  writeFileSync(
    machine,
    `const { assign, createMachine } = require(${XSTATE})
    exports.machine = createMachine({
      initial: 'start', context: { n: 0 }, on: { note: ${handler} },
      states: { start: { on: { go: 'end' } }, end: ${end} },
    })`,
  )
  const lenient = await paths(machine, ...flags)
  expect([lenient.code, lenient.out.includes('Dead end: end')]).toEqual([0, code === 1 && end === '{}'])
  const strict = await paths(machine, ...flags, '--strict', '--json')
  expect([strict.code, JSON.parse(strict.out).complete]).toEqual([code, flags.length === 0])
})

test.each([
  ['--max-states=1', 'cannot rule out unreachable states and dead ends,'],
  ['--max-states=2', 'cannot rule out dead ends,'],
])('--strict with %s %s', async (limit, message) => {
  const machine = join(directory, 'toggle.cjs')
  writeFileSync(
    machine,
    `const { assign, createMachine } = require(${XSTATE})
    exports.machine = createMachine({
      initial: 'off', context: { n: 0 }, states: { off: { on: { go: 'on' } }, on: { on: { go: ${COUNT} } } },
    })`,
  )
  expect((await paths(machine, limit, '--strict')).err).toContain(message)
})

test('counts the transitions of the printed paths apart from the reachable ones', async () => {
  const machine = join(directory, 'switch.cjs')
  writeFileSync(
    machine,
    `exports.machine = require(${XSTATE}).createMachine({
      initial: 'off', states: { off: { on: { go: 'on' } }, on: { on: { go: 'off' } } },
    })`,
  )
  expect((await paths(machine)).out).toMatch(
    /2\/2 transitions are reachable.*\n {2}The paths above take 1\/2 transitions/,
  )
})

test.each([
  ['is shorter', `4999: '.end'`, ['outer.late']],
  ['is shorter and named', `fixed: '.end'`, ['outer.late']],
  ['is equal', `5000: '.end'`, ['outer.late']],
  ['is longer', `5001: '.end'`, []],
  ['is computed', `computed: '.end'`, ['outer.late']],
  ['has a guard', `1000: { guard: () => true, target: '.end' }`, []],
  ['stays in the state', `1000: { actions: () => {} }, 9000: '.end'`, []],
])('a timer below one that %s', async (name, after, unreached) => {
  const machine = join(directory, `${name}.cjs`)
  writeFileSync(
    machine,
    `exports.machine = require(${XSTATE}).createMachine({
      initial: 'outer', after: { ${after} },
      states: { outer: { initial: 'early', states: { early: { after: { 5000: 'late' } }, late: {} } }, end: {} },
    }, { delays: { fixed: 1000, computed: () => 1000 } })`,
  )
  expect(JSON.parse((await paths(machine, '--json')).out).coverage.states.unreached).toEqual(unreached)
  expect((await paths(machine)).out.includes('Assumed: Timers that have a guard')).toBe(name === 'has a guard')
})

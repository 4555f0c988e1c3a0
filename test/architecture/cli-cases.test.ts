/** Compares the table of cases with the commands and flags that exist. It runs none of them. */
import type { CommandUnknownOpts } from '@commander-js/extra-typings'
import { expect, test } from 'vitest'
import { loadCommands } from '#cli/commands/index'
import { createProgram } from '#cli/commands/root-command'
import type { Case } from '#test/e2e/cli/case'
import { CASES } from '#test/e2e/cli/table'

const program = createProgram(await loadCommands())
const cases = Object.values(CASES).flat()

const getPath = (command: CommandUnknownOpts): string =>
  command.parent === null ? command.name() : `${getPath(command.parent)} ${command.name()}`

const listCommandsAndFlags = (command: CommandUnknownOpts): readonly string[] => [
  ...(command.commands.length === 0 || command.parent === null ? [getPath(command)] : []),
  // `check` and `test` declare each other's flags without a description, only to reject them.
  ...command.options
    .filter(({ description }) => description !== '')
    .map(({ long, short }) => `${getPath(command)} ${long ?? short}`),
  ...command.commands.flatMap(listCommandsAndFlags),
]

function findCommand(parent: CommandUnknownOpts, [word, ...rest]: readonly string[]): CommandUnknownOpts {
  const child = parent.commands.find((command) => command.name() === word)
  return child === undefined ? parent : findCommand(child, rest)
}

function listTested({ command, effect, flags = {} }: Case): readonly string[] {
  const path = getPath(findCommand(program, command.split(' ')))
  const tested = Object.keys(flags).map((flag) => `${path} ${flag.split(/[= ]/, 1)}`)
  return effect === undefined && tested.length === 0 ? [] : [path, ...tested]
}

const existing = new Set(listCommandsAndFlags(program))
const tested = new Set(cases.flatMap(listTested))

test('every command and flag has a case in test/e2e/cli/cases', () => {
  expect([...existing].filter((each) => !tested.has(each))).toEqual([])
})

test('every flag of a case exists', () => {
  expect([...tested].filter((each) => !existing.has(each))).toEqual([])
})

test('every case asserts something, and its control leaves out flags that it tests', () => {
  const isValid = ({ flags = {}, control = [] }: Case) => control.every((flag) => flag in flags)
  expect(cases.filter((each) => listTested(each).length === 0 || !isValid(each))).toEqual([])
})

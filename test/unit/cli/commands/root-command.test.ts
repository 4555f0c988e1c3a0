import { Command } from '@commander-js/extra-typings'
import { expect, test, vi } from 'vitest'
import { createProgram } from '#cli/commands/root-command'
import { parseCommandLine } from '#machines/kubectl/command-line'
import { runCliCommand } from '#test/support/cli'

test('the error for an unknown option of orrery does not quote its value', async () => {
  const { outputError } = createProgram([]).configureOutput()
  const command = new Command().action(() => outputError?.("error: unknown option '--password=hunter2'\n", () => {}))
  expect((await runCliCommand(command)).err.trim()).toBe("orrery: unknown option '--password=…'")
})

test("the value of an unknown flag is not quoted as kubectl's verb", () => {
  expect(() => parseCommandLine(['--passphrase', 'hunter2', 'get', 'pods'])).toThrow(/^unknown flag --passphrase for/)
})

test.each(['replay', 'tools rules'])('a usage error of orrery %s points to the help of that command', (path) => {
  const replay = new Command('replay')
  const rules = new Command('rules')
  const program = createProgram([replay, new Command('tools').addCommand(rules)])
  const writeErr = vi.fn()
  for (const command of [replay, rules]) command.exitOverride().configureOutput({ writeErr, outputError: () => {} })
  expect(() => program.parse([...path.split(' '), 'extra'], { from: 'user' })).toThrow('too many arguments')
  expect(writeErr).toHaveBeenCalledWith(`(orrery ${path} --help shows the usage)\n`)
})

import { Command } from '@commander-js/extra-typings'
import { expect, test } from 'vitest'
import { createProgram } from '#cli/root-command'
import { parseCommandLine } from '#machines/kubectl/command-line'
import { runCliCommand } from './helpers.ts'

test('the error for an unknown option of orrery does not quote its value', async () => {
  const { outputError } = createProgram([]).configureOutput()
  const command = new Command().action(() => outputError?.("error: unknown option '--password=hunter2'\n", () => {}))
  expect((await runCliCommand(command)).err.trim()).toBe("orrery: unknown option '--password=…'")
})

test("the value of an unknown flag is not quoted as kubectl's verb", () => {
  expect(() => parseCommandLine(['--passphrase', 'hunter2', 'get', 'pods'])).toThrow(/^unknown flag --passphrase for/)
})

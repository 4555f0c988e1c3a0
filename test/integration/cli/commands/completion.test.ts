/** Loads each script in its real shell, and completes command lines. */

import { execFileSync } from 'node:child_process'
import { writeFileSync } from 'node:fs'
import { join } from 'node:path'
import { expect, test } from 'vitest'
import { completionCommand } from '#cli/commands/completion'
import { loadCommands } from '#cli/commands/index'
import { createTempDirectory, runCliCommand } from '#test/support/cli'
import { findOnPath } from '#test/support/find-on-path'
import { skipOnWindows, skipUnlessInstalled } from '#test/support/prerequisites'

const directory = createTempDirectory()

const COMPLETIONS = {
  'orrery ch': 'check',
  'orrery --v': '--version',
  'orrery draw --the': '--theme',
  'orrery draw unit --theme ': 'auto dark light',
  'orrery draw --theme=d': 'dark',
  'orrery control snapshot re': 'restore',
  'orrery control fault parti': 'partition',
  'orrery control time ': 'advance pause resume speed',
  'orrery draw probe-w': 'probe-worker',
  'orrery run --cloud ': 'aws azure gcp',
  'orrery control ': 'fault logs snapshot time',
  'orrery tools worker --qu': '--queue',
  'orrery run --kube-v': '--kube-version',
  'orrery help ch': 'check',
  'orrery test --faults crash pow': 'power',
  // Without candidates, the shell looks for files.
  'orrery check no-such-file': '',
}

/**
 * Each driver defines `show`, which prints the candidates for a line. Bash and zsh complete only in a terminal, so
 * their drivers stand in for the line editor.
 */
const SHELLS = {
  bash: {
    command: ['bash', '--norc'],
    driver: `show() { read -ra COMP_WORDS <<< "\${1/=/ = }"; [[ $1 == *' ' ]] && COMP_WORDS+=('')
      COMP_CWORD=$((\${#COMP_WORDS[@]} - 1)); _orrery; echo "\${COMPREPLY[*]}"; }`,
  },
  zsh: {
    command: ['zsh', '-f'],
    driver: `compdef() { }; _files() { }; _describe() { print -n -- \${(M)\${\${(P)2}%%:*}:#$PREFIX*} }
      compset() { [[ $PREFIX == $~3* ]] && IPREFIX=\${PREFIX%%=*}= PREFIX=\${PREFIX#*=} }
      show() { words=("\${(@s: :)1}"); CURRENT=$#words PREFIX=$words[-1]; _orrery; echo }`,
  },
  fish: {
    command: ['fish', '--no-config'],
    driver: "function orrery; end; function show; echo (complete -C $argv | string replace -r '\\t.*' ''); end",
  },
  powershell: {
    command: ['pwsh', '-NoProfile'],
    driver: `function show($line) { (TabExpansion2 $line $line.Length).CompletionMatches.CompletionText -join ' ' }`,
  },
} as const

test.for(['bash', 'zsh', 'fish', 'powershell'] as const)(
  '%s completes commands, flags and choices',
  async (shell, context) => {
    const [program, ...flags] = SHELLS[shell].command
    if (shell !== 'powershell') skipOnWindows(shell)
    skipUnlessInstalled(context, program, findOnPath(program) !== undefined)
    const { out: script } = await runCliCommand(completionCommand(loadCommands), shell)
    const calls = Object.keys(COMPLETIONS).map((line) => `show '${line}'`)
    // PowerShell insists on its extension.
    const file = join(directory, `${shell}.ps1`)
    writeFileSync(file, [SHELLS[shell].driver, script, ...calls].join('\n'))
    const env = { ...process.env, POWERSHELL_TELEMETRY_OPTOUT: '1', POWERSHELL_UPDATECHECK: 'Off' }
    const lines = execFileSync(program, [...flags, file], { env, encoding: 'utf8' }).split(/\r?\n/)
    const candidates = lines.map((line) => line.replaceAll('--theme=', '').split(' ').sort().join(' '))
    expect(candidates).toEqual([...Object.values(COMPLETIONS), ''])
  },
)

import { readFileSync } from 'node:fs'
import { describe, expect, onTestFinished, test, vi } from 'vitest'
import { renderShellToolsReference, SHELL_TOOLS_PAGE } from '#cli/dev/generate/shell-tools'
import { SHELL_TOOLS } from '#machines/container/shell/commands/tools'
import {
  type ComparisonOptions,
  runInSimulatedShell,
  testAgainstBusyBox,
  testNotSimulated,
} from '#test/support/busybox'
import { takeTurns } from '#test/support/soak'
import { RUN_UPDATE } from '#test/support/update'
import { useLoopbackServers } from './loopback-servers.ts'

/** Each line of a file in `tool-scripts` is a script. */
const readScripts = (name: string): string[] =>
  readFileSync(new URL(`tool-scripts/${name}.txt`, import.meta.url), 'utf8')
    .split('\n')
    .filter((line) => /^[^#]/.test(line))

const setup = String.raw`umask 022; printf 'b 2\na 10\nC 1\na 10\n' > f; printf 'x:y:z\nlast' > g; seq 12 > n; : > e; mkdir d; echo in > d/i; `
const network = { ...useLoopbackServers(), setup }

const SUITES: Readonly<Record<string, ComparisonOptions>> = {
  text: { setup },
  'edge-cases': { setup },
  'invalid-arguments': { setup },
  files: { setup },
  processes: { setup },
  'assumed-output': { setup, assumes: 'process-environment' },
  endless: { setup, assumes: 'shell-limit' },
  network,
  'other-programs': {
    ...network,
    assumes: 'process-environment',
    programs: { curl: 'curl', getent: 'getent', nc: 'nc.traditional', wget: 'wget' },
  },
}

describe.each(Object.entries(SUITES))('%s', (name, options) => testAgainstBusyBox(readScripts(name), options))
describe.each(['dash', 'bash'] as const)('%s in Debian', (shell) =>
  testAgainstBusyBox(readScripts('debian'), { setup, shell, image: 'debian' }),
)
describe('/dev/tcp in ash', () => testAgainstBusyBox(readScripts('sockets'), network))
describe.each(['dash', 'bash'] as const)('/dev/tcp in %s', (shell) =>
  testAgainstBusyBox(readScripts('sockets'), { ...network, shell }),
)
describe("in an unknown image, a script has the result of GNU's tools or raises an assumption", () => {
  // CI compares every script with BusyBox above, and repeats a tenth of them here.
  const readSample = (name: string) => takeTurns(readScripts(name), 0, 10)
  const gnu = { image: 'app', mayReportDifference: true } as const
  describe.each(Object.entries(SUITES))('%s in dash', (name, options) => {
    const clients = ['network', 'invalid-arguments'].includes(name) && {
      programs: { nc: 'nc.traditional', wget: 'wget' },
    }
    testAgainstBusyBox(readSample(name), { ...options, ...clients, ...gnu, shell: 'dash' })
  })
  // These suites have the tools that Bash replaces with builtins.
  describe.each(['text', 'edge-cases'])('%s in Bash', (name) =>
    testAgainstBusyBox(readSample(name), { setup, ...gnu, shell: 'bash' }),
  )
})
testNotSimulated(readScripts('not-simulated'))

/** The real programs would signal this machine's processes or ask its name server. Tests with a cluster cover these. */
const NOT_COMPARED = [
  'hostname -d',
  'hostname -f',
  'hostname -i',
  'killall',
  'killall -s',
  'pkill',
  'pkill --signal',
  'pkill -f',
]

test('the compared scripts use every tool and every option', () => {
  const tools = Object.entries(SHELL_TOOLS).map(([name, tool]) => ({ name, tool, spy: vi.spyOn(tool, 'run') }))
  onTestFinished(() => void vi.restoreAllMocks())
  for (const [name, options] of Object.entries(SUITES))
    for (const script of readScripts(name))
      runInSimulatedShell(setup + script, { directory: '/tmp/work', variables: options.variables ?? {} }, options)
  const unused = tools.flatMap(({ name, tool, spy }) => {
    const isUsed = (option: string) => spy.mock.calls.some(([{ options }]) => option in options)
    const options = Object.entries(tool.options).filter(([option]) => !isUsed(option))
    return [
      ...(spy.mock.calls.length === 0 ? [name] : []),
      ...options.map(([, { spellings }]) => `${name} ${spellings[0]}`),
    ]
  })
  expect(unused.sort()).toEqual(NOT_COMPARED)
})

test('the reference is current', () => {
  expect(readFileSync(SHELL_TOOLS_PAGE, 'utf8'), RUN_UPDATE).toBe(renderShellToolsReference())
})

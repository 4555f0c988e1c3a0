import { existsSync, mkdtempSync, writeFileSync } from 'node:fs'
import { join } from 'node:path'
import { expect, onTestFinished, test, vi } from 'vitest'
import { checkCommand } from '#cli/commands/check'
import { runCommand } from '#cli/commands/run'
import { testCommand } from '#cli/commands/test'
import { createTempDirectory, runCliCommand, WEB_DEPLOYMENT_YAML } from '#test/support/cli'

const directory = createTempDirectory()

function write(name: string, text: string): string {
  writeFileSync(join(directory, name), text)
  return join(directory, name)
}

const writeScenario = (passes: boolean): string =>
  write(
    `${passes}.ts`,
    `import { scenario } from 'kube-orrery'
    export default scenario('a', { apiOnly: true }, ({ assert }) => assert(${passes}))`,
  )

/** Not even root can create a file below a regular file. */
const unwritable = write('file', '')
const broken = write(
  'broken.yaml',
  WEB_DEPLOYMENT_YAML.replace('nginx', 'Invalid//name').replace('replicas: 2', 'replicas: 1'),
)
const ONE_RUN = ['--seeds=1', '--faults=none']

test.for([
  ['a failed run', runCommand, [writeScenario(false)], 1],
  ['a run that passes', runCommand, [writeScenario(true)], 2],
  ['a failed run of manifests', runCommand, [broken], 1],
  ['a failed test', testCommand, [writeScenario(false), ...ONE_RUN], 1],
  [
    'a check that passes',
    checkCommand,
    [write('web.yaml', WEB_DEPLOYMENT_YAML), '--experiment=deploy', `--sarif=${unwritable}/a.sarif`],
    2,
  ],
] as const)('after %s, an unwritable report does not prevent the others', async ([, command, args, exitCode]) => {
  const folder = mkdtempSync(join(directory, 'case-'))
  const [junit, markdown, report] = [join(unwritable, 'a.xml'), join(folder, 'a.md'), join(folder, 'a.html')]
  const flags = [`--junit=${junit}`, `--markdown=${markdown}`, `--report=${report}`, '--json']
  const { code, out, err } = await runCliCommand(command(), ...args, ...flags)
  expect(err).toContain(`${junit} was not written: E`)
  expect([code, existsSync(markdown), existsSync(report)]).toEqual([exitCode, true, true])
  expect(JSON.parse(out)).toBeTypeOf('object')
})

test('an unwritable results folder is explained once, and an unwritten report is not offered', async () => {
  vi.stubEnv('ORRERY_RESULTS_DIR', join(unwritable, 'results'))
  onTestFinished(() => void vi.unstubAllEnvs())
  const flags = [`--report=${unwritable}/a.html`, `--junit=${directory}/a.xml`]
  const { code, out, err } = await runCliCommand(runCommand(), writeScenario(false), ...flags)
  expect(err.match(/The recording was not saved in .*: ENOTDIR.*\n.*ORRERY_RESULTS_DIR/g)).toHaveLength(1)
  expect(err).toContain('a.html was not written')
  expect(out).not.toContain('a.html')
  expect(code).toBe(1)
})
